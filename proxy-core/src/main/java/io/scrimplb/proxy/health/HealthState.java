package io.scrimplb.proxy.health;

import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An immutable state that tells whether an endpoint is usable; see {@link Standing}. It combines the spec, the
 * backend's reports and the health check results. Each change returns a new instance. The caller supplies all times;
 * nanosecond values come from {@link System#nanoTime()}.
 */
public final class HealthState {
    static final HealthState INITIAL =
            new HealthState(Configured.DEFAULT, Reported.DEFAULT, Check.PASSED, false, Map.of(), Instant.EPOCH);

    /**
     * What the current spec says about the endpoint.
     *
     * @param suspected whether the cluster suspects that the endpoint's member has failed
     * @param stopped whether the endpoint is only a placeholder for a stopped application
     * @param waiting whether the endpoint's version is on standby while another version serves; this does not count as
     *     a health problem
     * @param ready false for a child load balancer that has no running endpoint
     * @param unproven whether the endpoint has not passed a check that somebody else runs
     */
    public record Configured(
            boolean suspected,
            boolean leaving,
            AdminState admin,
            boolean stopped,
            boolean waiting,
            boolean ready,
            boolean unproven) {
        static final Configured DEFAULT = new Configured(false, false, AdminState.ENABLED, false, false, true, false);
    }

    /**
     * The endpoint's status as last reported by its backend. A report takes effect as soon as it arrives, without
     * waiting for the proxy to be reconfigured.
     */
    public record Reported(boolean leaving, boolean draining, boolean ready, Hold hold) {
        static final Reported DEFAULT = new Reported(false, false, true, Hold.NONE);
    }

    /**
     * The results of this proxy's health checks of an endpoint.
     *
     * @param dueNanos when the endpoint began waiting for its first check result, or null if it is not waiting for one
     * @param lateNanos when the current run of timed-out checks began, or null if the latest check did not time out
     */
    private record Check(
            @Nullable FailedCheck failure,
            @Nullable Long dueNanos,
            @Nullable Long lateNanos) {
        static final Check PASSED = new Check(null, null, null);
    }

    /**
     * Describes why an endpoint is unhealthy.
     *
     * @param reason the result of the latest check, such as {@code GET /healthz answered 500}
     * @param since when the endpoint became unhealthy
     */
    public record FailedCheck(String reason, Instant since) {}

    private final Configured configured;
    private final Reported reported;
    private final Check check;
    private final boolean holdsAbandoned;

    // Derived from the inputs above.
    private final Map<EndpointFact, Instant> facts = new EnumMap<>(EndpointFact.class);
    private final Hold hold;
    private final Standing standing;

    private HealthState(
            Configured configured,
            Reported reported,
            Check check,
            boolean holdsAbandoned,
            Map<EndpointFact, Instant> earlierFacts,
            Instant now) {
        this.configured = configured;
        this.reported = reported;
        this.check = check;
        this.holdsAbandoned = holdsAbandoned;
        Hold wanted = configured.stopped() && reported.hold() == Hold.NONE ? Hold.SLEEPING : reported.hold();
        this.hold = holdsAbandoned && wanted.isWorthWaiting() ? Hold.START_FAILED : wanted;
        for (EndpointFact fact : EndpointFact.values()) {
            if (derive(fact)) {
                facts.put(fact, earlierFacts.getOrDefault(fact, now));
            }
        }
        this.standing = deriveStanding();
    }

    private boolean derive(EndpointFact fact) {
        return switch (fact) {
            case SUSPECTED -> configured.suspected();
            case LEAVING -> configured.leaving() || reported.leaving();
            case DRAINING -> configured.admin() == AdminState.DRAINING || reported.draining();
            case DISABLED -> configured.admin() == AdminState.DISABLED;
            case HELD -> hold == Hold.PAUSED;
            case SLEEPING -> hold == Hold.SLEEPING || hold == Hold.START_FAILED;
            case UNHEALTHY -> !isReady() || failedCheck().isPresent();
            case UNCHECKED -> (check.dueNanos() != null || configured.unproven()) && !isHeld();
            case WAITING -> configured.waiting();
            // This class never sets EJECTED. EjectionState tracks whether failed requests have taken an endpoint out of
            // use.
            case EJECTED -> false;
        };
    }

    private Standing deriveStanding() {
        if (isOutOfService() || isHeld()) {
            return Standing.EXCLUDED;
        }
        if (has(EndpointFact.UNHEALTHY)) {
            return Standing.UNHEALTHY;
        }
        if (has(EndpointFact.UNCHECKED)) {
            return Standing.UNCHECKED;
        }
        return has(EndpointFact.SUSPECTED) || has(EndpointFact.LEAVING) ? Standing.UNCERTAIN : Standing.FIT;
    }

    // ---- Transitions

    HealthState with(Configured next, Instant now) {
        return next.equals(configured)
                ? this
                : afterHold(new HealthState(next, reported, check, holdsAbandoned, facts, now), now);
    }

    HealthState with(Reported next, Instant now) {
        return next.equals(reported)
                ? this
                : afterHold(new HealthState(configured, next, check, holdsAbandoned, facts, now), now);
    }

    /**
     * Resets the health check results in {@code next} when the endpoint is paused or resumed. A resumed endpoint can
     * safely count as healthy, because the backend has just checked it.
     */
    private HealthState afterHold(HealthState next, Instant now) {
        return next.isHeld() == isHeld() ? next : next.with(Check.PASSED, now);
    }

    HealthState withHoldsAbandoned(Instant now) {
        return new HealthState(configured, reported, check, true, facts, now);
    }

    HealthState withCheckDue(long nowNanos, Instant now) {
        return check.dueNanos() != null ? this : with(new Check(check.failure(), nowNanos, check.lateNanos()), now);
    }

    HealthState withCheckResult(@Nullable FailedCheck failure, Instant now) {
        return with(new Check(failure, null, check.lateNanos()), failure == null ? now : failure.since());
    }

    HealthState withCheckTimedOut(boolean timedOut, long nowNanos, Instant now) {
        boolean unchanged = timedOut == (check.lateNanos() != null);
        return unchanged ? this : with(new Check(check.failure(), check.dueNanos(), timedOut ? nowNanos : null), now);
    }

    private HealthState with(Check next, Instant now) {
        HealthState result = new HealthState(configured, reported, next, holdsAbandoned, facts, now);
        // Share one instance among all endpoints without problems, to save memory. There may be thousands of them.
        return result.facts.isEmpty() && next.lateNanos() == null && !holdsAbandoned ? INITIAL : result;
    }

    // ---- Results

    /**
     * Returns how suitable the endpoint is for new requests. This ignores failed client requests, which are tracked
     * separately.
     */
    Standing standing() {
        return standing;
    }

    /**
     * Classifies the application at this endpoint as running, leaving, stopped or down.
     *
     * @param dead true if the caller has found that requests to the endpoint go unanswered
     * @param checkedHere whether this proxy runs its own health checks for the endpoint
     */
    Liveness liveness(boolean dead, boolean checkedHere, long nowNanos) {
        if (standing == Standing.FIT && !dead) {
            return Liveness.RUNNING;
        }
        if (isOutOfService()) {
            return Liveness.STOPPED;
        }
        boolean failing = has(EndpointFact.UNHEALTHY) && !(checkedHere && mayBeBusy(nowNanos));
        if (isHeld() ? !isReady() : failing || dead) {
            return isReady() ? Liveness.DOWN : Liveness.STOPPED;
        }
        return has(EndpointFact.LEAVING) || configured.unproven() ? Liveness.LEAVING : Liveness.RUNNING;
    }

    /**
     * Returns whether an unhealthy endpoint might be overloaded rather than dead. For example, an endpoint gets the
     * benefit of the doubt if its health checks have only just begun to time out.
     */
    private boolean mayBeBusy(long nowNanos) {
        Long lateNanos = check.lateNanos();
        return configured.ready()
                && (lateNanos == null ? check.failure() == null : nowNanos - lateNanos < EjectionState.BUSY_NANOS);
    }

    private boolean isReady() {
        return configured.ready() && reported.ready();
    }

    boolean isReportedReady() {
        return reported.ready();
    }

    boolean has(EndpointFact fact) {
        return facts.containsKey(fact);
    }

    Map<EndpointFact, Instant> copyFacts() {
        return new EnumMap<>(facts);
    }

    Hold hold() {
        return hold;
    }

    boolean isHeld() {
        return hold != Hold.NONE;
    }

    boolean isOutOfService() {
        return has(EndpointFact.DRAINING) || has(EndpointFact.DISABLED);
    }

    Optional<FailedCheck> failedCheck() {
        return isHeld() ? Optional.empty() : Optional.ofNullable(check.failure());
    }

    boolean becameUncheckedAfter(long nanos) {
        Long dueNanos = check.dueNanos();
        return dueNanos != null && dueNanos - nanos > 0;
    }
}
