/**
 * Reverse tunnels, through which a load balancer reaches endpoints over a connection that their backend has opened.
 *
 * <p>A tunnel is an HTTP/2 connection with reversed roles. The backend ({@link io.scrimplb.proxy.tunnel.TunnelSpoke})
 * opens the connection but acts as the server. The load balancer ({@link io.scrimplb.proxy.tunnel.TunnelHub}) accepts
 * the connection but acts as the client. Each connection to an endpoint is one CONNECT stream (RFC 9113, 8.5) that
 * carries the same bytes as a socket would, so the rest of the proxy does not need to know about tunnels.
 *
 * <p>When a load balancer reuses a stream for another request, it cannot see whether old data is still buffered at the
 * backend or in transit. It therefore sets a flag on the first DATA frame of the new request. If the backend has no
 * leftover data from the application at that point, it sets the flag on its next DATA frame too. Bytes that arrive
 * without the flag predate the request. This check needs no extra frame and no round trip.
 *
 * <p>Each UDP flow also uses one stream, with a custom method and a length prefix before each datagram ({@code
 * DatagramFrames}). The backend opens a socket for each flow ({@code SpokeFlows}).
 *
 * <p>{@code TunnelConnection} and {@code TunnelStream} are confined to the <em>tunnel thread</em>, which is the event loop
 * of their connection. A backend has one such loop, and a load balancer spreads the connections over the loops of its
 * proxy. {@code StreamChannel} is the other half of a stream, and runs on the request's event loop. That is usually the
 * same loop, but the two halves share no state and communicate by submitting tasks.
 *
 * <p>{@code TunnelReader}, {@code TunnelWriter} and {@code WireStream} implement the subset of HTTP/2 that tunnels
 * need. Netty's codec would cost several allocations and copies per frame.
 *
 * <p>The caller is responsible for authorizing and encrypting tunnels.
 */
@NullMarked
package io.scrimplb.proxy.tunnel;

import org.jspecify.annotations.NullMarked;
