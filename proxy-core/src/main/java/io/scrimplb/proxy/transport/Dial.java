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
 * @param local the local Unix socket or directory of static files that the endpoint stands for, or null. It is passed
 *     explicitly for security: if it were looked up by address, another application could gain access to it by
 *     announcing the same address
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
