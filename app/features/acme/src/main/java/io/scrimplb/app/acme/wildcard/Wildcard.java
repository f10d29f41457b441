package io.scrimplb.app.acme.wildcard;

import io.scrimplb.app.acme.sealed.NamedSecrets;
import io.scrimplb.app.platform.dnsprovider.DnsProvider;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema;
import io.scrimplb.app.platform.dnsprovider.DnsProviderSchema.Provider;
import java.util.Optional;

/**
 * A wildcard and the account that can prove control of it. The entry is only ever replaced as a whole and has no URL, so no later change can send its token elsewhere.
 *
 * @param secret the provider's token, {@link #NO_TOKEN} for the built-in name server, or an empty string if the wildcard was removed
 */
record Wildcard(String name, Provider provider, String secret, long stampMillis)
        implements NamedSecrets.Entry<Wildcard> {
    static final String NO_TOKEN = "none";

    /** Returns access to the provider's public API, or empty if it has none or the wildcard was removed. */
    Optional<DnsProvider> account() {
        return isRemoved() ? Optional.empty() : DnsProviderSchema.withToken(provider, Optional.empty(), secret);
    }

    @Override
    public Wildcard withSecret(String other) {
        return new Wildcard(name, provider, other, stampMillis);
    }

    @Override
    public String toString() {
        return "Wildcard[" + name + "]";
    }
}
