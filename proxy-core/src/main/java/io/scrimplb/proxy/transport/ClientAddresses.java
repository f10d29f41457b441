package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a client's connection, from its PROXY header if there is one, else from its socket.
 *
 * @param client the client's address; null if the connection was reset before anybody asked
 * @param local the address and port that the client connected to; null like the client's
 * @param anonymous whether a proxy in front did not say who its client is. The address is then the proxy's, but request
 *     headers are not trusted, because that client may have written them
 */
public record ClientAddresses(
        @Nullable InetSocketAddress client, @Nullable InetSocketAddress local, boolean anonymous) {
    /** Providers give each customer at least such a network (RFC 6177). */
    private static final int IPV6_NETWORK_BYTES = 8;

    /** Bits of an IPv6 network of 64 bits that a site with a prefix of 48 bits can choose (RFC 6177). */
    private static final long SUBNET_BITS = 0xffff;

    /** Stands for the client of all channels that have none. */
    private static final long NOBODY = -1;

    private static final AttributeKey<ProxyHeader> HEADER = AttributeKey.valueOf(ClientAddresses.class, "header");

    private static final AttributeKey<Boolean> SHARED = AttributeKey.valueOf(ClientAddresses.class, "shared");

    /** The addresses of a client's channel. To be called on its event loop, and for the first time while it is open. */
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

    /** Whether the client is another host, and has an address that is routed in the Internet. */
    public boolean isFromTheInternet() {
        if (client == null || local == null || client.getAddress().equals(local.getAddress())) {
            return false;
        }
        InetAddress address = client.getAddress();
        byte[] bytes = address.getAddress();
        // 2000::/3 has all public IPv6 addresses. VPNs such as Tailscale use 100.64.0.0/10.
        return address instanceof Inet6Address
                ? (bytes[0] & 0xe0) == 0x20
                : !(address.isLoopbackAddress()
                        || address.isSiteLocalAddress()
                        || address.isLinkLocalAddress()
                        || (bytes[0] == 100 && (bytes[1] & 0xc0) == 64));
    }

    /** Identifies a client: an IPv4 address, or an IPv6 network of 64 bits. */
    public static long network(InetAddress address) {
        byte[] bytes = address.getAddress();
        int length = address instanceof Inet6Address ? IPV6_NETWORK_BYTES : bytes.length;
        long network = 0;
        for (int i = 0; i < length; i++) {
            network = network << Byte.SIZE | bytes[i] & 0xff;
        }
        return network;
    }

    /** Identifies who gets a fair share of memory and time: an IPv4 address, or an IPv6 network of 48 bits. Threads as for {@link #of}. */
    public static long clientKey(@Nullable Channel channel) {
        InetSocketAddress client = channel == null ? null : of(channel).client();
        if (client == null || client.isUnresolved()) {
            return NOBODY;
        }
        return clientKey(client.getAddress());
    }

    /** The same for an address. */
    public static long clientKey(InetAddress client) {
        long network = network(client);
        return client instanceof Inet6Address ? network & ~SUBNET_BITS : network;
    }

    /** The client's address for a log line. */
    String clientText() {
        return client == null ? "a disconnected client" : client.getHostString();
    }

    /** Notes that the peer of a channel brings many clients, as a trusted proxy does. The share of one client does not apply to it. */
    public static void markShared(Channel channel) {
        channel.attr(SHARED).set(true);
    }

    /** Whether the channel was {@linkplain #markShared marked}, and no PROXY header has named a single client since. */
    public static boolean isShared(Channel channel) {
        return channel.hasAttr(SHARED) && channel.attr(SHARED).get();
    }

    /**
     * Whether the channel is {@linkplain #isShared shared}, or comes from this host or a private network. That is how clients arrive through
     * Docker's userland proxy or a tunnel that nobody has configured as trusted.
     */
    public static boolean mayBeShared(Channel channel) {
        return isShared(channel) || of(channel).isNearby();
    }

    private boolean isNearby() {
        return client != null
                && local != null
                && (client.getAddress().isSiteLocalAddress()
                        || client.getAddress().equals(local.getAddress()));
    }

    /** Stores the PROXY header of a channel. To be called on its event loop. */
    public static void store(Channel channel, ProxyHeader header) {
        channel.attr(HEADER).set(header);
        if (header.client() != null && channel.hasAttr(SHARED)) {
            channel.attr(SHARED).set(false);
        }
    }
}
