package io.scrimplb.app.config;

import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import java.util.List;

/**
 * The load balancers one level up in a tree.
 *
 * @param cluster how to join their cluster, as a backend would
 * @param seedSource where to find them
 * @param ports from which this load balancer takes one for each version of each application
 * @param sourceAddresses networks from which they connect, beside their addresses in their cluster
 */
public record ParentsConfig(
        ClusterConfig cluster, SeedSourceConfig seedSource, PortRange ports, List<AddressRange> sourceAddresses) {

    public ParentsConfig {
        sourceAddresses = List.copyOf(sourceAddresses);
    }
}
