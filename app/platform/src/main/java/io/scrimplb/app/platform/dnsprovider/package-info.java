/**
 * Writes DNS records at a DNS provider. The {@code fleet} module uses this package to publish the load balancers'
 * addresses. The {@code acme} module publishes challenge records through {@link ChallengeDns}.
 *
 * <p>To add a provider, implement {@link ProviderStore} and register the provider in {@code DnsProvider} and {@code
 * DnsProviderSchema}.
 */
@NullMarked
package io.scrimplb.app.platform.dnsprovider;

import org.jspecify.annotations.NullMarked;
