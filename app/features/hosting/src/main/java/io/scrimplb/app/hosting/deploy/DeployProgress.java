package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.hosting.deploy.DeployStatus.State;
import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a deploy's progress for the CLI to poll, and detects when the CLI stops polling. Times are {@link
 * System#nanoTime()} values. Not thread-safe.
 */
final class DeployProgress {
    /**
     * How long a deploy continues without a poll from the CLI. After that, the CLI is assumed dead and the deploy is
     * abandoned.
     */
    static final Duration LEASE = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(DeployProgress.class);

    private final String id = Long.toHexString(ThreadLocalRandom.current().nextLong());
    private final String application;
    private final List<String> lines = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final CompletableFuture<DeployStatus> ended = new CompletableFuture<>();
    private State state = State.WORKING;
    private String detail = "";
    private long stepNanos;
    private boolean aborted;

    /** Runs since the CLI last polled this deploy. It is null if the deploy does not depend on a polling CLI. */
    private @Nullable TimeLimit lease;

    /** The clock of {@link #lease}: the latest time that a caller has passed in. */
    private long latestNanos;

    DeployProgress(String application, long nowNanos) {
        this.application = application;
        this.stepNanos = nowNanos;
    }

    String application() {
        return application;
    }

    /**
     * Records a heartbeat from the CLI that started the deploy. Heartbeats are optional, but once they have begun, a
     * gap longer than {@code LEASE} causes the deploy to be abandoned.
     */
    void renew(long nowNanos) {
        latestNanos = nowNanos;
        lease = new TimeLimit(LEASE, () -> latestNanos);
    }

    void abort() {
        aborted = true;
    }

    /**
     * Returns whether the CLI that started the deploy was interrupted or has stopped polling. Once true, the result
     * stays true.
     */
    boolean isAbandoned(long nowNanos) {
        latestNanos = nowNanos;
        aborted |= lease != null && lease.isOver();
        return aborted;
    }

    /** Starts the next step and resets the step timer. */
    void beginStep(State next, long nowNanos) {
        state = next;
        stepNanos = nowNanos;
        detail = "";
    }

    /** Returns whether the current step has been running for at least {@code limit}. */
    boolean hasTaken(Duration limit, long nowNanos) {
        return nowNanos - stepNanos >= limit.toNanos();
    }

    void logStep(String line) {
        log.info("deploy of {}: {}", application, line);
        lines.add(line);
    }

    /** Shows a container's output to the caller. It may contain secrets, so it is not logged. */
    void quote(List<String> output) {
        lines.addAll(output);
    }

    void warn(String line) {
        String warning = "warning: " + line;
        warnings.add(warning);
        logStep(warning);
    }

    void setWaitingFor(String what) {
        detail = what;
    }

    /** Warns about unreachable load balancers, which may still send requests because they are unaware of the deploy. */
    void warnOfUnreachable(FleetUsage usage) {
        if (!usage.unreachable().isEmpty()) {
            warn(String.join(", ", usage.unreachable())
                    + " has dropped out of the cluster and does not know about this deploy; if it is still"
                    + " running, the requests that it forwards might fail");
        }
    }

    /** Warns about a drain that was requested on a load balancer. A local drain is reported when the deploy starts. */
    void warnOfOperatorDrain(ApplicationHost host, FleetUsage usage) {
        if (usage.isDrained() && host.drainReminder(application).isEmpty()) {
            warn(MemberStatus.operatorDrainReminder(application, "NAME"));
        }
    }

    void end(State result, String line) {
        logStep(line);
        state = result;
        detail = "";
    }

    boolean hasEnded() {
        return state == State.DONE || state == State.FAILED;
    }

    DeployStatus status() {
        return new DeployStatus(id, state, detail, List.copyOf(lines), List.copyOf(warnings));
    }

    /** Returns a future for the final status, which {@link #publish} completes. */
    CompletableFuture<DeployStatus> result() {
        return ended;
    }

    /**
     * Completes the {@code result()} future if the deploy has ended. Call this only after the deploy's changes have
     * been announced to the load balancers, or the CLI could report success too early.
     */
    void publish() {
        if (hasEnded()) {
            ended.complete(status());
        }
    }

    /** Returns a message that names the load balancers that have not responded, or says that none is connected. */
    static String silence(FleetUsage usage) {
        return usage.unanswered().isEmpty()
                ? "this machine is not connected to any load balancer"
                : "no response from " + String.join(", ", usage.unanswered());
    }

    static String count(int number, String singular, String several) {
        return number + " " + (number == 1 ? singular : several);
    }

    static String requests(int number) {
        return count(number, "request", "requests");
    }

    static String streams(int number) {
        return count(number, "WebSocket or stream", "WebSockets or streams");
    }
}
