package io.scrimplb.proxy.spec;

/** The protocol between the proxy and the endpoints of an upstream. */
public enum EndpointProtocol {
    /** HTTP/1.1 in clear text. */
    HTTP,
    /** HTTP over TLS: version 2 if the endpoint agrees by ALPN, else 1.1. */
    HTTPS,
    /** HTTP/2 in clear text with prior knowledge (RFC 9113, 3.3). */
    H2C,
    /** Unmodified bytes, for TCP and UDP listeners and passthroughs. */
    RAW
}
