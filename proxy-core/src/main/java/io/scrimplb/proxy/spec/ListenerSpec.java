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

    /**
     * Returns the address to bind. If its port is 0, the operating system picks a free port, which then appears in the
     * status.
     */
    InetSocketAddress address();

    /**
     * Tells whether this listener is reserved for parent load balancers, which sit in front of this one and forward
     * traffic to it. Such a listener serves a single application version.
     *
     * @return the {@link EndpointSpec#version} that the listener serves, or empty if the listener is for ordinary
     *     clients
     */
    Optional<String> forParents();
}
