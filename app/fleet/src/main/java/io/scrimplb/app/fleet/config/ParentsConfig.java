package io.scrimplb.app.fleet.config;

import io.scrimplb.app.core.config.ClusterConfig;
import io.scrimplb.app.core.config.SeedSourceConfig;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import java.util.List;
import java.util.Optional;

/**
 * The load balancers one level up in a tree.
 *
 * @param cluster how to join their cluster, as a backend would
 * @param seedSource where to find them
 * @param ports from which this load balancer takes one for each version of each application
 * @param sourceAddresses networks from which they connect, beside their addresses in their cluster
 * @param configuredTunnel empty for the default
 */
public record ParentsConfig(
        ClusterConfig cluster,
        SeedSourceConfig seedSource,
        PortRange ports,
        List<AddressRange> sourceAddresses,
        Optional<TunnelMode> configuredTunnel) {

    public ParentsConfig {
        sourceAddresses = List.copyOf(sourceAddresses);
    }

    /** Whether the parents reach this load balancer through connections that it makes. */
    public TunnelMode tunnel() {
        return configuredTunnel.orElse(cluster.invited() ? TunnelMode.AUTO : TunnelMode.OFF);
    }
}
