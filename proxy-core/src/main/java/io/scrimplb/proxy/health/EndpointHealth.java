package io.scrimplb.proxy.health;

import io.scrimplb.proxy.health.HealthState.FailedCheck;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Shares the {@link HealthState} of an endpoint between threads, and combines it with the failures that requests have
 * seen. From these it derives how suitable the endpoint is for new requests ({@link #standing}) and whether its
 * application is running ({@link #liveness}). This class is thread-safe and takes no locks.
 */
public final class EndpointHealth {
    /** Minimum interval between unscheduled checks, which clients and members can trigger. */
    static final long DOUBT_PAUSE_NANOS = 1_000_000_000L;

    private static final AtomicReferenceFieldUpdater<EndpointHealth, HealthState> STATE =
            AtomicReferenceFieldUpdater.newUpdater(EndpointHealth.class, HealthState.class, "state");

    private volatile HealthState state = HealthState.INITIAL;
    private final EjectionState ejection = new EjectionState();
    private final StallDetector stall = new StallDetector();
    private final AtomicBoolean wakeUpAsked = new AtomicBoolean();

    // Created lazily, because most endpoints never need it.
    private volatile @Nullable ErrorWindow errors;

    /** Null if the endpoint has no health check. */
    private volatile @Nullable Checker checker;

    /**
     * The {@link System#nanoTime()} at which the endpoint's member last suspended or resumed traffic to it, or 0 if
     * that has never happened.
     */
    private volatile long releasedNanos;

    private volatile long doubtedNanos = System.nanoTime() - DOUBT_PAUSE_NANOS;

    /** Runs the health checks of one endpoint. Its methods may be called from any thread and must not block. */
    public interface Checker {
        /** Discards previous results and schedules a new check. */
        void restart();

        /** Like {@link #restart}, but the endpoint keeps serving until the result is known. */
        void resume();

        /** Checks now. One failure makes the endpoint unhealthy. */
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
     * Stops requests from waiting for this paused or sleeping endpoint. Called when the endpoint's member has stopped
     * reporting, because the endpoint can resume only through a report from that member.
     */
    public void abandonHolds() {
        update(before -> before.withHoldsAbandoned(Instant.now()));
    }

    /** Marks a new or changed endpoint as not {@link #fit} until {@link #checked} is called. */
    public void requireCheck() {
        update(before -> before.withCheckDue(System.nanoTime(), Instant.now()));
    }

    /** Sets the health check result. Pass null if the endpoint is healthy or has no check. */
    public void checked(@Nullable FailedCheck failed) {
        update(before -> before.withCheckResult(failed, Instant.now()));
    }

    /** Records whether the latest health check timed out. */
    public void checkTimedOut(boolean timedOut, long nowNanos) {
        update(before -> before.withCheckTimedOut(timedOut, nowNanos, Instant.now()));
    }

    /** Applies a transition atomically, and then starts the health checks that it calls for. */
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
                after = after.withCheckDue(System.nanoTime(), Instant.now());
            }
            if (before.isHeld() != after.isHeld()) {
                // The application is being stopped or started. Discard the old process's failures and connections
                // before publishing the new state, so that no request attributes them to the new process.
                releasedNanos = System.nanoTime();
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
            doubt(System.nanoTime());
        }
        if (backInService) {
            checks.restart();
        }
    }

    /** Sets the health checker, or null if the endpoint has no health check. */
    public void checker(@Nullable Checker runs) {
        checker = runs;
    }

    /** Triggers a health check, if the endpoint has one, because the application appears not to be ready. */
    public void doubt(long nowNanos) {
        Checker runs = checker;
        if (runs != null && nowNanos - doubtedNanos >= DOUBT_PAUSE_NANOS) {
            doubtedNanos = nowNanos;
            runs.confirm();
        }
    }

    /**
     * Call this before ending an ejection. If the endpoint was considered dead, it must pass a new health check,
     * because a restarted application may accept connections before it is ready.
     */
    public void returns(long nowNanos) {
        Checker checks = checker;
        if (checks != null && ejection.isDead(nowNanos)) {
            requireCheck();
            checks.restart();
        }
    }

    /**
     * Returns whether the caller should ask for the endpoint to be woken up. While the endpoint sleeps, only the first
     * call after each report from its member returns true.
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
            // Create the window without locking. If two threads race, only one error goes uncounted.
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
        return standing == Standing.FIT ? Standing.DOUBTED : standing;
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
     * Returns every reason to avoid the endpoint, with the time since which it has applied. The map is empty if the
     * endpoint is {@link #fit} and its version is allowed to serve.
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
     * Returns whether requests and health checks are suspended at the request of the member that runs this endpoint.
     */
    public boolean isHeld() {
        return state.isHeld();
    }

    /**
     * Returns whether a connection opened at the given {@link System#nanoTime()} may lead to a process that has since
     * been stopped or replaced.
     */
    public boolean outdates(long nanos) {
        long released = releasedNanos;
        return isHeld() || (released != 0 && nanos - released < 0);
    }

    /**
     * Returns whether the endpoint is waiting for a check that was requested after the given {@link System#nanoTime()}.
     */
    public boolean becameUncheckedAfter(long nanos) {
        return state.becameUncheckedAfter(nanos);
    }

    /** Returns the health check failure, or empty if the endpoint is healthy or not checked. */
    public Optional<FailedCheck> failedCheck() {
        return state.failedCheck();
    }
}
