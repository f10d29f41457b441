package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.scrimplb.proxy.transport.ByteAllowance;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The tunnel to one address at a load balancer: its connections, and the streams that wait for one. It outlives both the connections and
 * the runs of its backend. Used on the thread of the tunnels.
 */
final class HubTunnel {
    /** One for each slot, and those that were replaced but still carry streams. The oldest makes room. */
    static final int MAX_CONNECTIONS = 3 * TunnelConnection.SLOTS;

    private final StreamWindow.Budget budget;
    private final ByteAllowance datagrams;
    private final List<HubConnection> connections = new ArrayList<>();

    /** With their targets. Each belongs to a request, and leaves at its deadline. */
    private final Map<TunnelStream, TunnelTarget> waiting = new LinkedHashMap<>();

    private volatile int ready;
    private volatile TunnelHub.@Nullable Ends ends;

    HubTunnel(StreamWindow.Budget budget, ByteAllowance datagrams) {
        this.budget = budget;
        this.datagrams = datagrams;
    }

    /** For the datagrams that wait in its streams. Any thread. */
    ByteAllowance datagrams() {
        return datagrams;
    }

    /** Connections that take new streams. Any thread. */
    int ready() {
        return ready;
    }

    /** Those of the newest connection; null before the first. Any thread. */
    TunnelHub.@Nullable Ends ends() {
        return ends;
    }

    boolean isUnused() {
        return connections.isEmpty() && waiting.isEmpty();
    }

    /** Takes a new connection of the backend. */
    void add(Channel channel) {
        if (connections.size() >= MAX_CONNECTIONS) {
            connections.stream()
                    .filter(old -> !old.isReady())
                    .findFirst()
                    .orElse(connections.get(0))
                    .cut();
        }
        HubConnection connection = new HubConnection(channel, budget, this::changed);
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

    /** It may only be slow, so its streams get their time. But it may be dead, so those that have sent nothing yet begin again. */
    private void replaced(HubConnection old) {
        old.retire();
        for (TunnelStream stream : old.takeConnecting()) {
            await(stream, stream.target());
        }
    }

    private void await(TunnelStream stream, TunnelTarget target) {
        waiting.put(stream, target);
        stream.waits(() -> waiting.remove(stream));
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
            stream.ended(TunnelConnectError.full(), true);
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

    /** The present connections get no more streams, and close when theirs have ended. */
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
