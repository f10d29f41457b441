/**
 * Endpoints behind a connection that their backend made.
 *
 * <p>A tunnel is HTTP/2 with reversed roles: the backend ({@link io.scrimplb.proxy.tunnel.TunnelAgent}) connects, and is the server. The
 * load balancer ({@link io.scrimplb.proxy.tunnel.TunnelHub}) accepts, and is the client. Each connection to an endpoint is one CONNECT
 * stream (RFC 9113, 8.5) that carries the same bytes as a socket would. So the rest of the proxy needs to know nothing about tunnels.
 *
 * <p>A load balancer cannot see what waits at the backend, or is on its way, when it reuses a stream for another request. So it marks the
 * first DATA frame of that request with a flag. If the backend has nothing left from the application at that point, it marks its next DATA
 * frame too. Bytes that arrive without that mark are older than the request. This needs no further frame and no round trip.
 *
 * <p>A UDP flow is one stream too, with a method of its own and a length before each datagram ({@code DatagramFrames}). The backend has
 * a socket for it ({@code AgentFlows}).
 *
 * <p>{@code TunnelConnection} and {@code TunnelStream} live on the thread of the tunnels. {@code StreamChannel} is the other half of a
 * stream, on the event loop of the request. The halves share nothing, and talk by tasks.
 *
 * <p>{@code TunnelReader}, {@code TunnelWriter} and {@code WireStream} speak the part of HTTP/2 that tunnels need. Netty's codec would cost
 * several objects and copies for each frame.
 *
 * <p>Who may open a tunnel, and its encryption, is up to the caller.
 */
@NullMarked
package io.scrimplb.proxy.tunnel;

import org.jspecify.annotations.NullMarked;
