package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.UnaryOperator;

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

    /** Returns a copy in which the configuration file has the time that {@code times} gives it. Blocks. */
    public ScrimpConfig datedBy(FileTimes times) {
        Optional<Origin> file = loadBalancer.defaults().file();
        if (file.isEmpty()) {
            return this;
        }
        String path = file.get().id();
        long millis = times.timeOf(Path.of(path), file.get().timeMillis());
        UnaryOperator<Origin> dated = origin -> origin.withConfigFile(path, millis);
        return new ScrimpConfig(
                role, cluster, seedSource, admin, loadBalancer.withOrigins(dated), backend.withOrigins(dated));
    }

    /**
     * Returns the tunnel mode. A tunnel lets a backend receive requests over its own outgoing connection, and lets a load
     * balancer share its applications with the others. It needs a secret or a token.
     */
    public TunnelMode tunnel() {
        return cluster.secured() ? backend.configuredTunnel().orElse(TunnelMode.AUTO) : TunnelMode.OFF;
    }
}
