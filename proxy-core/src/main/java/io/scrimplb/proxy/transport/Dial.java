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
 * @param local the local endpoint that the address identifies, or null. The address alone does not lead there, because any application can name it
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
