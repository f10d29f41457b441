package io.scrimplb.app.agent.deploy;

import io.scrimplb.app.agent.deploy.DeployStatus.State;
import io.scrimplb.app.routing.condition.FleetUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a deploy tells its command, and whether that command is still there. Times are {@link System#nanoTime()}. Not thread-safe. */
final class DeployProgress {
    /** A deploy is abandoned if its command has not asked for so long, as after {@code kill -9}. */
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

    /** Null if no command has to renew it. */
    private @Nullable Long renewedNanos;

    DeployProgress(String application, long nowNanos) {
        this.application = application;
        this.stepNanos = nowNanos;
    }

    String application() {
        return application;
    }

    /** From the first call on, the deploy needs further ones. */
    void renew(long nowNanos) {
        renewedNanos = nowNanos;
    }

    void abort() {
        aborted = true;
    }

    /** Whether its command has been interrupted, or is gone. That is final. */
    boolean isAbandoned(long nowNanos) {
        aborted |= renewedNanos != null && nowNanos - renewedNanos > LEASE.toNanos();
        return aborted;
    }

    /** The next step begins. */
    void next(State next, long nowNanos) {
        state = next;
        stepNanos = nowNanos;
        detail = "";
    }

    /** Whether the present step has taken this long. */
    boolean hasTaken(Duration limit, long nowNanos) {
        return nowNanos - stepNanos >= limit.toNanos();
    }

    void say(String line) {
        log.info("deploy of {}: {}", application, line);
        lines.add(line);
    }

    void warn(String line) {
        String warning = "warning: " + line;
        warnings.add(warning);
        say(warning);
    }

    void waitsFor(String what) {
        detail = what;
    }

    /** Says who may still send requests without knowing of the deploy. */
    void warnOfUnreachable(FleetUsage usage) {
        if (!usage.unreachable().isEmpty()) {
            warn(String.join(", ", usage.unreachable())
                    + " has dropped out of the cluster; if it is still running, its requests may fail");
        }
    }

    void end(State result, String line) {
        say(line);
        state = result;
        detail = "";
    }

    boolean hasEnded() {
        return state == State.DONE || state == State.FAILED;
    }

    DeployStatus status() {
        return new DeployStatus(id, state, detail, List.copyOf(lines), List.copyOf(warnings));
    }

    /** Completed by {@link #publish}. */
    CompletableFuture<DeployStatus> result() {
        return ended;
    }

    /** Call it when the last step is in force. */
    void publish() {
        if (hasEnded()) {
            ended.complete(status());
        }
    }

    /** Why the answers are not complete. */
    static String silence(FleetUsage usage) {
        return usage.unanswered().isEmpty()
                ? "this machine is not connected to any load balancer"
                : "no response from " + String.join(", ", usage.unanswered());
    }

    static String count(int number, String one, String several) {
        return number + " " + (number == 1 ? one : several);
    }

    static String requests(int number) {
        return count(number, "request", "requests");
    }

    static String streams(int number) {
        return count(number, "WebSocket or stream", "WebSockets or streams");
    }
}
