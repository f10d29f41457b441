package io.scrimplb.proxy.health;

/** The reason why an endpoint was ejected, which determines the backoff before it is probed. */
public enum EjectionReason {
    /** Connections to the endpoint are refused or time out. */
    UNREACHABLE("does not accept connections", 250, 30_000),
    /** The endpoint accepts connections, but the TLS handshake fails. */
    HANDSHAKE("cannot be reached over https", 250, 30_000),
    /** The endpoint accepts connections, but responds to neither client requests nor the proxy's probe. */
    SILENT("accepts connections but does not respond", 500, 30_000),
    /** The endpoint accepts connections but closes them without responding, even to the proxy's probe. */
    CLOSING("closes connections without responding", 500, 30_000),
    /** The endpoint returns far more server errors than the other endpoints. */
    ERRORS("returns server errors, unlike the other instances", 10_000, 300_000);

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final String description;
    private final long firstBackoffNanos;
    private final long maxBackoffNanos;

    EjectionReason(String description, long firstBackoffMillis, long maxBackoffMillis) {
        this.description = description;
        this.firstBackoffNanos = firstBackoffMillis * NANOS_PER_MILLI;
        this.maxBackoffNanos = maxBackoffMillis * NANOS_PER_MILLI;
    }

    /** Returns a phrase that completes a sentence starting with the endpoint's name. */
    public String description() {
        return description;
    }

    /**
     * Returns whether the endpoint was ejected for a failed connection. This is firm evidence of a fault, while the
     * other reasons can be false alarms.
     */
    public boolean unreachable() {
        return this == UNREACHABLE || this == HANDSHAKE;
    }

    /** Returns the delay before the first probe. The delay is short because the application may only be restarting. */
    long firstBackoffNanos() {
        return firstBackoffNanos;
    }

    /** Returns the maximum backoff, before jitter. */
    long maxBackoffNanos() {
        return maxBackoffNanos;
    }
}
