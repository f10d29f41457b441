package io.scrimplb.app.fleet.config;

import io.scrimplb.app.platform.config.ClusterConfig;
import io.scrimplb.app.platform.config.SeedSourceConfig;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.TunnelMode;
import java.util.List;
import java.util.Optional;

/**
 * Settings for connecting to the parents, which are the load balancers one level up in a tree.
 *
 * @param cluster how to join the parents' cluster as a backend
 * @param seedSource where to find the parents
 * @param ports the range from which one port is allocated for each version of each application
 * @param sourceAddresses the networks from which parents may connect, in addition to their cluster addresses
 * @param configuredTunnel the tunnel mode, or empty for the default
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

    /**
     * Returns the effective tunnel mode, which decides whether parents reach this load balancer directly or through a
     * tunnel.
     */
    public TunnelMode tunnel() {
        return configuredTunnel.orElse(cluster.secured() ? TunnelMode.AUTO : TunnelMode.OFF);
    }
}
