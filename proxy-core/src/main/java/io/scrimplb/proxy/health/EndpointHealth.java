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
    private volatile boolean suspected;
    private volatile boolean leaving;
    private volatile boolean outOfService;
    private volatile boolean ready = true;
    private volatile boolean waiting;
    private boolean readyInSpec = true;
    private boolean readyReported = true;
    private boolean leavingInSpec;
    private boolean leavingReported;
    private boolean drainingReported;
    private volatile AdminState administered = AdminState.ENABLED;
    private final EjectionState ejection = new EjectionState();
    private final Stall stall = new Stall();

    // Most endpoints never need these.
    private volatile @Nullable BadAnswers errors;
    private volatile @Nullable BadAnswers late;
    private volatile @Nullable FailedCheck failedCheck;

    /** Since when the facts of the cluster and of the member hold; null until there is one. */
    private @Nullable Map<EndpointFact, Instant> since;

    /** Sets what the cluster says about the member, as in the last spec. */
    public synchronized void member(boolean isSuspected, boolean isLeaving) {
        suspected = isSuspected;
        leavingInSpec = isLeaving;
        leaving = leavingInSpec || leavingReported;
        note(EndpointFact.SUSPECTED, suspected);
        note(EndpointFact.LEAVING, leaving);
    }

    /** Sets what the member itself reports. That is faster than a new spec. */
    public synchronized void reported(boolean isLeaving, boolean isDraining, boolean isReady) {
        leavingReported = isLeaving;
        leaving = leavingInSpec || leavingReported;
        drainingReported = isDraining;
        readyReported = isReady;
        ready = readyInSpec && readyReported;
        note(EndpointFact.LEAVING, leaving);
        noteService();
        note(EndpointFact.UNHEALTHY, !ready);
    }

    /** Sets whether a child has an endpoint that runs, as in the last spec. */
    public synchronized void childReady(boolean isReady) {
        readyInSpec = isReady;
        ready = readyInSpec && readyReported;
        note(EndpointFact.UNHEALTHY, !ready);
    }

    /** Sets what the operator of the load balancer decided, as in the last spec. */
    public synchronized void administered(AdminState state) {
        administered = state;
        noteService();
    }

    /** Sets whether its version is kept from serving, as in the last spec. */
    public synchronized void waiting(boolean isWaiting) {
        waiting = isWaiting;
        note(EndpointFact.WAITING, waiting);
    }

    /** Whether its version is kept from serving. It may be {@link #fit} all the same. */
    public boolean waiting() {
        return waiting;
    }

    private void noteService() {
        boolean draining = drainingReported || administered == AdminState.DRAINING;
        boolean disabled = administered == AdminState.DISABLED;
        outOfService = draining || disabled;
        note(EndpointFact.DRAINING, draining);
        note(EndpointFact.DISABLED, disabled);
    }

    private void note(EndpointFact fact, boolean holds) {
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
        ejection.ejection().ifPresent(ejected -> facts.put(EndpointFact.EJECTED, ejected.since()));
        failedCheck()
                .ifPresent(failed -> facts.merge(
                        EndpointFact.UNHEALTHY,
                        failed.since(),
                        (first, second) -> first.isBefore(second) ? first : second));
        return facts;
    }

    /** Whether the cluster suspects that the member is gone. */
    public boolean suspected() {
        return suspected;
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

    /** Whether the endpoint answers the health checks of its member. */
    public boolean ready() {
        return ready;
    }

    /** Whether it is put aside after failures. */
    public EjectionState ejection() {
        return ejection;
    }

    /** Whether requests that wait for its answer are better sent elsewhere, if they may be repeated. */
    public boolean isDoubted() {
        return suspected || ejection.isSilent();
    }

    /** Whether it lets requests wait. */
    public Stall stall() {
        return stall;
    }

    /** Its server errors, if {@code reason} is {@link EjectionReason#ERRORS}, or its late answers. */
    public BadAnswers badAnswers(EjectionReason reason) {
        boolean wantsErrors = reason == EjectionReason.ERRORS;
        BadAnswers known = wantsErrors ? errors : late;
        if (known != null) {
            return known;
        }
        // If two threads do this at the same time, one answer is forgotten.
        BadAnswers made = new BadAnswers();
        if (wantsErrors) {
            errors = made;
        } else {
            late = made;
        }
        return made;
    }

    /** Sets the result of its health checks: why it is unhealthy, or null if it is healthy or not checked. */
    public void checked(@Nullable FailedCheck failed) {
        failedCheck = failed;
    }

    /** Why it is unhealthy; empty if it is healthy or not checked. */
    public Optional<FailedCheck> failedCheck() {
        return Optional.ofNullable(failedCheck);
    }

    /** Whether nothing speaks against the endpoint. Balancers use the others only if there is no such endpoint. */
    public boolean fit() {
        return !suspected && !leaving && !outOfService && ready && failedCheck == null && !ejection.isEjected();
    }

    /**
     * Whether the application there has stopped or is about to. Doubts and bad answers are not enough.
     *
     * @param nowNanos as {@link System#nanoTime()}
     */
    public boolean hasStopped(long nowNanos) {
        return outOfService || leaving || !ready || failedCheck != null || ejection.isDead(nowNanos);
    }
}
