package io.scrimplb.app.platform.dnsprovider;

/** A DNS provider that can store both the load balancers' address records and ACME challenge records. */
public interface ProviderStore extends RecordStore, TxtStore {
    /**
     * Creates the store for a provider.
     *
     * @param target any provider other than a command
     */
    static ProviderStore open(DnsProvider target) {
        if (target instanceof DnsProvider.Cloudflare account) {
            return new CloudflareStore(new JsonApi(account.url(), account.token()));
        }
        if (target instanceof DnsProvider.DigitalOcean account) {
            return new DigitalOceanStore(new JsonApi(account.url(), account.token()));
        }
        if (target instanceof DnsProvider.Hetzner account) {
            return new HetznerStore(new JsonApi(account.url(), account.token()));
        }
        return new Rfc2136Store((DnsProvider.Rfc2136) target);
    }
}
