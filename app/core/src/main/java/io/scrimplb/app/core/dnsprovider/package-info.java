/**
 * Writes records at the name server of a DNS provider. Two feature modules use it: {@code fleet} for the addresses of the load balancers,
 * and {@code acme} for the records of challenges, through {@link ChallengeDns}.
 *
 * <p>To add a provider, implement {@link ProviderStore}, and add it to {@code DnsProvider} and {@code DnsProviderSchema}.
 */
@NullMarked
package io.scrimplb.app.core.dnsprovider;

import org.jspecify.annotations.NullMarked;
