package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.Optional;

/** A listening socket and how to treat its connections. */
public sealed interface ListenerSpec permits HttpListenerSpec, TcpListenerSpec, UdpListenerSpec {
    /** Identifies the listener across changes. Also the metric label {@code listener}. */
    String name();

    /** The address to bind. With port 0 the system chooses one, which the status shows. */
    InetSocketAddress address();

    /**
     * Empty for a listener that serves clients. Else only the parents in a tree of load balancers may connect, and their requests
     * go to the endpoints with this {@link EndpointSpec#version}.
     */
    Optional<String> forParents();
}
