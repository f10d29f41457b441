package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.seed.io.IoErrorText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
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

    /** Entries of the list of problems; the others are only counted. */
    private static final int MAX_KNOWN = 100;

    /** Findings of one check; the others are only counted. */
    private static final int MAX_FINDINGS = 20;

    /**
     * @param name names it in {@link Diagnosis#check} if it cannot be done
     * @param body runs on a thread of its own, so it may block. Is interrupted at the time limit
     */
    record Check(String name, Callable<List<Diagnosis>> body) {}

    private final Callable<List<Diagnosis>> known;
    private final Supplier<List<Check>> allChecks;
    private final Duration limit;
    private @Nullable CompletableFuture<List<Diagnosis>> running;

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
    Doctor(Callable<List<Diagnosis>> known, Supplier<List<Check>> checks, Duration limit) {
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
    public List<Diagnosis> run() {
        CompletableFuture<List<Diagnosis>> mine = new CompletableFuture<>();
        CompletableFuture<List<Diagnosis>> other;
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

    private List<Diagnosis> runAll() {
        List<Check> checks = allChecks.get();
        List<Future<List<Diagnosis>>> started = new ArrayList<>();
        try {
            long end = System.nanoTime() + limit.toNanos();

            checks.forEach(check -> started.add(Worker.callOnce("check", check.body())));
            started.add(Worker.callOnce("check", known));
            List<Diagnosis> findings = new ArrayList<>(
                    shortened(await("problems", started.get(checks.size()), end - System.nanoTime()), MAX_KNOWN));
            Set<String> troubled = findings.stream().map(Diagnosis::check).collect(Collectors.toSet());
            for (int i = 0; i < checks.size(); i++) {
                shortened(await(checks.get(i).name(), started.get(i), end - System.nanoTime()), MAX_FINDINGS).stream()
                        .filter(finding -> finding.level() != Diagnosis.Level.OK || !troubled.contains(finding.check()))
                        .forEach(findings::add);
            }
            return findings;
        } finally {
            started.forEach(check -> check.cancel(true));
        }
    }

    /** A machine that is off may be the cause of hundreds of findings. */
    private static List<Diagnosis> shortened(List<Diagnosis> findings, int most) {
        int more = findings.size() - most;
        if (more <= 0) {
            return findings;
        }
        List<Diagnosis> first = new ArrayList<>(findings.subList(0, most));
        Diagnosis worst =
                findings.stream().max(Comparator.comparing(Diagnosis::level)).orElseThrow();
        first.add(new Diagnosis(worst.check(), worst.level(), "and " + more + " more"));
        return first;
    }

    private static List<Diagnosis> await(String check, Future<List<Diagnosis>> result, long nanos) {
        try {
            return result.get(Math.max(0, nanos), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return List.of(Diagnosis.unknown(check, "the check took too long"));
        } catch (ExecutionException e) {
            return List.of(Diagnosis.unknown(check, "the check failed: " + IoErrorText.text(e.getCause())));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of(Diagnosis.unknown(check, "the check was interrupted"));
        }
    }
}
