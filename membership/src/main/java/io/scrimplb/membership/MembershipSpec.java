package io.scrimplb.membership;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a member.
 *
 * @param clusterName only members with the same name form a cluster
 * @param memberName for people
 * @param bindAddress where to listen. Must be loopback or private if the cluster has no secret
 * @param bindPort cluster port; 0 if the system may choose
 * @param portRange how many further ports to try if {@code bindPort} is taken; 0 for none
 * @param advertiseAddress address for other members to connect to; null for the bind address
 * @param advertisePort port for other members to connect to; 0 for the bound port
 * @param applicationHeapBytes heap of a load balancer for applications; their announcements may take a part of it
 */
public record MembershipSpec(
        String clusterName,
        Role role,
        String memberName,
        InetAddress bindAddress,
        int bindPort,
        int portRange,
        @Nullable InetAddress advertiseAddress,
        int advertisePort,
        long applicationHeapBytes) {}
