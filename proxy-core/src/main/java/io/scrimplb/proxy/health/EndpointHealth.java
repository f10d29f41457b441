package io.scrimplb.proxy.health;

import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What is known about the fitness of an endpoint. Each source has a fact of its own: the operator, the cluster, the endpoint's member,
 * failed attempts, health checks. An endpoint is used again when none speaks against it. Thread-safe.
 */
public final class EndpointHealth {
    /** Least time between two extra checks, which strangers and members can cause. */
    static final long DOUBT_PAUSE_NANOS = 1_000_000_000L;

    private volatile boolean suspected;
    private volatile boolean leaving;
    private volatile boolean outOfService;
    private volatile boolean ready = true;
    private volatile boolean waiting;
    private volatile Hold hold = Hold.NONE;

    /** When the last hold ended, as {@link System#nanoTime()}; 0 if there was none. */
    private volatile long releasedNanos;

    private volatile boolean wakeUpAsked;

    private volatile boolean readyInSpec = true;
    private boolean readyReported = true;
    private Hold holdReported = Hold.NONE;

    private boolean abandoned;
    private boolean stoppedInSpec;
    private boolean leavingInSpec;
    private boolean leavingReported;
    private boolean drainingReported;
    private volatile AdminState administered = AdminState.ENABLED;
    private final EjectionState ejection = new EjectionState();
    private final StallDetector stall = new StallDetector();

    // Most endpoints never need it.
    private volatile @Nullable ErrorWindow errors;
    private volatile @Nullable FailedCheck failedCheck;

    /** When it began to wait for a health check; null if it has a result, or needs none. */
    private volatile @Nullable Unchecked unchecked;

    /** Null if it has no health check. */
    private volatile @Nullable Checker checker;

    /** Since when its health checks only time out; null if they fail in another way, or it is healthy. */
    private volatile @Nullable Long lateSinceNanos;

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

    private record Unchecked(Instant since, long sinceNanos) {}

    /** Since when the facts of the cluster and of the member hold; null until there is one. */
    private @Nullable Map<EndpointFact, Instant> since;

    /** Sets what the cluster says about the member, as in the last spec. */
    public synchronized void member(boolean isSuspected, boolean isLeaving) {
        suspected = isSuspected;
        leavingInSpec = isLeaving;
        leaving = leavingInSpec || leavingReported;
        setFact(EndpointFact.SUSPECTED, suspected);
        setFact(EndpointFact.LEAVING, leaving);
    }

    /** Sets what the member itself reports. That is faster than a new spec. */
    public synchronized void reported(boolean isLeaving, boolean isDraining, boolean isReady) {
        leavingReported = isLeaving;
        leaving = leavingInSpec || leavingReported;
        drainingReported = isDraining;
        if (readyReported && !isReady) {
            doubt(System.nanoTime());
        }
        readyReported = isReady;
        ready = readyInSpec && readyReported;
        setFact(EndpointFact.LEAVING, leaving);
        updateService();
        setFact(EndpointFact.UNHEALTHY, !ready);
    }

    /**
     * Sets whether the member holds the endpoint. What was known about its failures ends with a hold, because the member has seen the
     * application work before it releases it.
     */
    public synchronized void hold(Hold reported) {
        holdReported = reported;
        updateHold();
    }

    /** Sets whether it only stands for a stopped application, as in the last spec. */
    public synchronized void stopped(boolean isStopped) {
        stoppedInSpec = isStopped;
        updateHold();
    }

    /** From now on no request waits for a hold, because nobody would end it. */
    public synchronized void abandonHolds() {
        abandoned = true;
        updateHold();
    }

    private void updateHold() {
        Hold wanted = stoppedInSpec && holdReported == Hold.NONE ? Hold.SLEEPING : holdReported;
        Hold next = abandoned && wanted.isWorthWaiting() ? Hold.START_FAILED : wanted;
        wakeUpAsked = false;
        boolean changes = isHeld() != (next != Hold.NONE);
        if (changes) {
            checked(null);
            lateSinceNanos = null;
            ejection.trialPassed(System.nanoTime());
            stall.answered();
            releasedNanos = System.nanoTime();
        }
        hold = next;
        setFact(EndpointFact.HELD, next == Hold.PAUSED);
        setFact(EndpointFact.SLEEPING, next == Hold.SLEEPING || next == Hold.START_FAILED);
        Checker runs = checker;
        if (changes && runs != null) {
            runs.resume();
        }
    }

    public Hold hold() {
        return hold;
    }

    /** Whether its member keeps requests and health checks away from it. */
    public boolean isHeld() {
        return hold != Hold.NONE;
    }

    /** Whether it sleeps, and nobody has asked for it since its member's last report. */
    public boolean askToWake() {
        return hold == Hold.SLEEPING && !wakeUpAsked && isFirstToAsk();
    }

    private synchronized boolean isFirstToAsk() {
        boolean first = !wakeUpAsked;
        wakeUpAsked = true;
        return first;
    }

    /** Whether a connection from this time of {@link System#nanoTime()} may lead to a process that is stopped or replaced. */
    public boolean outdates(long nanos) {
        long released = releasedNanos;
        return isHeld() || (released != 0 && nanos - released < 0);
    }

    /** Sets whether a child has an endpoint that runs, as in the last spec. */
    public synchronized void childReady(boolean isReady) {
        readyInSpec = isReady;
        ready = readyInSpec && readyReported;
        setFact(EndpointFact.UNHEALTHY, !ready);
    }

    /** Sets what the operator of the load balancer decided, as in the last spec. */
    public synchronized void administered(AdminState state) {
        administered = state;
        updateService();
    }

    /** Sets whether its version is kept from serving, as in the last spec. */
    public synchronized void waiting(boolean isWaiting) {
        waiting = isWaiting;
        setFact(EndpointFact.WAITING, waiting);
    }

    /** Whether its version is kept from serving. It may be {@link #fit} all the same. */
    public boolean waiting() {
        return waiting;
    }

    private void updateService() {
        boolean draining = drainingReported || administered == AdminState.DRAINING;
        boolean disabled = administered == AdminState.DISABLED;
        if (outOfService && !draining && !disabled) {
            checkAgain();
        }
        outOfService = draining || disabled;
        setFact(EndpointFact.DRAINING, draining);
        setFact(EndpointFact.DISABLED, disabled);
    }

    private void setFact(EndpointFact fact, boolean holds) {
        if (holds) {
            since = since == null ? new EnumMap<>(EndpointFact.class) : since;
            since.putIfAbsent(fact, Instant.now());
        } else if (since != null) {
            since.remove(fact);
        }
    }

    /** Everything that speaks against the endpoint, and since when. Empty if it is {@link #fit} and does not wait. */
    public synchronized Map<EndpointFact, Instant> facts() {
        Map<EndpointFact, Instant> facts = new EnumMap<>(EndpointFact.class);
        if (since != null) {
            facts.putAll(since);
        }
        Unchecked due = unchecked;
        if (due != null && !isHeld()) {
            facts.put(EndpointFact.UNCHECKED, due.since());
        }
        ejection.ejection().ifPresent(ejected -> facts.put(EndpointFact.EJECTED, ejected.since()));
        failedCheck()
                .ifPresent(failed -> facts.merge(
                        EndpointFact.UNHEALTHY,
                        failed.since(),
                        (first, second) -> first.isBefore(second) ? first : second));
        return facts;
    }

    /** Whether the member is about to leave. The endpoint may go on without it. */
    public boolean leaving() {
        return leaving;
    }

    /**
     * Whether a person has taken the endpoint out of service: it drains or is disabled. It finishes its work and gets no new
     * requests, not even if there is no other endpoint.
     */
    public boolean outOfService() {
        return outOfService;
    }

    /** Whether the operator switched it off. */
    public boolean disabled() {
        return administered == AdminState.DISABLED;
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

    /** Sets the result of its health checks: why it is unhealthy, or null if it is healthy or not checked. */
    public void checked(@Nullable FailedCheck failed) {
        failedCheck = failed;
        unchecked = null;
    }

    /** The endpoint is new or has changed. It is not {@link #fit} until {@link #checked} is called. */
    public void requireCheck() {
        if (unchecked == null) {
            unchecked = new Unchecked(Instant.now(), System.nanoTime());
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

    /** Sets whether its health checks fail by timing out. */
    public void checkTimedOut(boolean timedOut, long nowNanos) {
        if (!timedOut) {
            lateSinceNanos = null;
        } else if (lateSinceNanos == null) {
            lateSinceNanos = nowNanos;
        }
    }

    /** Call this before an ejection ends. An application that was gone may accept connections before it is ready. */
    public void returns(long nowNanos) {
        if (ejection.isDead(nowNanos)) {
            checkAgain();
        }
    }

    private void checkAgain() {
        Checker runs = checker;
        if (runs != null) {
            requireCheck();
            runs.restart();
        }
    }

    /** Whether it waits for the result of its first health check. */
    public boolean isUnchecked() {
        return unchecked != null && !isHeld();
    }

    /** Whether it is unchecked, and became so after a time of {@link System#nanoTime()}. */
    public boolean becameUncheckedAfter(long nanos) {
        Unchecked due = unchecked;
        return due != null && due.sinceNanos() - nanos > 0;
    }

    /** Whether it fails the health checks of this proxy or of its member. */
    public boolean isUnhealthy() {
        return !ready || failedCheck != null;
    }

    /** Why it is unhealthy; empty if it is healthy or not checked. */
    public Optional<FailedCheck> failedCheck() {
        return isHeld() ? Optional.empty() : Optional.ofNullable(failedCheck);
    }

    /** Whether nothing speaks against the endpoint. Balancers use the others only if there is no such endpoint. */
    public boolean fit() {
        return !suspected
                && !leaving
                && !outOfService
                && !isHeld()
                && !isUnhealthy()
                && !isUnchecked()
                && !ejection.isEjected();
    }

    /**
     * Whether the application there has stopped or is about to. Doubts and bad answers are not enough. This ends its sessions.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public boolean hasStopped(long nowNanos) {
        return leaving || isDown(nowNanos);
    }

    /** As {@link #hasStopped}, but a member that leaves is not enough: it may only restart, while the application goes on. */
    public boolean isDown(long nowNanos) {
        return outOfService
                || (isHeld() ? !ready : (isUnhealthy() && !mayBeBusy(nowNanos)) || ejection.isDead(nowNanos));
    }

    /** Whether its machine or an operator has said that it is down. Failed connects are not enough: the cause may be on the way there. */
    public boolean isKnownToHaveStopped() {
        return outOfService || !ready;
    }

    /** A check waits behind the long request of a single worker. A member does not report why its own check fails. */
    private boolean mayBeBusy(long nowNanos) {
        if (checker == null || !readyInSpec) {
            return false;
        }
        Long lateSince = lateSinceNanos;
        return lateSince == null ? failedCheck == null : nowNanos - lateSince < EjectionState.BUSY_NANOS;
    }

    /**
     * Why an endpoint is unhealthy.
     *
     * @param reason what its last check found, such as {@code GET /healthz answered 500}
     * @param since when it became unhealthy
     */
    public record FailedCheck(String reason, Instant since) {}
}
