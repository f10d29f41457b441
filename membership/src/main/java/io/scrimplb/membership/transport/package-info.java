/**
 * How members exchange bytes: JGroups' transport over Netty, on one port, with TLS 1.3 if the cluster has a secret.
 * Start at {@link io.scrimplb.membership.transport.MemberNetwork}.
 *
 * <p>A connection is a TCP stream. With a secret it begins with a mutual TLS handshake, whose ALPN protocol is {@value
 * io.scrimplb.membership.transport.ControlCodec#APPLICATION_PROTOCOL}, so that later protocols can share the port. Then
 * come frames: four bytes of length (big endian, of what follows), one byte of kind, and the content.
 *
 * <ul>
 *   <li>Control frames are JSON. The side that connected sends {@code hello}, the other one answers {@code welcome} or
 *       {@code refused} with a reason. {@code goodbye} announces that a connection is closed on purpose.
 *   <li>Message frames contain one JGroups message each, without addresses: the sender is the member that the
 *       connection proved, the receiver is the one at which it arrives.
 *   <li>Pings test a connection that stays quiet. Relay frames carry a connection between two other members whose own
 *       link is broken; see {@code LinkMonitor}.
 * </ul>
 *
 * <p>The classes form layers without cycles. {@code MemberConnection} is the state of one connection, and {@code Connections} is the table
 * of all connections. The Netty handlers, which {@code ConnectionFactory} assembles, update both. {@code Relays} runs these handlers over
 * relay frames, {@code Connector} runs them over TCP, and {@code LinkMonitor} chooses between the two paths.
 *
 * <p>Nothing that arrives is trusted. Connections that are not open yet are limited in number, time and bytes. Frames
 * are limited by their length and by every length inside them. The first malformed frame closes the connection.
 */
@NullMarked
package io.scrimplb.membership.transport;

import org.jspecify.annotations.NullMarked;
