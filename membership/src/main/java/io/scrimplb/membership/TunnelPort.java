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
     * <p>Each tunnel is handed over as an NIO channel that has only a TLS handler. The channel is not reading and is
     * not registered with an event loop. The peer has been authenticated, but it might not be in the cluster, and its
     * token might no longer be valid.
     *
     * @param taker called with the peer's id (see {@link #holder}) and the channel; must not block
     */
    void accept(BiConsumer<String, Channel> taker);

    /**
     * Returns a member's ID for use on tunnel connections. The first bit of a member ID encodes the role. Tunnel
     * handshakes do not verify roles, so that bit is cleared.
     */
    static String holder(Member member) {
        if (member.role() == Role.BACKEND) {
            return member.id();
        }
        UUID id = UUID.fromString(member.id());
        return new UUID(id.getMostSignificantBits() & Long.MAX_VALUE, id.getLeastSignificantBits()).toString();
    }

    /**
     * Returns the address at which a backend should connect to a load balancer. It may differ from the advertised
     * address.
     */
    InetSocketAddress addressOf(Member loadBalancer);

    /**
     * Adds TLS to a backend's unconnected channel. The load balancer must prove that it knows the cluster secret before
     * any data is exchanged.
     */
    void secure(Channel channel);
}
