package io.scrimplb.app.core.config;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.util.Optional;

/**
 * The complete configuration, with defaults applied. It covers both roles, so a load balancer and a backend can use the
 * same file.
 *
 * @param role the role selected by the {@code lb} setting, or empty if that setting is absent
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
     * Returns the tunnel mode for a role. For backends, see {@link #tunnel()}.
     *
     * <p>For load balancers, the default is {@code auto}, which lets peers reach local applications that listen on
     * loopback. Tunnels between load balancers require a cluster secret.
     */
    public TunnelMode tunnel(Role of) {
        if (of == Role.BACKEND) {
            return tunnel();
        }
        return cluster.secured() ? backend.configuredTunnel().orElse(TunnelMode.AUTO) : TunnelMode.OFF;
    }

    /**
     * Returns this backend's tunnel mode. With a tunnel, the backend connects to the load balancer and receives
     * requests over that connection.
     *
     * <p>Tunnels are off by default. The default changes to {@code auto} in two cases:
     *
     * <ul>
     * <li>The backend uses a join token, so it might be on a network that load balancers cannot reach.
     * <li>The backend joins through localhost, so its applications might be bound to loopback. This case requires a
     * cluster secret, and no explicit bind or advertise address.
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
