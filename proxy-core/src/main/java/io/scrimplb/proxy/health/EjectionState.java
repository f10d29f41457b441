package io.scrimplb.proxy.health;

import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether an endpoint is ejected, along with the failure history that determines its backoff. Thread-safe and
 * lock-free. Times are {@link System#nanoTime()} values.
 */
public final class EjectionState {
    /** An endpoint's backoff is reset after the endpoint has stayed healthy for twice the maximum backoff. */
    static final int BACKOFF_RESET_FACTOR = 2;

    /**
     * How long an endpoint that starts refusing connections is assumed to be restarting. During this period, requests
     * may wait for it to come back instead of failing immediately.
     */
    static final long RESTART_NANOS = 30_000_000_000L;

    /**
     * A connection delay up to this length may be just a lost packet, so the endpoint is not yet considered dead. TCP
     * retransmits after 1 s (RFC 6298, 2.1).
     */
    static final long LOST_PACKET_NANOS = 1_500_000_000L;

    /**
     * An endpoint that stops responding is ejected after about 10 s, but may only be busy. It counts as dead after
     * another 50 s.
     */
    static final long BUSY_NANOS = 50_000_000_000L;

    private final AtomicReference<@Nullable Ejection> current = new AtomicReference<>();

    /** The failure count of the previous ejection, and the time at which it ended. */
    private volatile int earlierFailures;

    private volatile long returnedNanos;

    /** Whether the last connection attempt was refused, meaning that the host is up but the application is not. */
    private volatile boolean refused;

    /**
     * When the endpoint was last seen to be busy, or 0 if never. A busy endpoint responds at the TCP level but keeps a
     * request waiting.
     */
    private volatile long busyNanos;

    /** Whether the endpoint has ever accepted a connection. */
    private volatile boolean wasConnected;

    public boolean isEjected() {
        return current.get() != null;
    }

    /** Returns whether the endpoint is ejected because connections fail. */
    public boolean isUnreachable() {
        Ejection now = current.get();
        return now != null && now.reason().unreachable();
    }

    /** Returns whether the endpoint has ever accepted a connection. */
    public boolean wasConnected() {
        return wasConnected;
    }

    /**
     * Returns whether the endpoint has stopped responding entirely. A single slow connection attempt is not enough
     * evidence.
     */
    boolean isDead(long nowNanos) {
        Ejection now = current.get();
        if (now == null) {
            return false;
        }
        return switch (now.reason()) {
            case UNREACHABLE -> refused || (nowNanos - now.sinceNanos() >= LOST_PACKET_NANOS && !isBusy(nowNanos));
            case HANDSHAKE, CLOSING -> true;
            case SILENT -> nowNanos - now.sinceNanos() >= BUSY_NANOS;
            case ERRORS -> false;
        };
    }

    /** Returns whether the endpoint is ejected for bad or missing responses, as opposed to connection failures. */
    boolean isEjectedForResponses() {
        Ejection now = current.get();
        return now != null && !now.reason().unreachable();
    }

    /**
     * If the endpoint is ejected because connecting was too slow, returns the time since the ejection. Otherwise
     * returns 0.
     */
    public long slowNanos(long nowNanos) {
        Ejection now = current.get();
        return now == null || refused || now.reason() != EjectionReason.UNREACHABLE ? 0 : nowNanos - now.sinceNanos();
    }

    /**
     * Records that the endpoint's host is still alive at the TCP level while a request waits for its response. This
     * suggests that the endpoint is busy and not dead.
     */
    public void markBusy(long nowNanos) {
        busyNanos = nowNanos;
    }

    /**
     * Returns whether the endpoint's host has recently shown signs of life at the TCP level while a request was
     * waiting. If so, a connect timeout suggests a full listen backlog rather than a dead endpoint.
     */
    public boolean isBusy(long nowNanos) {
        long seen = busyNanos;
        return seen != 0 && nowNanos - seen < LOST_PACKET_NANOS;
    }

    /** Returns the current ejection, or empty if the endpoint is not ejected. */
    public Optional<Ejection> ejection() {
        return Optional.ofNullable(current.get());
    }

    /**
     * Records the outcome of an attempt.
     *
     * @return whether this outcome caused the endpoint to be ejected
     */
    public boolean ended(Outcome outcome, long nowNanos) {
        refused = outcome == Outcome.REFUSED;
        Ejection before = current.get();
        if (refused && before != null && !before.reason().unreachable()) {
            // The endpoint is already ejected for bad or missing responses, but now it refuses connections as well.
            // Replace the reason with UNREACHABLE.
            return current.compareAndSet(before, begin(EjectionReason.UNREACHABLE, nowNanos));
        }
        return switch (outcome) {
            case REFUSED, CONNECT_TIMEOUT -> eject(EjectionReason.UNREACHABLE, nowNanos);
            case HANDSHAKE_FAILED -> eject(EjectionReason.HANDSHAKE, nowNanos);
            default -> false;
        };
    }

    /**
     * Ejects the endpoint.
     *
     * @return false if it was already ejected
     */
    public boolean eject(EjectionReason reason, long nowNanos) {
        return current.get() == null && current.compareAndSet(null, begin(reason, nowNanos));
    }

    private Ejection begin(EjectionReason reason, long nowNanos) {
        boolean relapse =
                earlierFailures > 0 && nowNanos - returnedNanos < BACKOFF_RESET_FACTOR * reason.maxBackoffNanos();
        int failures = relapse ? earlierFailures + 1 : 1;
        long backoff = Ejection.backoffNanos(reason, failures, random());
        return new Ejection(reason, Instant.now(), nowNanos, failures, nowNanos, backoff, false);
    }

    /**
     * Returns whether the endpoint only recently started refusing connections. It is then probably restarting, so
     * requests may wait for it.
     */
    public boolean mayBeRestarting(long nowNanos) {
        Ejection now = current.get();
        return now != null && refused && wasConnected && nowNanos - now.sinceNanos() < RESTART_NANOS;
    }

    /**
     * Returns whether the caller should now probe this ejected endpoint and report the result. Each time a probe is
     * due, only one caller gets true.
     *
     * @param urgent whether requests are waiting for the endpoint, which can make the probe due sooner
     */
    public boolean beginTrial(long nowNanos, boolean urgent) {
        Ejection before = current.get();
        return before != null
                && before.trialIsDue(nowNanos, urgent)
                && current.compareAndSet(before, before.begunTrial(nowNanos));
    }

    /** Records a failed probe, which increases the backoff. */
    public void trialFailed(long nowNanos) {
        Ejection before = current.get();
        if (before != null) {
            current.compareAndSet(before, before.failedAgain(nowNanos, random()));
        }
    }

    /**
     * Records a successful connection, which ends an ejection caused by connection failures.
     *
     * @return whether the endpoint was restored
     */
    public boolean connected(long nowNanos) {
        if (!wasConnected) {
            wasConnected = true;
        }
        Ejection before = current.get();
        return before != null && before.reason().unreachable() && restore(before, nowNanos);
    }

    /**
     * Records a response. This restores an endpoint that was ejected for being unresponsive or too busy to accept
     * connections.
     */
    public void answered(long nowNanos) {
        Ejection before = current.get();
        boolean refuted = before != null
                && switch (before.reason()) {
                    case SILENT, CLOSING -> true;
                    case UNREACHABLE -> !refused && isBusy(nowNanos);
                    case HANDSHAKE, ERRORS -> false;
                };
        if (before != null && refuted) {
            restore(before, nowNanos);
        }
    }

    /** Restores the endpoint after a successful probe. */
    public void trialPassed(long nowNanos) {
        Ejection before = current.get();
        if (before != null) {
            restore(before, nowNanos);
        }
    }

    private boolean restore(Ejection before, long nowNanos) {
        if (!current.compareAndSet(before, null)) {
            return false;
        }
        earlierFailures = before.failures();
        returnedNanos = nowNanos;
        return true;
    }

    private static double random() {
        return ThreadLocalRandom.current().nextDouble();
    }
}
