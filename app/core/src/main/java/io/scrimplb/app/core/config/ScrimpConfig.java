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
    /** Returns a copy with different cluster and seed settings. */
    public ScrimpConfig with(ClusterConfig otherCluster, SeedSourceConfig otherSeeds) {
        return new ScrimpConfig(role, otherCluster, otherSeeds, admin, loadBalancer, backend);
    }

    /**
     * Returns the tunnel mode for the given role. For a backend, see {@link #tunnel()}.
     *
     * <p>A load balancer defaults to {@code auto}, so that other load balancers can reach applications on its loopback
     * address. Without a cluster secret, its tunnels are always off.
     */
    public TunnelMode tunnel(Role of) {
        if (of == Role.BACKEND) {
            return tunnel();
        }
        return cluster.secured() ? backend.configuredTunnel().orElse(TunnelMode.AUTO) : TunnelMode.OFF;
    }

    /**
     * Returns this backend's tunnel mode. A tunnel is a connection that the backend opens and through which a load
     * balancer sends it requests.
     *
     * <p>The default is {@code off}, but {@code auto} in two cases:
     *
     * <ul>
     * <li>The backend has a join token. It may be on a network that the load balancers cannot reach.
     * <li>The backend joins a secured cluster through localhost, and has no bind or advertise address. Its applications
     * may listen only on loopback.
     * </ul>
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
