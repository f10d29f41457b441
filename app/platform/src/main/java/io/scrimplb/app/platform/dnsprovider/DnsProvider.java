package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import java.net.URI;
import java.nio.file.Path;

/**
 * An external service or program that manages DNS records. It is used to publish ACME challenges and load balancer
 * addresses.
 */
public sealed interface DnsProvider {

    /**
     * A name server that accepts signed dynamic updates.
     *
     * @param algorithm the TSIG algorithm, such as {@code hmac-sha256}
     * @param secret the Base64-encoded key; must not be logged
     */
    record Rfc2136(HostPort server, String keyName, String algorithm, String secret) implements DnsProvider {
        @Override
        public String toString() {
            return "Rfc2136[" + server + ", " + keyName + "]";
        }
    }

    /**
     * The HTTP API of Cloudflare, DigitalOcean or Hetzner.
     *
     * @param token the API token; must not be logged
     */
    record Api(Provider provider, URI url, String token) implements DnsProvider {
        @Override
        public String toString() {
            return provider + "[" + url.getHost() + "]";
        }
    }

    /** An external program supplied by the operator. */
    record Command(Path program) implements DnsProvider {}
}
