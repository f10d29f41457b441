package io.scrimplb.membership;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * Supports tunnel connections from a backend to a load balancer's cluster port. Tunnels are authenticated like cluster
 * connections and are distinguished from them by ALPN. Thread-safe.
 */
public interface TunnelPort {
    /**
     * Starts accepting tunnels on a load balancer.
     *
     * <p>Each tunnel is passed to {@code taker} as a channel of this member's {@link ClusterSockets} that has
     * only a TLS handler, is not reading, and is not registered with an event loop.
     *
     * <p>The handshake proves only who the peer is. It does not prove that the peer is
     * currently a cluster member, or that its token is still valid.
     *
     * @param taker called with the peer's id (see {@link #holder}) and the channel; must not block
     */
    void accept(BiConsumer<String, Channel> taker);

    /**
     * Returns the ID by which tunnel connections identify a member. In a normal member ID, one bit marks load
     * balancers. That bit is cleared here, because the tunnel handshake cannot verify it.
     */
    static String holder(Member member) {
        if (member.role() == Role.BACKEND) {
            return member.id();
        }
        UUID id = UUID.fromString(member.id());
        return new UUID(id.getMostSignificantBits() & Long.MAX_VALUE, id.getLeastSignificantBits()).toString();
    }

    /**
     * Returns the address to which this backend should open a tunnel. Use it instead of the address that the load
     * balancer advertises to the cluster, since the two may differ.
     */
    InetSocketAddress addressOf(Member loadBalancer);

    /**
     * Adds TLS to a backend's unconnected channel. The load balancer must prove that it knows the cluster secret before
     * any data is exchanged. The handshake has no time limit, so the caller must set one.
     */
    void secure(Channel channel);
}
