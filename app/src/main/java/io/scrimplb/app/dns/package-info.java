/**
 * Gives clients the addresses of the load balancers that work. {@link io.scrimplb.app.dns.DnsService} is the entry.
 *
 * <p>Load balancers tell each other how they do in a {@link io.scrimplb.app.dns.DnsNote}, and
 * {@link io.scrimplb.app.dns.LiveBalancers} decides whom to hand out. {@link io.scrimplb.app.dns.DnsServer} has the sockets,
 * {@link io.scrimplb.app.dns.Responder} the protocol, and {@link io.scrimplb.app.dns.Zone} the records. dnsjava does the wire format.
 */
@NullMarked
package io.scrimplb.app.dns;

import org.jspecify.annotations.NullMarked;
