package io.scrimplb.proxy.transport;

import io.scrimplb.proxy.spec.LocalEndpoint;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A request to connect to an endpoint.
 *
 * @param timeout the connect timeout
 * @param header the PROXY header to send first, or null
 * @param local the directory or Unix socket to connect to, or null. It is never derived from the address, because any
 *     application could announce that address
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Dial(
        InetSocketAddress endpoint,
        Duration timeout,
        byte @Nullable [] header,
        @Nullable LocalEndpoint local) {
    public Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header) {
        this(endpoint, timeout, header, null);
    }
}
