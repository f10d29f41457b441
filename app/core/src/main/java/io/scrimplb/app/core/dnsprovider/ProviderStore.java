package io.scrimplb.app.core.dnsprovider;

import io.scrimplb.app.core.config.DnsProvider;

/** A name server that takes both the addresses of the load balancers and the records of ACME challenges. */
public interface ProviderStore extends RecordStore, TxtStore {
    /** @param target not a command */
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
