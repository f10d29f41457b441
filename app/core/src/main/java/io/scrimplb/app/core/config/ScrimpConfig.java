package io.scrimplb.app.core.config;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.util.Optional;

/**
 * The whole configuration, with defaults applied. A load balancer and a backend can share a file.
 *
 * @param role the role that the file is for ({@code lb: true|false}); empty if it does not say
 */
public record ScrimpConfig(
        Optional<Role> role,
        ClusterConfig cluster,
        SeedSourceConfig seedSource,
        AdminConfig admin,
        LoadBalancerConfig loadBalancer,
        BackendConfig backend) {
    /** The same for another way into the cluster. */
    public ScrimpConfig with(ClusterConfig otherCluster, SeedSourceConfig otherSeeds) {
        return new ScrimpConfig(role, otherCluster, otherSeeds, admin, loadBalancer, backend);
    }

    /** The same as {@link #tunnel()} for any role. The applications of a load balancer may listen on loopback. */
    public TunnelMode tunnel(Role of) {
        if (of == Role.BACKEND) {
            return tunnel();
        }
        return cluster.secured() ? backend.configuredTunnel().orElse(TunnelMode.AUTO) : TunnelMode.OFF;
    }

    /**
     * Whether load balancers reach a backend through connections that it makes. The default is {@code auto} for a backend that may stand
     * anywhere, and for one that has no settings for the network, so that its applications may listen on loopback.
     */
    public TunnelMode tunnel() {
        boolean besideLoadBalancer = cluster.secured()
                && cluster.bindAddress().isEmpty()
                && cluster.advertiseAddress().isEmpty()
                && seedSource.namesOnlyThisMachine();
        return backend.configuredTunnel()
                .orElse(cluster.invited() || besideLoadBalancer ? TunnelMode.AUTO : TunnelMode.OFF);
    }
}
