package io.scrimplb.app.core.admin;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;

/**
 * Limits the connections to the admin address. Clients on this machine, other clients, connections that send
 * a body, and connections that receive metrics or status have slots of their own, so that none of these groups can push out another. Not thread-safe.
 */
final class ConnectionLimits {
    /**
     * Connections from other machines. An unfinished request takes up to 20 KiB, so together they take 2.5 MiB. With
     * all slots in use, and all clients waiting for a {@link SharedPage}, there are about 720 connections and as many
     * file descriptors.
     */
    static final int MAX_REMOTE = 128;
    /** A quarter of them for each source, see {@link #source}. */
    static final int MAX_REMOTE_PER_SOURCE = 32;
    /**
     * Connections from this machine. The event loop accepts 16 connections at a time and then reads requests. So a
     * request that is sent at once is read long before 64 further connections have been accepted.
     */
    static final int MAX_LOCAL = 64;
    /**
     * Connections that receive metrics or status. Each answer is in memory until the client has received it; with 1,000
     * applications all of them take about 16 MiB. If there are more, the client that has received nothing for the
     * longest time is disconnected.
     */
    static final int MAX_SENDING = 16;

    /**
     * Connections that send the body of a request. Together they take up to {@value #MAX_RECEIVING} times {@link
     * AdminConnection#MAX_BODY_BYTES}.
     */
    static final int MAX_RECEIVING = 16;

    /**
     * Connections with a response that goes on, such as events. Each may have {@value AdminConnection#MAX_UNSENT_BYTES} bytes that the
     * client has not read.
     */
    static final int MAX_STREAMING = 32;

    /** So one client cannot push out all others. */
    static final int MAX_STREAMING_PER_SOURCE = 16;

    /** Providers give each customer at least a /64 network. */
    private static final int IPV6_NETWORK_BYTES = 8;

    private static final Object THIS_MACHINE = "this machine";

    private final ConnectionSlots<AdminConnection> local = new ConnectionSlots<>(MAX_LOCAL, MAX_LOCAL);
    private final ConnectionSlots<AdminConnection> remote = new ConnectionSlots<>(MAX_REMOTE, MAX_REMOTE_PER_SOURCE);
    private final ConnectionSlots<AdminConnection> receiving = new ConnectionSlots<>(MAX_RECEIVING, MAX_RECEIVING);
    private final ConnectionSlots<AdminConnection> sending = new ConnectionSlots<>(MAX_SENDING, MAX_SENDING);

    private final ConnectionSlots<AdminConnection> streaming =
            new ConnectionSlots<>(MAX_STREAMING, MAX_STREAMING_PER_SOURCE);

    /** The source that a connection counts for: an IPv4 address, an IPv6 network, or this machine. */
    static Object source(SocketAddress client) {
        return network(host(client), IPV6_NETWORK_BYTES);
    }

    /** The IP address of a client; loopback for one at the Unix socket. */
    static InetAddress host(SocketAddress client) {
        return client instanceof InetSocketAddress tcp ? tcp.getAddress() : InetAddress.getLoopbackAddress();
    }

    /** The same with IPv6 networks of another size. */
    static Object network(InetAddress client, int ipv6Bytes) {
        if (client.isLoopbackAddress()) {
            return THIS_MACHINE;
        }
        return client instanceof Inet6Address ? Arrays.toString(Arrays.copyOf(client.getAddress(), ipv6Bytes)) : client;
    }

    /** The slots for connections that send a request, get a short answer, or are idle. */
    ConnectionSlots<AdminConnection> waiting(Object source) {
        return source.equals(THIS_MACHINE) ? local : remote;
    }

    /** The slots for connections that receive metrics or status. */
    ConnectionSlots<AdminConnection> sending() {
        return sending;
    }

    /** The slots for connections that send the body of a request. */
    ConnectionSlots<AdminConnection> receiving() {
        return receiving;
    }

    /** The slots for connections with a response that goes on. */
    ConnectionSlots<AdminConnection> streaming() {
        return streaming;
    }
}
