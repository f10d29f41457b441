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
 * Shares the {@link HealthState} of an endpoint between threads, and combines it with what requests have shown about the endpoint. The results
 * are its {@link #standing} for new requests and the {@link #liveness} of its application. This class is thread-safe and takes no locks.
 */
public final class EndpointHealth {
    /** Least time between two extra checks, which strangers and members can cause. */
    static final long DOUBT_PAUSE_NANOS = 1_000_000_000L;

    private static final AtomicReferenceFieldUpdater<EndpointHealth, HealthState> STATE =
            AtomicReferenceFieldUpdater.newUpdater(EndpointHealth.class, HealthState.class, "state");

    private volatile HealthState state = HealthState.INITIAL;
    private final EjectionState ejection = new EjectionState();
    private final StallDetector stall = new StallDetector();
    private final AtomicBoolean wakeUpAsked = new AtomicBoolean();

    // Most endpoints never need it.
    private volatile @Nullable ErrorWindow errors;

    /** Null if it has no health check. */
    private volatile @Nullable Checker checker;

    /** When the last hold ended, as {@link System#nanoTime()}; 0 if there was none. */
    private volatile long releasedNanos;

    private volatile long doubtedNanos = System.nanoTime() - DOUBT_PAUSE_NANOS;

    /** Runs the health checks of one endpoint. Both methods are called on any thread and must not block. */
    public interface Checker {
        /** Forgets the results so far, and checks. */
        void restart();

        /** As {@link #restart}, but the endpoint serves meanwhile. */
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

    /** From now on no request waits for a hold, because nobody would end it. */
    public void abandonHolds() {
        update(before -> before.withHoldsAbandoned(Instant.now()));
    }

    /** The endpoint is new or has changed. It is not {@link #fit} until {@link #checked} is called. */
    public void requireCheck() {
        update(before -> before.withCheckDue(System.nanoTime(), Instant.now()));
    }

    /** Sets the result of its health checks: why it is unhealthy, or null if it is healthy or not checked. */
    public void checked(@Nullable FailedCheck failed) {
        update(before -> before.withCheckResult(failed, Instant.now()));
    }

    /** Sets whether its health checks fail by timing out. */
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
                // A request that sees the new state must not find the failures or connections of the previous process.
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

    /** Sets what runs its health checks; null if it has none. */
    public void checker(@Nullable Checker runs) {
        checker = runs;
    }

    /** There is a sign that the application is not ready. Its health check decides, if it has one. */
    public void doubt(long nowNanos) {
        Checker runs = checker;
        if (runs != null && nowNanos - doubtedNanos >= DOUBT_PAUSE_NANOS) {
            doubtedNanos = nowNanos;
            runs.confirm();
        }
    }

    /** Call this before an ejection ends. An application that was gone may accept connections before it is ready. */
    public void returns(long nowNanos) {
        Checker checks = checker;
        if (checks != null && ejection.isDead(nowNanos)) {
            requireCheck();
            checks.restart();
        }
    }

    /** Whether it sleeps, and nobody has asked for it since its member's last report. */
    public boolean askToWake() {
        return hold() == Hold.SLEEPING && wakeUpAsked.compareAndSet(false, true);
    }

    /** Whether it is put aside after failures. */
    public EjectionState ejection() {
        return ejection;
    }

    /** Whether it lets requests wait. */
    public StallDetector stall() {
        return stall;
    }

    /** Its server errors. */
    public ErrorWindow errors() {
        ErrorWindow known = errors;
        if (known == null) {
            // If two threads do this at the same time, one answer is forgotten.
            known = new ErrorWindow();
            errors = known;
        }
        return known;
    }

    // ---- Results

    /** Returns how suitable the endpoint is for a new request at this time of {@link System#nanoTime()}. */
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

    /** Returns whether the standing is {@link Standing#FIT}, which does not depend on the time. */
    public boolean fit() {
        return state.standing() == Standing.FIT && !ejection.isEjected();
    }

    /** Returns whether the standing is {@link Standing#EXCLUDED}, which does not depend on the time. */
    public boolean isExcluded() {
        return state.standing() == Standing.EXCLUDED;
    }

    /** Returns whether the application is running at this time of {@link System#nanoTime()}. */
    public Liveness liveness(long nowNanos) {
        return state.liveness(ejection.isDead(nowNanos), checker != null, nowNanos);
    }

    public boolean has(EndpointFact fact) {
        return fact == EndpointFact.EJECTED ? ejection.isEjected() : state.has(fact);
    }

    /** Everything that speaks against the endpoint, and since when. Empty if it is {@link #fit} and does not wait. */
    public Map<EndpointFact, Instant> facts() {
        Map<EndpointFact, Instant> facts = state.copyFacts();
        ejection.ejection().ifPresent(ejected -> facts.put(EndpointFact.EJECTED, ejected.since()));
        return facts;
    }

    /**
     * Whether a person has taken the endpoint out of service: it drains or is disabled. It finishes its work and gets no new
     * requests, not even if there is no other endpoint.
     */
    public boolean outOfService() {
        return state.isOutOfService();
    }

    public Hold hold() {
        return state.hold();
    }

    /** Whether its member keeps requests and health checks away from it. */
    public boolean isHeld() {
        return state.isHeld();
    }

    /** Whether a connection from this time of {@link System#nanoTime()} may lead to a process that is stopped or replaced. */
    public boolean outdates(long nanos) {
        long released = releasedNanos;
        return isHeld() || (released != 0 && nanos - released < 0);
    }

    /** Whether it is unchecked, and became so after a time of {@link System#nanoTime()}. */
    public boolean becameUncheckedAfter(long nanos) {
        return state.becameUncheckedAfter(nanos);
    }

    /** Why it is unhealthy; empty if it is healthy or not checked. */
    public Optional<FailedCheck> failedCheck() {
        return state.failedCheck();
    }
}
