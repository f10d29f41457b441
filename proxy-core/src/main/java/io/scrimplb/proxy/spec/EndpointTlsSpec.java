package io.scrimplb.proxy.spec;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * Specifies how endpoint certificates are verified.
 *
 * @param authorities the trusted CAs; empty to use the JDK's trust store
 * @param serverName the SNI name, which the certificate must contain; empty to verify the endpoint's IP address and
 *     send no SNI
 * @param insecure whether to accept any certificate, which lets an attacker on the network read and modify the traffic
 */
public record EndpointTlsSpec(List<X509Certificate> authorities, Optional<String> serverName, boolean insecure) {
    /** The default settings, which use the JDK's trust store. The certificate must match the endpoint's IP address. */
    public static final EndpointTlsSpec DEFAULT = new EndpointTlsSpec(List.of(), Optional.empty(), false);

    public EndpointTlsSpec {
        authorities = List.copyOf(authorities);
    }
}
