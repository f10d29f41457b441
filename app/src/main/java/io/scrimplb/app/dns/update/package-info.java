/**
 * Keeps the addresses of the load balancers at another name server. {@link io.scrimplb.app.dns.update.RecordKeeper} decides when to
 * write. To add a provider, implement {@link io.scrimplb.app.dns.update.RecordStore}, and add its keys to {@code DnsSchema}.
 */
@NullMarked
package io.scrimplb.app.dns.update;

import org.jspecify.annotations.NullMarked;
