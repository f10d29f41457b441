/**
 * HTTP/3 (RFC 9114) with clients. Netty and its native library quiche do QUIC (RFC 9000), the frames and QPACK. Heads pass the checks of
 * HTTP/2 and the parser of HTTP/1.1. Nothing here is loaded unless HTTP/3 is turned on.
 *
 * <pre>
 * Http3Port               one for each TLS listener
 *  └ QuicSocket           one for each local address and event loop: drops, passes on, validates addresses
 *     └ H3ClientConnection    limits, deadlines, memory, GOAWAY
 *        └ H3ClientStream     one request; the third kind of ClientStream
 * </pre>
 *
 * <p>A connection cannot move to another event loop or process. Its IDs name both, and whoever reads one of its datagrams passes it there:
 * see {@link io.scrimplb.proxy.h3.ConnectionIds} and {@link io.scrimplb.proxy.h3.HandoverRelay}.
 */
@NullMarked
package io.scrimplb.proxy.h3;

import org.jspecify.annotations.NullMarked;
