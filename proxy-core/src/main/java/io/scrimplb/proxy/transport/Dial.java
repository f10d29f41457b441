package io.scrimplb.proxy.transport;

import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A request to connect to an endpoint.
 *
 * @param timeout the connect timeout
 * @param header the PROXY header to send first, or null
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header) {}
