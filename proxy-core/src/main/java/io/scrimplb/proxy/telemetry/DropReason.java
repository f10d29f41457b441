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
     * An incoming datagram was sent by a blocked client, or reached a client-facing port from an endpoint or from the
     * proxy itself. Also used for an outgoing QUIC datagram that may not be sent because its destination has not been
     * validated.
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
