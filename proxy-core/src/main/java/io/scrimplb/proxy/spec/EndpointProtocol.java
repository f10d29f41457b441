package io.scrimplb.proxy.spec;

/** The protocol between the proxy and the endpoints of an upstream. */
public enum EndpointProtocol {
    /** HTTP/1.1 in clear text. */
    HTTP,
    /** HTTP over TLS. The proxy uses HTTP/2 if the endpoint selects it through ALPN, and HTTP/1.1 otherwise. */
    HTTPS,
    /** HTTP/2 in clear text with prior knowledge (RFC 9113, 3.3). */
    H2C,
    /** The proxy relays bytes without parsing them. Used for TCP, UDP and TLS passthrough. */
    RAW
}
