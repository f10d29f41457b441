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
 * @param local the Unix socket or directory that serves the endpoint, or null. Looking this up by address is unsafe,
 *     because another application could announce the same address
 * @param client the key of the client that the connection is opened for, or 0 if it is
 *     shared or serves the proxy itself
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Dial(
        InetSocketAddress endpoint,
        Duration timeout,
        byte @Nullable [] header,
        @Nullable LocalEndpoint local,
        long client) {
    public Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header, @Nullable LocalEndpoint local) {
        this(endpoint, timeout, header, local, 0);
    }

    public Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header) {
        this(endpoint, timeout, header, null);
    }
}
