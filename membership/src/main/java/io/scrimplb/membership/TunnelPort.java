package io.scrimplb.membership;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * Connections from a backend to the cluster port of a load balancer that carry something else than the cluster's messages. The two sides
 * prove who they are as members do; ALPN tells the two kinds apart. Thread-safe.
 */
public interface TunnelPort {
    /**
     * For a load balancer: accepts tunnels from now on.
     *
     * @param taker gets the {@link #holder} that a connection has proved, and the connection: of the JDK's transport (NIO), registered with
     *     no event loop, not reading, with TLS as its only handler. A proof does not mean that the member is in the cluster, or that its
     *     token is still valid. Must not block
     */
    void accept(BiConsumer<String, Channel> taker);

    /** The id that the tunnels of a member prove. It follows from the member's key alone, and lacks the first bit, which is its role. */
    static String holder(Member member) {
        if (member.role() == Role.BACKEND) {
            return member.id();
        }
        UUID id = UUID.fromString(member.id());
        return new UUID(id.getMostSignificantBits() & Long.MAX_VALUE, id.getLeastSignificantBits()).toString();
    }

    /** For a backend: where to connect to a load balancer. That is not always the address that it advertises. */
    InetSocketAddress addressOf(Member loadBalancer);

    /** For a backend: adds TLS to a channel that is about to connect. Nothing passes it unless the other side has the cluster secret. */
    void secure(Channel channel);
}
