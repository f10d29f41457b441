package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.TimeLimit;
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
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs checks in parallel with a shared timeout. Thread-safe. */
public final class Doctor {
    /** The timeout for all checks together. A check that takes longer is reported as unknown. */
    static final Duration LIMIT = Duration.ofSeconds(8);

    static final String CLUSTER = "cluster";
    static final String ALERTS = "alerts";
    static final String REQUESTS = "requests";

    /** Maximum number of already known problems to list in the report. The rest are only counted. */
    private static final int MAX_KNOWN = 100;

    /** Maximum number of findings to list per check. The rest are only counted. */
    private static final int MAX_FINDINGS = 20;

    /**
     * A single diagnostic check.
     *
     * @param name the name to report if the check fails to complete
     * @param body performs the check on its own thread, so it may block. It is interrupted at the time limit
     */
    record Check(String name, Callable<List<Problem>> body) {}

    private final Callable<List<Problem>> known;
    private final Supplier<List<Check>> allChecks;
    private final Duration limit;
    private @Nullable CompletableFuture<List<Problem>> running;

    Doctor(List<Check> checks) {
        this(List::of, () -> checks, LIMIT);
    }

    /**
     * Creates a doctor that reports already known problems as well as the results of its own checks.
     *
     * @param known supplies the problems that were detected elsewhere, such as a port conflict
     * @param checks creates the checks anew for each run, so that they use no memory in between
     */
    Doctor(Callable<List<Problem>> known, Supplier<List<Check>> checks, Duration limit) {
        this.known = known;
        this.allChecks = checks;
        this.limit = limit;
    }

    /**
     * Runs all checks, blocking for at most {@link #LIMIT}. Concurrent callers share the result of a single run.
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
            // Pass the exception to all waiting callers. An empty result would wrongly mean "no problems".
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
            TimeLimit time = new TimeLimit(limit);

            checks.forEach(check -> started.add(Worker.callOnce("check", check.body())));
            started.add(Worker.callOnce("check", known));
            List<Problem> findings =
                    new ArrayList<>(shortened(await("problems", started.get(checks.size()), time), MAX_KNOWN));
            Set<String> troubled =
                    findings.stream().map(Doctor::checkOf).collect(Collectors.toCollection(HashSet::new));
            if (troubled.contains("machines")) {
                troubled.add(CLUSTER);
            }
            for (int i = 0; i < checks.size(); i++) {
                shortened(await(checks.get(i).name(), started.get(i), time), MAX_FINDINGS).stream()
                        .filter(finding ->
                                finding.severity() != Problem.Severity.OK || !troubled.contains(checkOf(finding)))
                        .forEach(findings::add);
            }
            return findings;
        } finally {
            started.forEach(check -> check.cancel(true));
        }
    }

    /**
     * Truncates a list of findings and appends the number omitted. A single offline machine can cause hundreds of
     * findings.
     */
    private static List<Problem> shortened(List<Problem> findings, int most) {
        int more = findings.size() - most;
        if (more <= 0) {
            return findings;
        }
        List<Problem> first = new ArrayList<>(findings.subList(0, most));
        Problem worst =
                findings.stream().min(Comparator.comparing(Problem::severity)).orElseThrow();
        first.add(DoctorFinding.FINDINGS_OMITTED
                .of(arg("count", more))
                .withSubject(new Subject(checkOf(worst), ""))
                .withSeverity(worst.severity()));
        return first;
    }

    private static List<Problem> await(String check, Future<List<Problem>> result, TimeLimit time) {
        Problem failure;
        try {
            return time.await(result);
        } catch (TimeoutException e) {
            failure = DoctorFinding.CHECK_TIMED_OUT.of();
        } catch (ExecutionException e) {
            failure = DoctorFinding.CHECK_FAILED.of(arg("error", IoErrorText.text(e.getCause())));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            failure = DoctorFinding.CHECK_INTERRUPTED.of();
        }
        return List.of(failure.withSubject(new Subject(check, "")));
    }

    /** Returns the heading, such as "ports", under which {@code scrimp doctor} lists a problem. */
    public static String checkOf(Problem problem) {
        String kind = problem.subject().kind();
        if (problem.code() instanceof DoctorFinding) {
            return kind;
        }
        return switch (kind) {
            case "listener", "port", "standard ports", "http3" -> "ports";
            case Subject.APPLICATION ->
                Set.of(Problem.FAILING, Problem.SLOW).contains(problem.state()) ? REQUESTS : EndpointCheck.NAME;
            case "drain",
                    Subject.APPLICATION_FILE,
                    "docker",
                    "definitions",
                    "scrimp add",
                    "the configuration file or --app" -> EndpointCheck.NAME;
            case "certificates", "certificate", "acme" -> CertificateCheck.NAME;
            case "login", "console" -> AuthCheck.NAME;
            case "clock" -> kind;
            case "webhook" -> ALERTS;
            case "configuration file", "restart", "shared configuration" -> "configuration";
            case "state-dir", "access log" -> DiskCheck.NAME;
            case CLUSTER, "cluster-secret", "load balancer", "link", "seeds", "parents" -> CLUSTER;
            default -> "machines";
        };
    }
}
