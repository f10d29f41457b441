package io.scrimplb.proxy.transport.address;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a client connection, taken from the PROXY header or else from the socket.
 *
 * @param client the client's address; null if the connection was reset too early
 * @param local the address that the client connected to; may also be null
 * @param anonymous true if {@code client} is really a proxy acting for an unidentified client. Never trust the request
 *     headers in this case, even from a trusted proxy
 */
public record ClientAddresses(
        @Nullable InetSocketAddress client, @Nullable InetSocketAddress local, boolean anonymous) {
    /**
     * IPv6 clients are identified by their /64 prefix, the smallest network that providers assign to a customer (RFC
     * 6177).
     */
    private static final int IPV6_NETWORK_BYTES = 8;

    /**
     * The last 16 bits of an IPv6 /64 prefix. Masking them out leaves the /48 prefix, so that a whole site counts as
     * one client (RFC 6177).
     */
    private static final long SUBNET_BITS = 0xffff;

    /** The client key of channels that have no client address. */
    private static final long NOBODY = -1;

    private static final AttributeKey<ProxyHeader> HEADER = AttributeKey.valueOf(ClientAddresses.class, "header");

    private static final AttributeKey<Supplier<Object>> OWNER = AttributeKey.valueOf(ClientAddresses.class, "owner");

    /**
     * Returns the addresses of a client channel. Must be called on its event loop, and the first call must occur while
     * the channel is open.
     */
    public static ClientAddresses of(Channel channel) {
        ProxyHeader header = channel.hasAttr(HEADER) ? channel.attr(HEADER).get() : null;
        if (header != null && header.client() != null) {
            return new ClientAddresses(header.client(), header.destination(), false);
        }
        return new ClientAddresses(
                channel.remoteAddress() instanceof InetSocketAddress remote ? remote : null,
                channel.localAddress() instanceof InetSocketAddress own ? own : null,
                header != null && header.relayed());
    }

    /** Returns a key for the client's IPv4 address or IPv6 /64 prefix. */
    public static long network(InetAddress address) {
        byte[] bytes = address.getAddress();
        int length = address instanceof Inet6Address ? IPV6_NETWORK_BYTES : bytes.length;
        long network = 0;
        for (int i = 0; i < length; i++) {
            network = network << Byte.SIZE | bytes[i] & 0xff;
        }
        return network;
    }

    /**
     * Returns the key for per-client memory and CPU limits: the client's IPv4 address or IPv6 /48 prefix. See {@link
     * #of} for the threading rules.
     */
    public static long clientKey(@Nullable Channel channel) {
        InetSocketAddress client = channel == null ? null : of(channel).client();
        if (client == null || client.isUnresolved()) {
            return NOBODY;
        }
        return clientKey(client.getAddress());
    }

    /** Returns the key for per-client memory and CPU limits: the IPv4 address or the IPv6 /48 prefix. */
    public static long clientKey(InetAddress client) {
        long network = network(client);
        return client instanceof Inet6Address ? network & ~SUBNET_BITS : network;
    }

    /**
     * Attributes a channel's memory to {@code owner} instead of to its client. When memory runs out, the owner that uses
     * the most loses connections first.
     */
    public static void setMemoryOwner(Channel channel, Supplier<Object> owner) {
        channel.attr(OWNER).set(owner);
    }

    /**
     * Returns the key under which a channel's memory use is counted. This is the object supplied to {@code
     * setMemoryOwner}, if any, and otherwise a key derived from the client's address.
     */
    public static Object memoryOwner(@Nullable Channel channel) {
        return channel != null && channel.hasAttr(OWNER)
                ? channel.attr(OWNER).get().get()
                : clientKey(channel);
    }

    /** The client's address for a log line. */
    public String clientText() {
        return client == null ? "a disconnected client" : text(client.getAddress());
    }

    /** Formats an address without its zone, and in the shortest form (RFC 5952). */
    public static String text(InetAddress address) {
        return NetUtil.toAddressString(address);
    }

    /** Stores the PROXY header of a channel. To be called on its event loop. */
    public static void store(Channel channel, ProxyHeader header) {
        channel.attr(HEADER).set(header);
    }
}
