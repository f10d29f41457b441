package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/**
 * A listener that relays raw TCP connections to one upstream.
 *
 * @param upstream the name of the {@link UpstreamSpec}
 */
public record TcpListenerSpec(
        String name, List<InetSocketAddress> addresses, String upstream, Optional<String> forParents)
        implements ListenerSpec {

    public TcpListenerSpec {
        addresses = List.copyOf(addresses);
    }

    /** Creates a listener with one address. */
    public TcpListenerSpec(String name, InetSocketAddress address, String upstream, Optional<String> forParents) {
        this(name, List.of(address), upstream, forParents);
    }

    /** Creates a listener for ordinary clients, as opposed to parent load balancers. */
    public TcpListenerSpec(String name, InetSocketAddress address, String upstream) {
        this(name, address, upstream, Optional.empty());
    }
}
