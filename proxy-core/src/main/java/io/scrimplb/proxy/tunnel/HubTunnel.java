package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The load balancer's end of the tunnel to one backend. Manages the tunnel's connections, and queues new streams until
 * a connection is available. An instance survives reconnects and backend restarts. Confined to the tunnel thread.
 */
final class HubTunnel {
    /**
     * Maximum number of connections from one backend. It leaves room for old connections that are still finishing their
     * streams after a reconnect. At the limit, a new connection causes an older one to be closed.
     */
    static final int MAX_CONNECTIONS = 3 * TunnelConnection.SLOTS;

    private final ByteAllowance datagrams;
    private final List<HubConnection> connections = new ArrayList<>();

    /**
     * The streams to open as soon as a connection is ready, with their targets. If none becomes ready, a stream stays
     * here until its request times out.
     */
    private final Map<TunnelStream, TunnelTarget> waiting = new LinkedHashMap<>();

    private volatile int ready;
    private volatile TunnelHub.@Nullable Ends ends;

    HubTunnel(ByteAllowance datagrams) {
        this.datagrams = datagrams;
    }

    /** Returns the memory limit shared by all UDP datagrams buffered for this tunnel. May be called from any thread. */
    ByteAllowance datagrams() {
        return datagrams;
    }

    /** Returns the number of connections that accept new streams. May be called from any thread. */
    int ready() {
        return ready;
    }

    /**
     * Returns the addresses of the newest connection, or null if there has been none. May be called from any thread.
     */
    TunnelHub.@Nullable Ends ends() {
        return ends;
    }

    boolean isUnused() {
        return connections.isEmpty() && waiting.isEmpty();
    }

    /** Adds a new connection from the backend. */
    void add(Channel channel) {
        if (connections.size() >= MAX_CONNECTIONS) {
            connections.stream()
                    .filter(old -> !old.isReady())
                    .findFirst()
                    .orElse(connections.get(0))
                    .cut();
        }
        HubConnection connection = new HubConnection(channel, this::changed);
        connections.add(connection);
        ends = channel.remoteAddress() instanceof InetSocketAddress remote
                        && channel.localAddress() instanceof InetSocketAddress local
                ? new TunnelHub.Ends(remote.getAddress(), local.getAddress())
                : null;
        channel.closeFuture().addListener(closed -> {
            connections.remove(connection);
            changed(connection);
        });
        channel.config().setAutoRead(true);
    }

    private void changed(HubConnection connection) {
        if (connection.isReady()) {
            connections.stream()
                    .filter(old -> old != connection && old.slot() == connection.slot())
                    .toList()
                    .forEach(this::replaced);
        }
        ready = (int) connections.stream().filter(HubConnection::isReady).count();
        if (ready > 0) {
            Map<TunnelStream, TunnelTarget> next = new LinkedHashMap<>(waiting);
            waiting.clear();
            next.forEach(this::open);
        }
    }

    /**
     * Retires a connection that the backend has replaced. Established streams keep running, since the old connection
     * may still work. Streams that are still opening move to another connection.
     */
    private void replaced(HubConnection old) {
        old.retire();
        for (TunnelStream stream : old.takeConnecting()) {
            await(stream, stream.target());
        }
    }

    private void await(TunnelStream stream, TunnelTarget target) {
        waiting.put(stream, target);
        stream.markWaiting(() -> waiting.remove(stream));
    }

    /** Opens a stream now, or as soon as there is a connection. */
    void open(TunnelStream stream, TunnelTarget target) {
        if (stream.isClosed()) {
            return;
        }
        HubConnection best = leastLoaded();
        if (best != null) {
            best.open(stream, target);
        } else if (ready > 0) {
            stream.ended(TunnelException.full(), true);
        } else {
            await(stream, target);
        }
    }

    private @Nullable HubConnection leastLoaded() {
        HubConnection best = null;
        for (HubConnection connection : connections) {
            if (connection.hasRoom() && (best == null || connection.load() < best.load())) {
                best = connection;
            }
        }
        return best;
    }

    /** Drains the current connections. Each connection takes no new streams and closes when its last stream ends. */
    void retire() {
        List.copyOf(connections).forEach(this::replaced);
        ready = 0;
    }

    void goAway() {
        connections.forEach(HubConnection::goAway);
    }

    /** Closes the connections, with their streams. */
    void cut() {
        List.copyOf(connections).forEach(HubConnection::cut);
    }
}
