package io.scrimplb.proxy.spec;

/**
 * Specifies how to connect to the endpoints of an upstream.
 *
 * @param tls used only with {@link EndpointProtocol#HTTPS}
 * @param proxyProtocol whether each connection starts with a PROXY protocol header, which tells the endpoint the
 *     client's address. Such a connection is never reused for another client
 */
public record ConnectionSpec(EndpointProtocol protocol, EndpointTlsSpec tls, ProxyProtocol proxyProtocol) {
    /** HTTP/1.1 in clear text. */
    public static final ConnectionSpec HTTP = of(EndpointProtocol.HTTP);

    /** Returns a spec for the given protocol, with default TLS settings and no PROXY protocol header. */
    public static ConnectionSpec of(EndpointProtocol protocol) {
        return new ConnectionSpec(protocol, EndpointTlsSpec.DEFAULT, ProxyProtocol.NONE);
    }
}
