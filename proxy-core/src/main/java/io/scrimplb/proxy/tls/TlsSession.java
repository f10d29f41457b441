package io.scrimplb.proxy.tls;

import org.jspecify.annotations.Nullable;

/**
 * The TLS parameters negotiated with a client.
 *
 * @param version the TLS version, such as {@code TLSv1.3}
 * @param protocol the ALPN protocol; empty if the client offered none, which means HTTP/1.1
 * @param clientCertificate null if no certificate was requested
 */
public record TlsSession(
        String version, String protocol, @Nullable ClientCertificate clientCertificate) {}
