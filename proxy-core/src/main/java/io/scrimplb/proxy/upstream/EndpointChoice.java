package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.balance.Pick;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.Standing;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Selects an endpoint for a request. The balancer proposes an endpoint. This class may accept it, choose another, or
 * make the request wait.
 */
public final class EndpointChoice {
    /**
     * The maximum number of stalled endpoints to skip in one selection. Reaching the limit suggests that the whole
     * application is stalled, so looking further would not help.
     */
    private static final int MAX_PASSED_OVER = 8;

    private EndpointChoice() {}

    /**
     * Asks the balancer for an endpoint. A stalled endpoint is skipped if an equally suitable alternative exists. The
     * only side effects are updating {@code pick} and advancing the balancer.
     *
     * @param mayWait whether the request may wait for an endpoint that is healthy but full
     * @return null if there is no endpoint or the request should wait
     */
    public static @Nullable Endpoint of(Upstream among, Pick pick, boolean mayWait) {
        Endpoint first = among.balancer().pick(pick);
        if (first != null && mayWait && isWorthWaiting(among, pick, first)) {
            return null;
        }
        if (first == null
                || !first.state().health().stall().isStalled()
                || among.balancer().session(pick) == first) {
            return first;
        }
        int tried = pick.tried();
        Endpoint other = first;
        while (other != null && other.state().health().stall().isStalled() && pick.tried() < tried + MAX_PASSED_OVER) {
            pick.exclude(other);
            other = among.balancer().pick(pick);
        }
        pick.keepTried(tried);
        // If clients are split between versions, the alternative must run the same version. A slow endpoint does not
        // justify showing the client a different version.
        return other != null
                        && other.fit()
                        && (!among.balancer().dividesClients()
                                || other.version().equals(first.version()))
                ? other
                : first;
    }

    /**
     * Returns whether to wait for a better endpoint than {@code found}. For example, {@code found} may be failing while
     * a healthy endpoint is only briefly full or paused.
     */
    static boolean isWorthWaiting(Upstream among, Pick pick, Endpoint found) {
        if (found.fit()) {
            return false;
        }
        if (among.balancer().session(pick) == found) {
            return isBeingChecked(among, pick, found);
        }
        return (among.isLimited() && among.endpoints().stream().anyMatch(pick::awaits))
                || (!pick.standing(found).isAtLeast(Standing.UNCERTAIN)
                        && among.endpoints().stream()
                                .anyMatch(endpoint -> isHeldFor(among, pick, endpoint)
                                        || (endpoint.weight() > 0 && isBeingChecked(among, pick, endpoint))));
    }

    /** Returns whether an endpoint that could serve the request is paused or asleep, and is expected to resume. */
    public static boolean awaitsRelease(Upstream among, Pick pick) {
        for (Endpoint endpoint : among.endpoints()) {
            if (isHeldFor(among, pick, endpoint)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isHeldFor(Upstream among, Pick pick, Endpoint endpoint) {
        EndpointHealth health = endpoint.state().health();
        return health.hold().isWorthWaiting()
                && !health.outOfService()
                && endpoint.weight() > 0
                && (pick.isVersionChosen()
                        ? pick.admits(endpoint)
                        : !among.balancer().keepsWaiting(endpoint, pick.nowNanos()));
    }

    /**
     * Returns whether it is worth queuing the request until the endpoint's first health check finishes. The queue must
     * have room, and the result must be likely to arrive before the queue timeout.
     */
    private static boolean isBeingChecked(Upstream among, Pick pick, Endpoint endpoint) {
        long patienceNanos = among.limits().maxWait().toNanos() / 2;
        return endpoint.state().health().becameUncheckedAfter(pick.nowNanos() - patienceNanos)
                && !pick.excludes(endpoint)
                && patienceNanos >= TimeUnit.MILLISECONDS.toNanos(2 * Loop.SWEEP_MILLIS)
                && among.queue().size() < among.limits().maxWaiting();
    }

    /**
     * Returns whether waiting might get the request an endpoint. Waiting can help if an endpoint is full, paused,
     * asleep or temporarily out of service. It can also help if an endpoint has only just become unreachable, since it
     * is probably restarting.
     */
    public static boolean mayHelpToWait(Upstream among, Pick pick, long nowNanos) {
        if (awaitsRelease(among, pick)) {
            return true;
        }
        if (among.staysAway(nowNanos)) {
            return false;
        }
        int unusable = 0;
        int otherVersions = 0;
        for (Endpoint endpoint : among.endpoints()) {
            boolean otherVersion = pick.isVersionChosen()
                    ? !pick.admits(endpoint)
                    : among.balancer().keepsWaiting(endpoint, nowNanos);
            otherVersions += otherVersion && !pick.isVersionChosen() ? 1 : 0;
            if (endpoint.state().health().has(EndpointFact.DISABLED)
                    || endpoint.state().health().hold() == Hold.START_FAILED
                    || otherVersion
                    || (endpoint.weight() == 0 && among.balancer().session(pick) != endpoint)) {
                // Do not wait for this endpoint. An operator or a rollout has put it out of use, which is unlikely to
                // change soon.
                unusable++;
            } else if (endpoint.state().health().ejection().mayBeRestarting(nowNanos)) {
                return true;
            }
        }
        // Waiting can help if no suitable endpoint has been announced yet, or if an untried endpoint may recover.
        return among.endpoints().size() == otherVersions
                || pick.tried() + unusable < among.endpoints().size();
    }

    /** Returns whether a new request must join the queue, because earlier requests are still waiting for capacity. */
    public static boolean mustQueue(Upstream among) {
        return among.isLimited() && !among.balancer().binds() && among.queue().isBusy();
    }
}
