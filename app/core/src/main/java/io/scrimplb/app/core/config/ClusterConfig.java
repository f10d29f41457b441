package io.scrimplb.app.core.config;

import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Invitation;
import io.scrimplb.membership.trust.JoinToken;
import java.net.InetAddress;
import java.util.Optional;

/**
 * Membership in the cluster.
 *
 * @param bindAddress address that the cluster port binds to. Without a secret or a token, an empty value and a wildcard
 *     both mean the first private address of the machine, or loopback if there is none
 * @param configuredPort cluster port, 0 to 65535; 0 lets the system choose a free one; empty for the default of the
 *     role
 * @param name name of the cluster; members with another name are ignored
 * @param secret secret that members prove to know and that encrypts their messages
 * @param previousSecret the old secret, also accepted while the secret is changed; only set together with
 *     {@code secret}
 * @param joinToken token with which a backend joins without the secret
 * @param invitation with which a machine gets its credential at its first start
 * @param advertiseAddress address where other members reach this one and its applications, behind NAT or in a container
 * @param advertisePort cluster port where other members reach this one; 0 for the port that is bound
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
        int advertisePort) {
    /** Default for a load balancer, and for seeds without a port. */
    public static final int LOAD_BALANCER_PORT = 9999;
    /** Default for a backend. It differs so that both roles can run on one machine. */
    public static final int BACKEND_PORT = 10_000;

    /** For log, status and console. */
    public static final String OPEN_WARNING =
            "this cluster is open: anyone who can reach its cluster port can join and take over any"
                    + " domain; set the same cluster-secret on all members ('scrimp secret' prints one)";

    private static String set(Optional<?> value) {
        return value.isPresent() ? "set" : "none";
    }

    /** The cluster port for this role, 0 to 65535; 0 lets the system choose a free one. */
    public int portFor(Role role) {
        return configuredPort.orElse(role == Role.BACKEND ? BACKEND_PORT : LOAD_BALANCER_PORT);
    }

    /** Whether members must prove that they belong to the cluster. */
    public boolean secured() {
        return secret.isPresent() || joinToken.isPresent();
    }

    /** The same with a credential that the machine has saved, in place of those that are configured. */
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
                advertisePort);
    }

    /** Whether this member was let in as a backend, without the secret. */
    public boolean invited() {
        return joinToken().isPresent();
    }

    /** Leaves out the secrets, because records may be logged. */
    @Override
    public String toString() {
        return "ClusterConfig[bindAddress=" + bindAddress + ", port=" + configuredPort + ", name=" + name + ", secret="
                + set(secret) + ", previousSecret=" + set(previousSecret) + ", joinToken=" + set(joinToken)
                + ", advertiseAddress=" + advertiseAddress + ", advertisePort=" + advertisePort + "]";
    }
}
