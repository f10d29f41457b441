/**
 * Keeps records at another name server. {@code RecordUpdater} decides when to write the addresses of the
 * load balancers. {@link io.scrimplb.app.core.dnsprovider.ChallengeDns} writes the records of ACME challenges. To add a provider, implement
 * {@link io.scrimplb.app.core.dnsprovider.ProviderStore}, and add it to {@code DnsProviderSchema}.
 */
@NullMarked
package io.scrimplb.app.core.dnsprovider;

import org.jspecify.annotations.NullMarked;
