package io.scrimplb.app.fleet.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Settings for virtual IP addresses, which are assigned to one load balancer at a time. Load balancers configured with
 * the same first address form a failover group.
 *
 * @param addresses the addresses, which always move together; never empty
 * @param device the network interface; empty if the addresses are moved only by the operator's {@code hook} program
 * @param priority from 1 to 255. If no load balancer has the addresses, the one with the highest priority takes them
 */
public record VirtualIpConfig(List<Address> addresses, Optional<String> device, Optional<Path> hook, int priority) {
    public VirtualIpConfig {
        addresses = List.copyOf(addresses);
    }

    /** @param prefix length of the network's prefix in bits */
    public record Address(InetAddress ip, int prefix) {
        @Override
        public String toString() {
            return ip.getHostAddress() + "/" + prefix;
        }
    }
}
