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
     * Returns the tunnel mode to use when this process runs in the given role. For backends, see {@link #tunnel()}.
     *
     * <p>A load balancer can host applications too, and a tunnel lets other load balancers reach those that listen on
     * loopback. Its mode defaults to {@code auto} if the cluster has a secret, and is always {@code off} otherwise.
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
     * <p>If no mode is configured, the result is {@code auto} in the following cases and {@code off} otherwise:
     *
     * <ul>
     * <li>The backend uses a join token. It might then be on a network that load balancers cannot reach.
     * <li>The backend joins through localhost, with a cluster secret and no explicit bind or advertise address. Its
     * applications might then listen only on loopback, out of reach of load balancers on other machines.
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
