package io.scrimplb.app.fleet.config;

import io.scrimplb.app.platform.config.RoutingHints;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Settings for virtual IP addresses, which are held by one load balancer at a time and move to another if it fails.
 *
 * @param addresses the addresses, which always move together; never empty. The first address identifies the set, so all
 *     load balancers that share the set must list the same address first
 * @param device the network interface; empty if the addresses are moved only by the operator's {@code hook} program
 * @param priority from 1 to 255. When the addresses need a new holder, the load balancer with the highest priority
 *     takes them
 */
public record VirtualIpConfig(List<Address> addresses, Optional<String> device, Optional<Path> hook, int priority)
        implements RoutingHints {
    public VirtualIpConfig {
        addresses = List.copyOf(addresses);
    }

    @Override
    public List<InetAddress> virtualAddresses() {
        return addresses.stream().map(Address::ip).toList();
    }

    /** @param prefix length of the network's prefix in bits */
    public record Address(InetAddress ip, int prefix) {
        @Override
        public String toString() {
            return ip.getHostAddress() + "/" + prefix;
        }
    }
}
