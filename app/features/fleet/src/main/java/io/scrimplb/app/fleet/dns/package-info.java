/**
 * Publishes the addresses of healthy load balancers in DNS. The entry point is {@link
 * io.scrimplb.app.fleet.dns.DnsService}.
 *
 * <p>Load balancers report their state in a {@link io.scrimplb.app.fleet.dns.DnsHeartbeat}, and {@link
 * io.scrimplb.app.fleet.dns.LiveBalancers} decides which addresses to publish. {@link
 * io.scrimplb.app.fleet.dns.DnsServer} manages the sockets, {@link io.scrimplb.app.fleet.dns.DnsQueryHandler}
 * implements the protocol, and {@link io.scrimplb.app.fleet.dns.Zone} holds the records. dnsjava handles the wire
 * format.
 */
@NullMarked
package io.scrimplb.app.fleet.dns;

import org.jspecify.annotations.NullMarked;
