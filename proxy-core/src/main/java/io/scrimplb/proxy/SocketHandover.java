package io.scrimplb.proxy;

import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.BoundPort;
import io.scrimplb.proxy.transport.DatagramSockets;
import io.scrimplb.proxy.transport.DatagramState;
import io.scrimplb.proxy.transport.InheritedSockets;
import io.scrimplb.proxy.transport.ListenAddress;
import io.scrimplb.proxy.transport.ListeningSockets;
import io.scrimplb.proxy.transport.SocketApi;
import io.scrimplb.proxy.udp.UdpPort;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets one proxy replace another one without losing a connection: both listen with the same sockets for a while. The descriptors
 * travel outside this class. Thread-safe.
 *
 * <p>The proxy that leaves calls {@link #offer}, and {@link #shareOnly} when the other one accepts connections. Then it can be
 * drained. The proxy that comes calls {@link #inherit}, and, when it can serve clients, {@link #accept}. When the other one has
 * left, it calls {@link #shareOnly} without an address.
 *
 * <p>Only one of them may read a UDP port, because the datagrams of a client belong together. So the proxy that leaves calls {@link
 * #handOver} when the other one accepts connections, and that one then calls {@link #takeOver}. In between, datagrams wait in the kernel.
 */
public final class SocketHandover {
    private final Object lock;
    private final SocketApi api;
    private final Listeners listeners;
    private final TlsContextFactory tls;

    /** @param lock of the proxy */
    SocketHandover(Object lock, SocketApi api, Listeners listeners, TlsContextFactory tls) {
        this.lock = lock;
        this.api = api;
        this.listeners = listeners;
        this.tls = tls;
    }

    /** Whether the sockets can be passed on. Only epoll can. */
    public boolean isSupported() {
        return api == SocketApi.EPOLL;
    }

    /**
     * The file descriptors of all listeners, by address. From now on, closing a listener does not disturb another process that
     * has them.
     */
    public Map<ListenAddress, List<Integer>> offer() {
        synchronized (lock) {
            Map<ListenAddress, List<Integer>> descriptors = new LinkedHashMap<>();
            listeners.forEachOpen((address, sockets) -> {
                sockets.share(true);
                descriptors.put(address, sockets.descriptors());
            });
            return descriptors;
        }
    }

    /**
     * Leaves new TCP connections to the other proxy, after {@link #offer}. They wait in the kernel until that one accepts them.
     *
     * @param limit after which this proxy accepts connections again
     */
    public void leaveNewConnections(Duration limit) {
        synchronized (lock) {
            listeners.forEachOpen((address, port) -> {
                if (port instanceof ListeningSockets sockets) {
                    sockets.pause(limit);
                }
            });
        }
    }

    /** Sets at which addresses another process listens too. */
    public void shareOnly(Set<ListenAddress> addresses) {
        synchronized (lock) {
            listeners.forEachOpen((address, sockets) -> sockets.share(addresses.contains(address)));
        }
    }

    /** Addresses at which another process listens too. */
    public Set<ListenAddress> shared() {
        synchronized (lock) {
            Set<ListenAddress> shared = new HashSet<>();
            listeners.forEachOpen((address, sockets) -> {
                if (sockets.shared()) {
                    shared.add(address);
                }
            });
            return shared;
        }
    }

    /** Whether a UDP port leads to a tunnel that is not open yet. Its flows would pause, and are better left to the other proxy for now. */
    public boolean lacksTunnel() {
        synchronized (lock) {
            List<BoundPort> ports = new ArrayList<>();
            listeners.forEachOpen((address, sockets) -> ports.add(sockets));
            return ports.stream()
                    .anyMatch(port -> port instanceof DatagramSockets sockets
                            && sockets.service() instanceof UdpPort udp
                            && udp.lacksTunnel());
        }
    }

    /** The keys with which clients resume TLS sessions. */
    public List<byte[]> ticketKeys() {
        synchronized (lock) {
            return tls.ticketKeys();
        }
    }

    /**
     * Uses the sockets and ticket keys of another proxy, which alone serves the clients until {@link #accept}. To be called before
     * the first spec.
     *
     * @param sockets file descriptors by address. Listeners with the same address take them instead of binding. Empty if there is no
     *     other proxy
     */
    public void inherit(Map<ListenAddress, List<Integer>> sockets, List<byte[]> ticketKeys) {
        synchronized (lock) {
            if (!sockets.isEmpty()) {
                listeners.inherit(new InheritedSockets(sockets));
            }
            if (!ticketKeys.isEmpty()) {
                tls.inheritTicketKeys(ticketKeys);
            }
        }
    }

    /** Serves clients from now on, and closes the inherited sockets that no listener needs. */
    public void accept() {
        synchronized (lock) {
            listeners.acceptInherited();
            listeners.closeInherited();
        }
    }

    /**
     * Stops reading UDP ports.
     *
     * @param served addresses at which the other proxy listens too
     * @return what it needs to go on at each of them. The descriptors still belong to this process
     */
    public Map<InetSocketAddress, DatagramState> handOver(Set<ListenAddress> served) {
        synchronized (lock) {
            return listeners.handOver(served);
        }
    }

    /**
     * Reads the UDP ports from now on.
     *
     * @param before from {@link #handOver} of the other proxy, with copies of the descriptors. Empty if that proxy has died, or if this one
     *     takes back what it has handed over
     */
    public void takeOver(Map<InetSocketAddress, DatagramState> before) {
        synchronized (lock) {
            listeners.takeOver(before);
        }
    }

    /** Closes the inherited sockets that no listener needs. */
    public void closeUnused() {
        synchronized (lock) {
            listeners.closeInherited();
        }
    }
}
