package io.scrimplb.proxy.spec;

/** Whether a connection to an endpoint begins with the client's address, in the format of HAProxy's PROXY protocol. */
public enum ProxyProtocol {
    NONE,
    /** Version 1 of the PROXY protocol, whose header is a line of text. */
    V1,
    /** Version 2 of the PROXY protocol, whose header is binary. */
    V2
}
