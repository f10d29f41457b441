package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.seed.io.IoErrorText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs checks side by side, with a common time limit. Thread-safe. */
public final class Doctor {
    /** For all checks together. A check that takes longer is reported as unknown. */
    public static final Duration LIMIT = Duration.ofSeconds(8);

    static final String CLUSTER = "cluster";
    static final String ALERTS = "alerts";
    static final String REQUESTS = "requests";

    /** Entries of the list of problems; the others are only counted. */
    private static final int MAX_KNOWN = 100;

    /** Findings of one check; the others are only counted. */
    private static final int MAX_FINDINGS = 20;

    /**
     * @param name the name under which it is reported if it cannot be completed
     * @param body runs on a thread of its own, so it may block. Is interrupted at the time limit
     */
    record Check(String name, Callable<List<Problem>> body) {}

    private final Callable<List<Problem>> known;
    private final Supplier<List<Check>> allChecks;
    private final Duration limit;
    private @Nullable CompletableFuture<List<Problem>> running;

    Doctor(List<Check> checks) {
        this(checks, LIMIT);
    }

    Doctor(List<Check> checks, Duration limit) {
        this(List::of, () -> checks, limit);
    }

    /**
     * @param known supplies the known problems. They are listed first, and no check reports "ok" for a subject that has
     *     one
     * @param checks called for each run, so that the checks take no memory until somebody asks for them
     */
    Doctor(Callable<List<Problem>> known, Supplier<List<Check>> checks, Duration limit) {
        this.known = known;
        this.allChecks = checks;
        this.limit = limit;
    }

    /**
     * Runs all checks. Blocks for {@link #LIMIT} at most. If they are running already, returns those findings, so that
     * many callers cost as much as one.
     *
     * @return the findings in the order of the checks
     */
    public List<Problem> run() {
        CompletableFuture<List<Problem>> mine = new CompletableFuture<>();
        CompletableFuture<List<Problem>> other;
        synchronized (this) {
            other = running;
            if (other == null) {
                running = mine;
            }
        }
        if (other != null) {
            return other.join();
        }
        try {
            mine.complete(runAll());
        } catch (RuntimeException | Error e) {
            // No findings would look like good ones to those who wait.
            mine.completeExceptionally(e);
        } finally {
            synchronized (this) {
                running = null;
            }
        }
        return mine.join();
    }

    private List<Problem> runAll() {
        List<Check> checks = allChecks.get();
        List<Future<List<Problem>>> started = new ArrayList<>();
        try {
            long end = System.nanoTime() + limit.toNanos();

            checks.forEach(check -> started.add(Worker.callOnce("check", check.body())));
            started.add(Worker.callOnce("check", known));
            List<Problem> findings = new ArrayList<>(
                    shortened(await("problems", started.get(checks.size()), end - System.nanoTime()), MAX_KNOWN));
            Set<String> troubled =
                    findings.stream().map(Doctor::checkOf).collect(Collectors.toCollection(HashSet::new));
            if (troubled.contains("machines")) {
                troubled.add(CLUSTER);
            }
            for (int i = 0; i < checks.size(); i++) {
                shortened(await(checks.get(i).name(), started.get(i), end - System.nanoTime()), MAX_FINDINGS).stream()
                        .filter(finding ->
                                finding.severity() != Problem.Severity.OK || !troubled.contains(checkOf(finding)))
                        .forEach(findings::add);
            }
            return findings;
        } finally {
            started.forEach(check -> check.cancel(true));
        }
    }

    /** A machine that is off may be the cause of hundreds of findings. */
    private static List<Problem> shortened(List<Problem> findings, int most) {
        int more = findings.size() - most;
        if (more <= 0) {
            return findings;
        }
        List<Problem> first = new ArrayList<>(findings.subList(0, most));
        Problem worst =
                findings.stream().min(Comparator.comparing(Problem::severity)).orElseThrow();
        first.add(DoctorFinding.FINDINGS_OMITTED
                .of(more)
                .withSubject(new Subject(checkOf(worst), ""))
                .withSeverity(worst.severity()));
        return first;
    }

    private static List<Problem> await(String check, Future<List<Problem>> result, long nanos) {
        Problem failure;
        try {
            return result.get(Math.max(0, nanos), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            failure = DoctorFinding.CHECK_TIMED_OUT.of();
        } catch (ExecutionException e) {
            failure = DoctorFinding.CHECK_FAILED.of(IoErrorText.text(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure = DoctorFinding.CHECK_INTERRUPTED.of();
        }
        return List.of(failure.withSubject(new Subject(check, "")));
    }

    /** Returns the name of the check under which a finding or a known problem is listed. */
    public static String checkOf(Problem problem) {
        String kind = problem.subject().kind();
        if (problem.code() instanceof DoctorFinding) {
            return kind;
        }
        return switch (kind) {
            case "listener", "port", "standard ports", "http3" -> "ports";
            case Subject.APPLICATION -> problem.state().equals(Problem.FAILING) ? REQUESTS : EndpointCheck.NAME;
            case "drain",
                    Subject.APPLICATION_FILE,
                    "docker",
                    "definitions",
                    "scrimp add",
                    "the configuration file or --app" -> EndpointCheck.NAME;
            case "certificates", "certificates of", "certificate", "acme" -> CertificateCheck.NAME;
            case "login", "console" -> AuthCheck.NAME;
            case "webhook" -> ALERTS;
            case "configuration file", "configuration conflict", "restart", "shared configuration" -> "configuration";
            case "state-dir", "access log" -> DiskCheck.NAME;
            case CLUSTER, "cluster-secret", "load balancer", "link", "seeds", "parents" -> CLUSTER;
            default -> "machines";
        };
    }
}
