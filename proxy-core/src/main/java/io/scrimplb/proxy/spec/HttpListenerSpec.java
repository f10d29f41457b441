package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A listener for HTTP connections, which are routed by host and path.
 *
 * @param tls whether connections use TLS, with the certificates and passthroughs of {@link TlsSpec}
 * @param redirectPort the port of the HTTPS listener to which requests are redirected; empty for no redirect. A
 *     redirecting listener still answers ACME challenges, and serves routes that are {@linkplain RouteSpec#plain exempt
 *     from the redirect}
 * @param redirectsUnrouted whether requests that match no route of this listener are redirected too
 */
public record HttpListenerSpec(
        String name,
        List<InetSocketAddress> addresses,
        boolean tls,
        OptionalInt redirectPort,
        boolean redirectsUnrouted,
        Optional<String> forParents)
        implements ListenerSpec {

    public HttpListenerSpec {
        addresses = List.copyOf(addresses);
    }

    /** Creates a listener whose redirect, if it has one, applies to all requests without a plain route. */
    public HttpListenerSpec(
            String name,
            InetSocketAddress address,
            boolean tls,
            OptionalInt redirectPort,
            Optional<String> forParents) {
        this(name, List.of(address), tls, redirectPort, true, forParents);
    }

    /** Creates a listener for ordinary clients, as opposed to parent load balancers. */
    public HttpListenerSpec(String name, InetSocketAddress address, boolean tls, OptionalInt redirectPort) {
        this(name, address, tls, redirectPort, Optional.empty());
    }

    /** Creates a plain HTTP listener, without TLS or a redirect to HTTPS. */
    public HttpListenerSpec(String name, InetSocketAddress address) {
        this(name, address, false, OptionalInt.empty());
    }
}
