/**
 * UDP ports. The datagrams between one client address and one local address are a flow, which has a socket or a tunnel's stream of its own
 * to its endpoint.
 *
 * <p>{@link io.scrimplb.proxy.udp.UdpPort} reads a port on one event loop. {@code FlowTable} decides which flows have room, within the
 * {@link io.scrimplb.proxy.udp.FlowBudget} of all ports. {@code Flow} is the client's side of a flow, and {@code FlowRoute} the endpoint's.
 *
 * <p>Anybody can forge the sender of a datagram. So a flow never counts against its client's address, and never ends a flow that is in use.
 */
@NullMarked
package io.scrimplb.proxy.udp;

import org.jspecify.annotations.NullMarked;
