package io.scrimplb.proxy.telemetry;

/** The reasons for dropping a UDP datagram. Metrics report them in the {@code reason} label. */
public enum DropReason {
    /**
     * The datagram is not valid QUIC, is too short or has an invalid token. Also used for a datagram from a parent load
     * balancer that does not state the client's address.
     */
    MALFORMED("malformed"),
    /** The datagram does not belong to an open QUIC connection. */
    NO_CONNECTION("no-connection"),
    /**
     * The datagram was refused for security reasons, such as a blocked client, a forwarding loop or an unvalidated QUIC
     * address.
     */
    REFUSED("refused"),
    /** The datagram would start a new UDP flow or QUIC connection, but a limit has been reached. */
    LIMIT("limit"),
    /** The outgoing socket or tunnel is full. */
    CONGESTED("congested");

    private final String label;

    DropReason(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }
}
