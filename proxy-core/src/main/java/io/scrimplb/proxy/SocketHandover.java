package io.scrimplb.proxy;

import io.scrimplb.proxy.listener.Listeners;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.port.BoundPort;
import io.scrimplb.proxy.transport.port.DatagramSockets;
import io.scrimplb.proxy.transport.port.DatagramState;
import io.scrimplb.proxy.transport.port.InheritedSockets;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.udp.UdpPort;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets a new proxy replace an old proxy without losing connections, by temporarily sharing the listening sockets.
 * Thread-safe.
 *
 * <ol>
 * <li>The old proxy calls {@link #offer} and sends the resulting file descriptors to the new one.
 * <li>The new proxy calls {@link #inherit}, and then {@link #accept} when it is ready to serve clients.
 * <li>The old proxy calls {@link #shareOnly} to record which sockets the new one has kept. It can then be drained.
 * <li>After the old proxy has exited, the new proxy calls {@link #shareOnly} with an empty set, since it is now the
 * sockets' only user.
 * </ol>
 *
 * <p>UDP ports need an extra step. Only one proxy may read a port at a time, because all datagrams from a client must
 * reach the same process. After step 2, the old proxy stops reading with {@link #handOver}, and the new proxy starts
 * with {@link #takeOver}. The kernel queues datagrams in between.
 */
public final class SocketHandover {
    private final Object lock;
    private final SocketApi api;
    private final Listeners listeners;
    private final TlsContextFactory tls;

    /** @param lock the lock that guards the proxy's state */
    SocketHandover(Object lock, SocketApi api, Listeners listeners, TlsContextFactory tls) {
        this.lock = lock;
        this.api = api;
        this.listeners = listeners;
        this.tls = tls;
    }

    /** Returns whether sockets can be handed over, which requires the epoll transport. */
    public boolean isSupported() {
        return api == SocketApi.EPOLL;
    }

    /**
     * Returns the file descriptors of the listening sockets, for sending to a new process. From now on, closing our
     * listeners leaves the sockets usable in the new process.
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
     * Marks the listening sockets at the given addresses as shared with another process. All other sockets are marked
     * as not shared.
     */
    public void shareOnly(Set<ListenAddress> addresses) {
        synchronized (lock) {
            listeners.forEachOpen((address, sockets) -> sockets.share(addresses.contains(address)));
        }
    }

    /** Returns the listening addresses that are shared with another process. */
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

    /**
     * Returns whether any UDP port is still waiting for its tunnel to open. A new proxy should not take over the UDP
     * ports until this returns false, or datagrams would be lost.
     */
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

    /** Returns the ticket keys used for TLS session resumption. */
    public List<byte[]> ticketKeys() {
        synchronized (lock) {
            return tls.ticketKeys();
        }
    }

    /**
     * Adopts the listening sockets and TLS session ticket keys of the proxy being replaced. That proxy keeps serving
     * all clients until {@link #accept} is called. Must be called before the first spec is applied.
     *
     * @param sockets file descriptors by address, which listeners reuse instead of binding; empty if there is no old
     *     proxy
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

    /**
     * Like {@link #inherit}, for sockets that this process opened before it had a proxy. Nobody else serves their clients,
     * so {@link #accept} is not needed. Call {@link #closeUnused} after the first spec.
     */
    public void adopt(Map<ListenAddress, List<Integer>> sockets) {
        synchronized (lock) {
            listeners.adopt(new InheritedSockets(sockets));
        }
    }

    /** Starts accepting clients, and closes the inherited sockets that no listener needs. */
    public void accept() {
        synchronized (lock) {
            listeners.acceptInherited();
            listeners.closeInherited();
        }
    }

    /**
     * Stops reading the UDP ports so that the new proxy can take them over.
     *
     * @param served the addresses on which the new proxy also listens
     * @return the state needed to resume each port; its descriptors are still owned by this process
     */
    public Map<InetSocketAddress, DatagramState> handOver(Set<ListenAddress> served) {
        synchronized (lock) {
            return listeners.handOver(served);
        }
    }

    /**
     * Starts reading the UDP ports, continuing where the previous proxy stopped.
     *
     * @param before the result of the previous proxy's {@link #handOver}, or an empty map if unavailable. The caller
     *     must duplicate the file descriptors, because the previous proxy owns the originals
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
