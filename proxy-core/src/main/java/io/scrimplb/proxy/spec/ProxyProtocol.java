package io.scrimplb.proxy.spec;

/**
 * The version of HAProxy's PROXY protocol to use, if any. The protocol passes the client's address to an endpoint at
 * the start of a connection.
 */
public enum ProxyProtocol {
    NONE,
    /** Version 1 of the PROXY protocol, whose header is a line of text. */
    V1,
    /** Version 2 of the PROXY protocol, whose header is binary. */
    V2
}
