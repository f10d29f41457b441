/**
 * Proxies UDP ports. The datagrams between one client address and one local address form a flow. Each flow has its own
 * socket or tunnel stream to its endpoint.
 *
 * <p>{@link io.scrimplb.proxy.udp.UdpPort} reads a port on one event loop. {@code FlowTable} decides which flows to
 * keep, within the {@link io.scrimplb.proxy.udp.FlowBudget} shared by all ports. {@code Flow} is the client side of a
 * flow, and {@code FlowRoute} is the endpoint side.
 *
 * <p>The source address of a datagram is easy to spoof. Flows therefore never count against the limits of a client
 * address, and a new flow never evicts an established flow that is in use.
 */
@NullMarked
package io.scrimplb.proxy.udp;

import org.jspecify.annotations.NullMarked;
