package io.scrimplb.app.platform.admin;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;

/**
 * Limits the connections to the admin server. Connections are counted in four groups: uploads, downloads of metrics or
 * status, other local connections and other remote connections. Each group has its own limit, so a
 * flood in one group cannot crowd out the others. Not thread-safe.
 */
final class ConnectionLimits {
    /**
     * Maximum number of connections from other machines. Each may buffer 20 KiB of an incomplete request, which makes
     * 2.5 MiB in total.
     */
    static final int MAX_REMOTE = 128;
    /** One client may use a quarter of the remote connections. See {@link #source} for how clients are identified. */
    static final int MAX_REMOTE_PER_SOURCE = 32;
    /**
     * Maximum number of connections from this machine. At the limit, a new connection evicts the oldest.
     *
     * <p>The event loop accepts up to 16 connections at once. Keep the limit well above 16, or a flood could evict
     * connections before their requests are read.
     */
    static final int MAX_LOCAL = 64;
    /**
     * Maximum number of connections that are downloading metrics or status. Above the limit, the client that has been
     * stalled the longest is disconnected. Each download holds its response in memory, about 1 MiB for 1,000
     * applications.
     */
    static final int MAX_SENDING = 16;

    /**
     * Maximum number of connections that are uploading a request body. Each may buffer up to {@link
     * Resource#maxBodyBytes} bytes.
     */
    static final int MAX_RECEIVING = 16;

    /** IPv6 clients are grouped by /64 prefix, because providers give each customer at least a /64 network. */
    private static final int IPV6_NETWORK_BYTES = 8;

    private static final Object THIS_MACHINE = "this machine";

    private final ConnectionSlots<AdminConnection> local = new ConnectionSlots<>(MAX_LOCAL, MAX_LOCAL);
    private final ConnectionSlots<AdminConnection> remote = new ConnectionSlots<>(MAX_REMOTE, MAX_REMOTE_PER_SOURCE);
    private final ConnectionSlots<AdminConnection> receiving = new ConnectionSlots<>(MAX_RECEIVING, MAX_RECEIVING);
    private final ConnectionSlots<AdminConnection> sending = new ConnectionSlots<>(MAX_SENDING, MAX_SENDING);

    /**
     * Returns the key under which a client's connections are counted: an IPv4 address, an IPv6 network, or this
     * machine.
     */
    static Object source(SocketAddress client) {
        return network(host(client), IPV6_NETWORK_BYTES);
    }

    /** Returns the client's IP address, or the loopback address for a client of the Unix socket. */
    static InetAddress host(SocketAddress client) {
        return client instanceof InetSocketAddress tcp ? tcp.getAddress() : InetAddress.getLoopbackAddress();
    }

    /**
     * Returns a key that identifies a client for per-client limits. For IPv6, only the first {@code ipv6Bytes} bytes of
     * the address count.
     */
    static Object network(InetAddress client, int ipv6Bytes) {
        if (client.isLoopbackAddress()) {
            return THIS_MACHINE;
        }
        return client instanceof Inet6Address ? Arrays.toString(Arrays.copyOf(client.getAddress(), ipv6Bytes)) : client;
    }

    /** Returns the slots for connections that are idle, sending a request, or receiving a short response. */
    ConnectionSlots<AdminConnection> waiting(Object source) {
        return source.equals(THIS_MACHINE) ? local : remote;
    }

    /** Returns the slots for connections that are downloading metrics or status. */
    ConnectionSlots<AdminConnection> sending() {
        return sending;
    }

    /** Returns the slots for connections that are uploading a request body. */
    ConnectionSlots<AdminConnection> receiving() {
        return receiving;
    }
}
