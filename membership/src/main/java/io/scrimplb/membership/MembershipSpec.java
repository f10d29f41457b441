package io.scrimplb.membership;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a cluster member.
 *
 * @param clusterName the cluster name, which must be the same on all members
 * @param memberName the display name
 * @param bindAddress the address to listen on; must be loopback or private if the cluster has no secret
 * @param bindPort the cluster port, or 0 for an ephemeral port
 * @param portRange the number of additional ports to try if {@code bindPort} is in use
 * @param advertiseAddress the address that other members connect to, or null for the bind address
 * @param advertisePort the port that other members connect to, or 0 for the bound port
 */
public record MembershipSpec(
        String clusterName,
        Role role,
        String memberName,
        InetAddress bindAddress,
        int bindPort,
        int portRange,
        @Nullable InetAddress advertiseAddress,
        int advertisePort) {}
