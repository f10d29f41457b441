package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** A listening port and how to treat its connections. */
public sealed interface ListenerSpec permits HttpListenerSpec, TcpListenerSpec, UdpListenerSpec {
    /**
     * Returns the name, which identifies the listener across spec changes and is used as the {@code listener} metric
     * label.
     */
    String name();

    /**
     * Returns the addresses to bind: at least one, and all with the same port. If that port is 0, the operating system
     * picks a free port, which then appears in the status.
     */
    List<InetSocketAddress> addresses();

    default int port() {
        return addresses().get(0).getPort();
    }

    /**
     * A listener for parent load balancers serves a single application version. Returns that version, or empty if this
     * listener is for ordinary clients. See {@link EndpointSpec#version}.
     */
    Optional<String> forParents();
}
