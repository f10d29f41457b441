package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.Optional;

/** A listening socket and how to treat its connections. */
public sealed interface ListenerSpec permits HttpListenerSpec, TcpListenerSpec, UdpListenerSpec {
    /**
     * Returns the name, which identifies the listener across spec changes and is used as the {@code listener} metric
     * label.
     */
    String name();

    /** The address to bind. With port 0 the system chooses one, which the status shows. */
    InetSocketAddress address();

    /**
     * For a listener that only parent load balancers may use, returns the application version that it serves. Requests
     * go to the endpoints with that {@link EndpointSpec#version}. Returns empty for a client-facing listener.
     */
    Optional<String> forParents();
}
