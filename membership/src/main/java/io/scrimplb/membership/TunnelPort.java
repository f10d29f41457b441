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
     * @param taker called with the authenticated {@link #holder} and the channel; must not block. The channel uses the
     *     NIO transport, is not registered with an event loop, is not reading, and has only a TLS handler.
     *     Authentication does not imply that the member is in the cluster or that its token is still valid
     */
    void accept(BiConsumer<String, Channel> taker);

    /**
     * Returns the id that identifies {@code member} on its tunnel connections. This is the member id with the role bit
     * (the first bit) cleared, because a tunnel's handshake proves only the member's key.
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

    /** Adds TLS to a backend's channel before it connects. No data passes unless the peer has the cluster secret. */
    void secure(Channel channel);
}
