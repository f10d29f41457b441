package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * A UDP port whose datagrams are relayed to one upstream as they are. A TCP or HTTP listener may have the same port number.
 *
 * @param upstream name of the {@link UpstreamSpec}
 */
public record UdpListenerSpec(String name, InetSocketAddress address, String upstream, Optional<String> forParents)
        implements ListenerSpec {
    /** Creates a listener for ordinary clients, as opposed to parent load balancers. */
    public UdpListenerSpec(String name, InetSocketAddress address, String upstream) {
        this(name, address, upstream, Optional.empty());
    }
}
