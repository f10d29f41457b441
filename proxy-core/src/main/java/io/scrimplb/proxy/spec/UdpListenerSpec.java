package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/**
 * A UDP listener that forwards datagrams unchanged to one upstream. A TCP or HTTP listener may use the same port
 * number.
 *
 * @param upstream name of the {@link UpstreamSpec}
 */
public record UdpListenerSpec(
        String name, List<InetSocketAddress> addresses, String upstream, Optional<String> forParents)
        implements ListenerSpec {
    public UdpListenerSpec {
        addresses = List.copyOf(addresses);
    }

    /** Creates a listener with one address. */
    public UdpListenerSpec(String name, InetSocketAddress address, String upstream, Optional<String> forParents) {
        this(name, List.of(address), upstream, forParents);
    }

    /** Creates a listener for ordinary clients, as opposed to parent load balancers. */
    public UdpListenerSpec(String name, InetSocketAddress address, String upstream) {
        this(name, address, upstream, Optional.empty());
    }
}
