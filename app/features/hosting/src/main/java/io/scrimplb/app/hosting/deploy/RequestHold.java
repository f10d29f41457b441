package io.scrimplb.app.hosting.deploy;

import io.scrimplb.app.routing.condition.FleetUsage;
import io.scrimplb.membership.HoldMode;
import java.time.Duration;
import java.util.Set;
import java.util.function.ToIntFunction;

/** Follows the requests that the load balancers hold while a deploy interrupts some applications. Not thread-safe. */
final class RequestHold {
    /** After a failed deploy, how long the held requests may try the application before they are refused. */
    private static final Duration LAST_CHANCE = Duration.ofSeconds(1);

    /** How long to wait for the load balancers to refuse them. */
    private static final Duration REFUSAL = Duration.ofSeconds(3);

    private final ApplicationHost host;
    private final DeployProgress progress;
    private final Set<String> applications;
    private final Duration drainTimeout;
    private HoldMode mode = HoldMode.PAUSE;

    RequestHold(ApplicationHost host, DeployProgress progress, Set<String> applications, Duration drainTimeout) {
        this.host = host;
        this.progress = progress;
        this.applications = applications;
        this.drainTimeout = drainTimeout;
        progress.logStep("holding new requests to " + String.join(", ", applications));
    }

    HoldMode mode() {
        return mode;
    }

    /**
     * Returns whether the requests in flight have ended, or have had their time.
     *
     * @throws DeployRefused if a load balancer does not confirm the hold
     */
    boolean isDrained(long nowNanos) throws DeployRefused {
        FleetUsage usage = host.usage(progress.application());
        int requests = sum(report -> report.requests(any -> true));
        if (!usage.isComplete()) {
            if (progress.hasTaken(Deploy.ANSWER, nowNanos) && progress.hasTaken(drainTimeout, nowNanos)) {
                throw DeployRefused.because(DeployProgress.silence(usage));
            }
            progress.setWaitingFor("the load balancers");
            return false;
        }
        if (requests > 0 && !progress.hasTaken(drainTimeout, nowNanos)) {
            progress.setWaitingFor(DeployProgress.requests(requests) + " in flight");
            return false;
        }
        progress.warnOfUnreachable(usage);
        if (requests > 0) {
            progress.warn(DeployProgress.requests(requests) + " still in flight after " + drainTimeout.toSeconds()
                    + " s; the restart may interrupt unfinished requests");
        }
        int streams = sum(report -> report.streams(any -> true));
        if (streams > 0) {
            progress.logStep(DeployProgress.streams(streams) + " open, which the restart will close");
        }
        return true;
    }

    /** Lets the load balancers forward requests again. */
    void release() {
        mode = HoldMode.SWITCH;
    }

    /**
     * Ends the wait of the held requests after a failure. A load balancer would otherwise keep them for the rest of their
     * minute. Call this in a step of its own, until it returns true.
     */
    boolean hasGivenUp(long nowNanos) {
        if (!progress.hasTaken(LAST_CHANCE, nowNanos)) {
            release();
            return false;
        }
        if (host.usage(progress.application()).isComplete() && sum(FleetUsage::waiting) == 0) {
            return true;
        }
        mode = HoldMode.START_FAILED;
        return progress.hasTaken(REFUSAL, nowNanos);
    }

    private int sum(ToIntFunction<FleetUsage> figure) {
        return applications.stream().map(host::usage).mapToInt(figure).sum();
    }
}
