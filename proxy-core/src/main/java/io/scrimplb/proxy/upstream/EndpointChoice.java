package io.scrimplb.proxy.upstream;

import io.scrimplb.proxy.balance.Pick;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EndpointHealth;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.health.Standing;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.transport.Loop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Chooses an endpoint for a request. The balancer decides; this class knows when another one, or to wait, is better than its choice. */
public final class EndpointChoice {
    /** Endpoints to pass over in one choice. If so many let requests wait, the fault is not theirs. */
    private static final int MAX_PASSED_OVER = 8;

    private EndpointChoice() {}

    /**
     * Lets the balancer choose. Passes over endpoints that let requests wait, if another one is as good. Changes nothing but the pick and
     * the balancer's position.
     *
     * @param mayWait whether the request may wait for an endpoint that is only full
     * @return null if there is none, or if it should wait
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
        // A slow request is no reason to show a client another version.
        return other != null
                        && other.fit()
                        && (!among.balancer().dividesClients()
                                || other.version().equals(first.version()))
                ? other
                : first;
    }

    /** Whether the endpoint is not fit, and a better one is only full, is held or is being checked. */
    static boolean isWorthWaiting(Upstream among, Pick pick, Endpoint found) {
        if (found.fit()) {
            return false;
        }
        if (among.balancer().session(pick) == found) {
            return isBeingChecked(among, pick, found);
        }
        return (among.isLimited() && among.endpoints().stream().anyMatch(pick::awaits))
                || (!pick.standing(found).isAtLeast(Standing.DOUBTED)
                        && among.endpoints().stream()
                                .anyMatch(one -> isHeldFor(among, pick, one)
                                        || (one.weight() > 0 && isBeingChecked(among, pick, one))));
    }

    /** Whether an endpoint would take the request if its member did not hold it. */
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

    /** Whether a request can wait for an endpoint's first health check. It never fails because of that wait. */
    private static boolean isBeingChecked(Upstream among, Pick pick, Endpoint endpoint) {
        long patienceNanos = among.limits().maxWait().toNanos() / 2;
        return endpoint.state().health().becameUncheckedAfter(pick.nowNanos() - patienceNanos)
                && !pick.excludes(endpoint)
                && patienceNanos >= TimeUnit.MILLISECONDS.toNanos(2 * Loop.SWEEP_MILLIS)
                && among.queue().size() < among.limits().maxWaiting();
    }

    /**
     * Whether some endpoints are full, held or out of service, or accepted connections a moment ago and probably restart.
     */
    public static boolean mayHelpToWait(Upstream among, Pick pick, long nowNanos) {
        if (awaitsRelease(among, pick)) {
            return true;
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
                // A person or a roll-out decided that, so it does not change in a moment.
                unusable++;
            } else if (endpoint.state().health().ejection().mayBeRestarting(nowNanos)) {
                return true;
            }
        }
        // If all endpoints wait, it is as if there were none: one that may serve can come at any moment.
        return among.endpoints().size() == otherVersions
                || pick.tried() + unusable < among.endpoints().size();
    }

    /** Whether a new request has to wait, because others wait already for an endpoint that is full. */
    public static boolean mustQueue(Upstream among) {
        return among.isLimited() && !among.balancer().binds() && among.queue().isBusy();
    }
}
