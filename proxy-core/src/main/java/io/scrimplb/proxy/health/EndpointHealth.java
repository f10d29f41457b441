package io.scrimplb.proxy.health;

import io.scrimplb.proxy.health.HealthState.FailedCheck;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Tracks an endpoint's health by combining its {@link HealthState} with the failures of real requests. {@link
 * #standing} tells how suitable the endpoint is for new requests, and {@link #liveness} tells whether the application
 * is running. This class is thread-safe and takes no locks.
 */
public final class EndpointHealth {
    /**
     * Minimum interval between unscheduled health checks. Without a limit, every 503 response could trigger a check.
     */
    static final long MIN_RECHECK_INTERVAL_NANOS = 1_000_000_000L;

    private static final AtomicReferenceFieldUpdater<EndpointHealth, HealthState> STATE =
            AtomicReferenceFieldUpdater.newUpdater(EndpointHealth.class, HealthState.class, "state");

    private volatile HealthState state = HealthState.INITIAL;
    private final LongSupplier clock;
    private final EjectionState ejection = new EjectionState();
    private final StallDetector stall = new StallDetector();
    private final AtomicBoolean wakeUpAsked = new AtomicBoolean();

    // Created lazily, because most endpoints never need it.
    private volatile @Nullable ErrorWindow errors;

    /** Null if the endpoint has no health check. */
    private volatile @Nullable Checker checker;

    /**
     * The {@link System#nanoTime()} at which the endpoint was last paused, put to sleep or resumed, or 0 if it never
     * was. Older connections may lead to a process that has since stopped.
     */
    private volatile long releasedNanos;

    private volatile long suspectedNanos;

    /** @param clock the clock of the event loops */
    public EndpointHealth(LongSupplier clock) {
        this.clock = clock;
        this.suspectedNanos = clock.getAsLong() - MIN_RECHECK_INTERVAL_NANOS;
    }

    /** Runs the health checks of one endpoint. Its methods may be called from any thread and must not block. */
    public interface Checker {
        /** Discards previous results and schedules a new check. */
        void restart();

        /**
         * Discards previous results and schedules a new check. Unlike {@link #restart}, this lets the endpoint serve
         * requests while the check is pending.
         */
        void resume();

        /** Runs a health check immediately. If this single check fails, the endpoint becomes unhealthy. */
        void confirm();
    }

    // ---- Inputs

    public void configure(HealthState.Configured configured) {
        wakeUpAsked.set(false);
        update(before -> before.with(configured, Instant.now()));
    }

    public void report(HealthState.Reported reported) {
        wakeUpAsked.set(false);
        update(before -> before.with(reported, Instant.now()));
    }

    /**
     * Stops holding requests for this paused or sleeping endpoint. Call this when its backend is gone and can no longer
     * resume it.
     */
    public void abandonHolds() {
        update(before -> before.withHoldsAbandoned(Instant.now()));
    }

    /**
     * Marks a new or changed endpoint as awaiting a health check. {@link #fit} returns false until the result is passed
     * to {@link #checked}.
     */
    public void requireCheck() {
        update(before -> before.withCheckDue(clock.getAsLong(), Instant.now()));
    }

    /**
     * Records the result of a health check.
     *
     * @param failed the failure, or null if the endpoint is healthy or has no health check
     */
    public void checked(@Nullable FailedCheck failed) {
        update(before -> before.withCheckResult(failed, Instant.now()));
    }

    /** Records whether the latest health check timed out. */
    public void checkTimedOut(boolean timedOut, long nowNanos) {
        update(before -> before.withCheckTimedOut(timedOut, nowNanos, Instant.now()));
    }

    /**
     * Atomically applies {@code transition} to the health state. Then triggers a health check if the change requires
     * one, for example because the endpoint has returned to service.
     */
    private void update(UnaryOperator<HealthState> transition) {
        Checker checks = checker;
        HealthState before;
        HealthState after;
        boolean backInService;
        do {
            before = state;
            after = transition.apply(before);
            backInService = before.isOutOfService() && !after.isOutOfService();
            if (backInService && checks != null) {
                after = after.withCheckDue(clock.getAsLong(), Instant.now());
            }
            if (before.isHeld() != after.isHeld()) {
                // The application is stopping or starting. Forget its old failures and connections before publishing
                // the new state, so that they are not attributed to the new process.
                releasedNanos = clock.getAsLong();
                ejection.trialPassed(releasedNanos);
                stall.answered();
            }
        } while (!STATE.compareAndSet(this, before, after));

        if (checks == null) {
            return;
        }
        if (before.isHeld() != after.isHeld()) {
            checks.resume();
        }
        if (before.isReportedReady() && !after.isReportedReady()) {
            suspect(clock.getAsLong());
        }
        if (backInService) {
            checks.restart();
        }
    }

    /** Sets the health checker, or null if the endpoint has no health check. */
    public void setChecker(@Nullable Checker runs) {
        checker = runs;
    }

    /** Triggers a health check, if the endpoint has one, because the application appears not to be ready. */
    public void suspect(long nowNanos) {
        Checker runs = checker;
        if (runs != null && nowNanos - suspectedNanos >= MIN_RECHECK_INTERVAL_NANOS) {
            suspectedNanos = nowNanos;
            runs.confirm();
        }
    }

    /**
     * Must be called just before an ejected endpoint returns to service. Requires a new health check if the endpoint
     * was considered dead, because a restarted application may accept connections before it is ready.
     */
    public void prepareReturn(long nowNanos) {
        Checker checks = checker;
        if (checks != null && ejection.isDead(nowNanos)) {
            requireCheck();
            checks.restart();
        }
    }

    /**
     * Returns whether the caller should ask for this endpoint to be woken up. While the endpoint sleeps, only the first
     * caller gets true, which avoids duplicate wake-up requests. Each call to {@code report} or {@code configure}
     * allows a new request.
     */
    public boolean askToWake() {
        return hold() == Hold.SLEEPING && wakeUpAsked.compareAndSet(false, true);
    }

    public EjectionState ejection() {
        return ejection;
    }

    public StallDetector stall() {
        return stall;
    }

    /** Returns the endpoint's recent server errors. */
    public ErrorWindow errors() {
        ErrorWindow known = errors;
        if (known == null) {
            // No lock is needed. At worst, a race loses one error from the count.
            known = new ErrorWindow();
            errors = known;
        }
        return known;
    }

    // ---- Results

    /** Returns how suitable the endpoint is for a new request at the given {@link System#nanoTime()}. */
    public Standing standing(long nowNanos) {
        Standing standing = state.standing();
        if (standing == Standing.EXCLUDED || !ejection.isEjected()) {
            return standing;
        }
        if (ejection.isUnreachable() && !ejection.isBusy(nowNanos)) {
            return Standing.UNREACHABLE;
        }
        return standing == Standing.FIT ? Standing.UNCERTAIN : standing;
    }

    /**
     * Returns whether the endpoint has no known problem ({@link Standing#FIT}). Unlike {@code standing}, this does not
     * need the current time.
     */
    public boolean fit() {
        return state.standing() == Standing.FIT && !ejection.isEjected();
    }

    /**
     * Returns whether the endpoint must not receive requests at all ({@link Standing#EXCLUDED}). Unlike {@code
     * standing}, this does not need the current time.
     */
    public boolean isExcluded() {
        return state.standing() == Standing.EXCLUDED;
    }

    /** Returns whether the application is running at the given {@link System#nanoTime()}. */
    public Liveness liveness(long nowNanos) {
        return state.liveness(ejection.isDead(nowNanos), checker != null, nowNanos);
    }

    public boolean has(EndpointFact fact) {
        return fact == EndpointFact.EJECTED ? ejection.isEjected() : state.has(fact);
    }

    /**
     * Returns the reasons why the proxy currently avoids this endpoint, each with its start time. Not every reason is a
     * fault: a healthy endpoint is also avoided while its version is on standby.
     */
    public Map<EndpointFact, Instant> facts() {
        Map<EndpointFact, Instant> facts = state.copyFacts();
        ejection.ejection().ifPresent(ejected -> facts.put(EndpointFact.EJECTED, ejected.since()));
        return facts;
    }

    /**
     * Returns whether an operator has drained or disabled the endpoint. It then finishes its requests but receives no
     * new requests, even if no other endpoint is available.
     */
    public boolean outOfService() {
        return state.isOutOfService();
    }

    public Hold hold() {
        return state.hold();
    }

    /**
     * Returns whether the endpoint's application has been deliberately stopped, for example for a deploy or to sleep.
     * It then gets no requests or health checks.
     */
    public boolean isHeld() {
        return state.isHeld();
    }

    /**
     * Returns whether a connection must not be reused because the application may have restarted. This is true while
     * the application is paused, and for connections that predate its last pause or resume.
     *
     * @param nanos the connection's timestamp, a {@link System#nanoTime()} value
     */
    public boolean outdates(long nanos) {
        long released = releasedNanos;
        return isHeld() || (released != 0 && nanos - released < 0);
    }

    /**
     * Returns whether the endpoint is awaiting a health check that became due after the given {@link
     * System#nanoTime()}.
     */
    public boolean becameUncheckedAfter(long nanos) {
        return state.becameUncheckedAfter(nanos);
    }

    /** Returns the health check failure, or empty if the endpoint is healthy or not checked. */
    public Optional<FailedCheck> failedCheck() {
        return state.failedCheck();
    }
}
