/**
 * HTTP/1.x connections. On the client side, {@link io.scrimplb.proxy.h1.H1ClientConnection} reads requests and {@link
 * io.scrimplb.proxy.h1.H1ClientStream} writes responses. {@link io.scrimplb.proxy.h1.H1EndpointConnection} sends
 * requests to an endpoint and reads its responses.
 */
@NullMarked
package io.scrimplb.proxy.h1;

import org.jspecify.annotations.NullMarked;
