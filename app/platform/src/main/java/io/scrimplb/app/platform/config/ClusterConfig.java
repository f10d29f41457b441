package io.scrimplb.app.platform.config;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import java.net.InetAddress;
import java.util.Optional;

/**
 * The settings for cluster membership.
 *
 * @param bindAddress the address to bind the cluster port to. Without a secret or token, anyone who can reach that port
 *     can join. In that case, an empty or wildcard address is therefore replaced with the machine's first private
 *     address, or with loopback if it has none
 * @param configuredPort the cluster port, 0 to 65535, where 0 selects a free port; empty for the role's default
 * @param name the cluster name; members with a different cluster name are ignored
 * @param secret the shared secret that authenticates members and encrypts their messages
 * @param previousSecret the old secret, which is also accepted during a rotation; set only together with {@code secret}
 * @param joinToken the token with which a backend joins without the secret
 * @param invitation the invitation that a machine redeems for a credential on its first start
 * @param advertiseAddress the address at which other members reach this member and its applications, for use behind NAT
 *     or in a container
 * @param advertisePort the port at which other members reach this member, or 0 for the bound port
 * @param open whether the operator has asked for a cluster without a secret
 */
public record ClusterConfig(
        Optional<InetAddress> bindAddress,
        Optional<Integer> configuredPort,
        String name,
        Optional<ClusterSecret> secret,
        Optional<ClusterSecret> previousSecret,
        Optional<JoinToken> joinToken,
        Optional<Invitation> invitation,
        Optional<InetAddress> advertiseAddress,
        int advertisePort,
        boolean open) {
    /** The default cluster port of a load balancer. Also used when a seed address has no port. */
    public static final int LOAD_BALANCER_PORT = 9999;
    /** The default cluster port of a backend. Each role has its own default, so that both can run on one machine. */
    public static final int BACKEND_PORT = 10_000;

    /** The warning about a cluster without a secret, shown in the log, status and console. */
    public static final String OPEN_WARNING =
            "this cluster is open: anyone who can reach its cluster port can join and take over any"
                    + " domain; set the same cluster-secret on all members ('scrimp config secret' prints one)";

    private static String set(Optional<?> value) {
        return value.isPresent() ? "set" : "none";
    }

    /** Returns the cluster port for the role, from 0 to 65535, where 0 selects a free port. */
    public int portFor(Role role) {
        return configuredPort.orElse(role == Role.BACKEND ? BACKEND_PORT : LOAD_BALANCER_PORT);
    }

    /** Returns whether members must authenticate to join the cluster. */
    public boolean secured() {
        return secret.isPresent() || joinToken.isPresent();
    }

    /** Returns a copy that uses the machine's saved credential instead of the configured credentials. */
    public ClusterConfig with(String clusterName, Optional<ClusterSecret> savedSecret, Optional<JoinToken> savedToken) {
        return new ClusterConfig(
                bindAddress,
                configuredPort,
                clusterName,
                savedSecret,
                Optional.empty(),
                savedToken,
                Optional.empty(),
                advertiseAddress,
                advertisePort,
                open);
    }

    /** Leaves out the secrets, because records may be logged. */
    @Override
    public String toString() {
        return "ClusterConfig[bindAddress=" + bindAddress + ", port=" + configuredPort + ", name=" + name + ", secret="
                + set(secret) + ", previousSecret=" + set(previousSecret) + ", joinToken=" + set(joinToken)
                + ", advertiseAddress=" + advertiseAddress + ", advertisePort=" + advertisePort + "]";
    }
}
