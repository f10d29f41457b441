package io.scrimplb.proxy.telemetry;

/** Result of a client's TLS handshake; the metric label {@code result}. */
public enum HandshakeResult {
    OK("ok"),
    /** A certificate authority validated a name (TLS-ALPN-01, RFC 8737). */
    CHALLENGE("challenge"),
    /** The client sent HTTP without TLS. */
    CLEAR_TEXT("clear-text"),
    /** The client sent data that is not TLS, or an invalid or oversized ClientHello. */
    MALFORMED("malformed"),
    /** The proxy has no certificate for the name. */
    NO_CERTIFICATE("no-certificate"),
    /** The client offers only application protocols that the proxy does not support (ALPN). */
    NO_PROTOCOL("no-protocol"),
    /**
     * The client and the proxy have no TLS version, cipher or key exchange group in common, or the client rejected the
     * proxy's certificate.
     */
    REFUSED("refused"),
    /** The client closed the connection during the handshake. */
    ABORTED("aborted"),
    TIMEOUT("timeout"),
    /** The connection was closed to stay within the memory budget. */
    CROWDED_OUT("crowded-out");

    private final String label;

    HandshakeResult(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }
}
