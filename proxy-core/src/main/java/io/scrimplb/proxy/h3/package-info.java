/**
 * Serves HTTP/3 (RFC 9114) to clients. Netty and its native library, quiche, implement QUIC (RFC 9000), framing and
 * QPACK. Request heads go through the HTTP/2 validation and the HTTP/1.1 parser. No class in this package is loaded
 * unless HTTP/3 is enabled.
 *
 * <pre>
 * Http3Port                  one per TLS listener
 *  └ QuicSocket              one per local address and event loop; drops or forwards datagrams, validates addresses
 *     └ H3ClientConnection   handles limits, deadlines, memory and GOAWAY
 *        └ H3ClientStream    one per request; the third kind of ClientStream
 * </pre>
 *
 * <p>A connection cannot move to another event loop or process. Its {@linkplain
 * io.scrimplb.proxy.h3.ConnectionIds connection IDs} identify its socket, to which other sockets forward its datagrams.
 * Clients reconnect when their address changes or the process is replaced.
 */
@NullMarked
package io.scrimplb.proxy.h3;

import org.jspecify.annotations.NullMarked;
