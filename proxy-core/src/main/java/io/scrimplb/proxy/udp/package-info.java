/**
 * The UDP proxy. All datagrams between one client address and one local address belong to the same <em>flow</em>. Each
 * flow reaches its endpoint through a dedicated socket or tunnel stream.
 *
 * <p>{@link io.scrimplb.proxy.udp.UdpPort} reads a port on one event loop. {@code FlowTable} decides which flows to
 * keep. {@link io.scrimplb.proxy.udp.FlowBudget} limits the flows of all ports together. {@code Flow} handles the
 * client side, and {@code FlowRoute} the endpoint side.
 *
 * <p>UDP source addresses are easy to spoof. Flows therefore do not count towards per-client limits, or an attacker
 * could use up a victim's allowance. Nor can a new flow evict an active, established one, or a flood could push out
 * real clients.
 */
@NullMarked
package io.scrimplb.proxy.udp;

import org.jspecify.annotations.NullMarked;
