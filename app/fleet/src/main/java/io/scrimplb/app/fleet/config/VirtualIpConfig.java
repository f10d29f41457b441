package io.scrimplb.app.fleet.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Addresses that one of several load balancers holds. Those with the same first address share them.
 *
 * @param addresses never empty; they move together
 * @param device the network interface; empty if only the hook moves the addresses
 * @param priority 1 to 255; the highest one takes addresses that nobody holds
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
