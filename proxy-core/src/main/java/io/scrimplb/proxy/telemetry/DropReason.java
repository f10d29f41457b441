package io.scrimplb.proxy.telemetry;

/** Why a datagram at a UDP port was dropped; the metric label {@code reason}. */
public enum DropReason {
    /**
     * The datagram is not valid QUIC, is too short or has an invalid token. Also used for a datagram from a parent load
     * balancer that does not state the client's address.
     */
    MALFORMED("malformed"),
    /** The datagram does not belong to an open QUIC connection. */
    NO_CONNECTION("no-connection"),
    /**
     * The proxy will not exchange datagrams with this address. An incoming datagram is refused if its sender is banned
     * or not allowed, or is this proxy or one of its endpoints. An outgoing QUIC datagram is refused if the recipient's
     * address has not been validated.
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
