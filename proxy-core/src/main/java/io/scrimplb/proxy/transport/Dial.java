package io.scrimplb.proxy.transport;

import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A connection to an endpoint that somebody wants.
 *
 * @param timeout until it has to stand
 * @param header PROXY header to send first; null for none
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header) {}
