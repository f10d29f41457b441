package io.scrimplb.app.routing;

import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.membership.AddressRange;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The hosts that lead to a different server on each machine: loopback, and the networks of a container engine. In the
 * shared configuration, such a host would publish whatever another load balancer runs at that address.
 */
public record LocalHosts(List<AddressRange> containerNetworks) {
    private static final Set<String> NAMES = Set.of("localhost", "host.docker.internal", "host.containers.internal");

    /** Reads the network interfaces of this machine. */
    public static LocalHosts read() {
        return new LocalHosts(ContainerBridges.networks());
    }

    /**
     * @param host a name or an address
     * @param addresses what it resolves to; may be empty
     */
    public boolean contains(String host, List<InetAddress> addresses) {
        return NAMES.contains(host.toLowerCase(Locale.ROOT))
                || addresses.stream().anyMatch(this::contains);
    }

    private boolean contains(InetAddress address) {
        return address.isLoopbackAddress()
                || address.isAnyLocalAddress()
                || containerNetworks.stream().anyMatch(network -> network.contains(address));
    }
}
