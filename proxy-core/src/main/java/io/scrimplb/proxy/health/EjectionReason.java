package io.scrimplb.proxy.health;

/** Why an endpoint was put aside, and how long it rests before it is tried again. */
public enum EjectionReason {
    /** It refuses connections, or does not respond to them. */
    UNREACHABLE("does not accept connections", 250, 30_000),
    /** It accepts connections, but the TLS handshake fails. */
    HANDSHAKE("cannot be reached over https", 250, 30_000),
    /** It accepts connections, but lets requests wait, and a request of the proxy too. */
    SILENT("accepts connections but does not respond", 500, 30_000),
    /** It accepts connections, but closes them without an answer, those of the proxy too. */
    CLOSING("closes connections without responding", 500, 30_000),
    /** Many of its answers are server errors, and few of the others' are. */
    ERRORS("returns server errors, unlike the other endpoints", 10_000, 300_000);

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final String description;
    private final long firstRestNanos;
    private final long maxRestNanos;

    EjectionReason(String description, long firstRestMillis, long maxRestMillis) {
        this.description = description;
        this.firstRestNanos = firstRestMillis * NANOS_PER_MILLI;
        this.maxRestNanos = maxRestMillis * NANOS_PER_MILLI;
    }

    /** The reason as the end of a sentence that begins with the endpoint. */
    public String description() {
        return description;
    }

    /** Whether no connection can be made, which is a fact. The other reasons are judgements about answers, and may be wrong. */
    public boolean unreachable() {
        return this == UNREACHABLE || this == HANDSHAKE;
    }

    /** Rest before the first trial. An application that restarts quickly is back as quickly. */
    long firstRestNanos() {
        return firstRestNanos;
    }

    /** Longest rest, before jitter. */
    long maxRestNanos() {
        return maxRestNanos;
    }
}
