/**
 * The transport between cluster members: JGroups over Netty, on a single TCP port. The entry point is {@link
 * io.scrimplb.membership.transport.MemberNetwork}.
 *
 * <p>If the cluster has a secret, connections use mutual TLS 1.3 with the ALPN protocol {@value
 * io.scrimplb.membership.transport.ControlCodec#APPLICATION_PROTOCOL}. Data is sent in frames; see {@code Frames} for
 * the format.
 *
 * <ul>
 * <li>Control frames contain JSON. The connecting side sends "hello" and receives "welcome" or "refused". A "goodbye"
 * precedes a deliberate close.
 * <li>Message frames contain one JGroups message each. The connection implies the sender and the recipient.
 * </ul>
 *
 * <p>{@code MemberConnection} holds one connection's state, and {@code Connections} lists all connections. {@code
 * ConnectionFactory} builds the Netty pipelines. {@code Connector} opens and accepts connections.
 *
 * <p>All input is untrusted. Handshakes are limited in number, duration and size. Every length field is checked, and a
 * malformed frame closes the connection.
 */
@NullMarked
package io.scrimplb.membership.transport;

import org.jspecify.annotations.NullMarked;
