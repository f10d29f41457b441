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
 * @param forStranger whether anybody may be the client, and the endpoint cannot learn who it is. The endpoint must then
 *     not see the connection come from loopback
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record Dial(
        InetSocketAddress endpoint,
        Duration timeout,
        byte @Nullable [] header,
        @Nullable LocalEndpoint local,
        long client,
        boolean forStranger) {

    public Dial(
            InetSocketAddress endpoint,
            Duration timeout,
            byte @Nullable [] header,
            @Nullable LocalEndpoint local,
            long client) {
        this(endpoint, timeout, header, local, client, false);
    }

    public Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header, @Nullable LocalEndpoint local) {
        this(endpoint, timeout, header, local, 0);
    }

    public Dial(InetSocketAddress endpoint, Duration timeout, byte @Nullable [] header) {
        this(endpoint, timeout, header, null);
    }

    public Dial withStranger(boolean stranger) {
        return new Dial(endpoint, timeout, header, local, client, stranger);
    }
}
