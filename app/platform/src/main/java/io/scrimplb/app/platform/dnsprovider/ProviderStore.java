package io.scrimplb.app.platform.dnsprovider;

import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;

/** A DNS provider that can store both the load balancers' address records and ACME challenge records. */
public interface ProviderStore extends RecordStore, TxtStore {
    /** How long a provider's API may take to answer. */
    Duration API_TIMEOUT = Duration.ofSeconds(30);

    /** Requests the zone's name servers, because an API refuses that for a zone that it does not have. */
    @Override
    default Hosting hosts(String zone) throws IOException {
        try {
            nameServers(zone);
            return Hosting.YES;
        } catch (JsonApi.StatusException e) {
            if (e.isUnknownName()) {
                return Hosting.NO;
            }
            throw e;
        }
    }

    /**
     * Creates the store for a provider.
     *
     * @param target any provider other than a command
     */
    static ProviderStore open(DnsProvider target) {
        return open(target, () -> BoundedHttpClient.remote(BoundedHttpClient.CONNECT_TIMEOUT, API_TIMEOUT));
    }

    /** @param http creates the client for a provider that has an HTTP API */
    static ProviderStore open(DnsProvider target, Supplier<BoundedHttpClient> http) {
        if (!(target instanceof DnsProvider.Api account)) {
            return new Rfc2136Store((DnsProvider.Rfc2136) target);
        }
        JsonApi api = new JsonApi(account.url(), account.token(), http.get());
        return switch (account.provider()) {
            case CLOUDFLARE -> new CloudflareStore(api);
            case DIGITALOCEAN -> new DigitalOceanStore(api);
            case HETZNER -> new HetznerStore(api, new ChallengeDns.Time() {});
            default -> throw new IllegalArgumentException(account.provider() + " has no HTTP API");
        };
    }
}
