package io.scrimplb.proxy.telemetry;

/** Why a datagram at a UDP port was dropped; the metric label {@code reason}. */
public enum DropReason {
    /** It is no QUIC packet, is too short, or has an invalid token; or it comes from a parent, and does not name its client. */
    MALFORMED("malformed"),
    /** It belongs to no QUIC connection that is open. */
    NO_CONNECTION("no-connection"),
    /** Its sender is banned or not allowed, or is this proxy or its endpoint; or its QUIC recipient has not proved its address. */
    REFUSED("refused"),
    /** A limit leaves no room for a further flow or connection. */
    LIMIT("limit"),
    /** The next socket or tunnel takes no more at the moment. */
    CONGESTED("congested");

    private final String label;

    DropReason(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }
}
