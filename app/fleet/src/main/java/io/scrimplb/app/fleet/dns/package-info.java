/**
 * Gives clients the addresses of the load balancers that work. {@link io.scrimplb.app.fleet.dns.DnsService} is the entry.
 *
 * <p>Load balancers report their state in a {@link io.scrimplb.app.fleet.dns.DnsHeartbeat}, and
 * {@link io.scrimplb.app.fleet.dns.LiveBalancers} decides whom to hand out. {@link io.scrimplb.app.fleet.dns.DnsServer} has the sockets,
 * {@link io.scrimplb.app.fleet.dns.DnsQueryHandler} the protocol, and {@link io.scrimplb.app.fleet.dns.Zone} the records. dnsjava does the wire format.
 */
@NullMarked
package io.scrimplb.app.fleet.dns;

import org.jspecify.annotations.NullMarked;
