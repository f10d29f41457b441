/**
 * The UDP proxy. A <em>flow</em> consists of all datagrams between one client address and one local address. Each flow
 * has its own socket or tunnel stream to the endpoint.
 *
 * <p>{@link io.scrimplb.proxy.udp.UdpPort} reads a port on one event loop. {@code FlowTable} decides which flows to
 * keep, and {@link io.scrimplb.proxy.udp.FlowBudget} limits the total across all ports. {@code Flow} handles the client
 * side, and {@code FlowRoute} the endpoint side.
 *
 * <p>Flows are exempt from per-client limits, because an attacker could spoof a victim's address. To withstand floods,
 * new flows never evict active, established flows.
 */
@NullMarked
package io.scrimplb.proxy.udp;

import org.jspecify.annotations.NullMarked;
