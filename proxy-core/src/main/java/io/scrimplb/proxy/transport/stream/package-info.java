/** The frames and queues of multiplexed streams, for HTTP/2 and for tunnels. */
@NullMarked
package io.scrimplb.proxy.transport.stream;

import org.jspecify.annotations.NullMarked;
