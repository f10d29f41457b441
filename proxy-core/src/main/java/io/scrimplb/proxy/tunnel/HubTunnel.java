package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The load balancer's end of the tunnel to one backend. Manages the tunnel's connections, and queues new streams until
 * a connection is available. An instance survives reconnects and backend restarts.
 *
 * <p>Thread-safe. The connections run on different event loops, so this class only decides under its lock, and leaves
 * the work to tasks on those loops.
 */
final class HubTunnel {
    /**
     * Maximum number of connections from one backend. It leaves room for old connections that are still finishing their
     * streams after a reconnect. At the limit, a new connection causes an older one to be closed.
     */
    static final int MAX_CONNECTIONS = 3 * TunnelConnection.SLOTS;

    /**
     * A stream on its request's own event loop saves two thread switches for each request. It uses another loop only if
     * the {@linkplain HubConnection#load load} there is lower by more than this, for example because the
     * connection on its own loop carries a download.
     */
    private static final int OTHER_LOOP_LOAD = 8;

    private final ByteAllowance datagrams;
    private final List<HubConnection> connections = new ArrayList<>();

    /**
     * The streams to open as soon as a connection is ready. If none becomes ready, a stream stays here until its request
     * times out.
     */
    private final Set<TunnelStream> waiting = new LinkedHashSet<>();

    /** Changes whenever all connections are told to end. That also voids the connections that are still being added. */
    private int generation;

    private volatile int ready;
    private volatile TunnelHub.@Nullable Ends ends;

    HubTunnel(ByteAllowance datagrams) {
        this.datagrams = datagrams;
    }

    /** Returns the memory limit shared by all UDP datagrams buffered for this tunnel. */
    ByteAllowance datagrams() {
        return datagrams;
    }

    /** Returns the number of connections that accept new streams. */
    int ready() {
        return ready;
    }

    /** Returns the addresses of the newest connection, or null if there has been none. */
    TunnelHub.@Nullable Ends ends() {
        return ends;
    }

    synchronized boolean isUnused() {
        return connections.isEmpty() && waiting.isEmpty();
    }

    /** Adds a new connection from the backend, which is registered with the given loop. */
    synchronized void add(Channel channel, Loop loop) {
        int offeredIn = generation;
        Handover.execute(loop.executor(), () -> {
            // Closing runs the hub's listeners, so it must not happen under this lock.
            if (!begin(channel, loop, offeredIn)) {
                LingeringClose.reset(channel);
            }
        });
    }

    private synchronized boolean begin(Channel channel, Loop loop, int offeredIn) {
        if (offeredIn != generation || !channel.isActive()) {
            return false;
        }
        if (connections.size() >= MAX_CONNECTIONS) {
            HubConnection surplus = connections.stream()
                    .filter(old -> !old.isReady())
                    .findFirst()
                    .orElse(connections.get(0));
            connections.remove(surplus);
            end(surplus, HubConnection::cut);
        }
        HubConnection connection = new HubConnection(channel, loop, this::changed);
        connections.add(connection);
        ends = channel.remoteAddress() instanceof InetSocketAddress remote
                        && channel.localAddress() instanceof InetSocketAddress local
                ? new TunnelHub.Ends(remote.getAddress(), local.getAddress())
                : null;
        channel.closeFuture().addListener(closed -> remove(connection));
        channel.config().setAutoRead(true);
        return true;
    }

    private synchronized void remove(HubConnection connection) {
        connections.remove(connection);
        changed(connection);
    }

    private synchronized void changed(HubConnection connection) {
        if (connection.isReady()) {
            for (HubConnection old : connections) {
                if (old != connection && old.slot() == connection.slot()) {
                    end(old, this::replaced);
                }
            }
        }
        ready = (int) connections.stream().filter(HubConnection::isReady).count();
        if (ready > 0) {
            waiting.forEach(stream -> stream.runLater(() -> open(stream)));
            waiting.clear();
        }
    }

    /** Stops using a connection for new streams at once, and runs the rest on its loop. */
    private static void end(HubConnection connection, Consumer<HubConnection> rest) {
        connection.refuseStreams();
        Handover.execute(connection.channel.eventLoop(), () -> rest.accept(connection));
    }

    /**
     * Retires a connection that the backend has replaced. Established streams keep running, since the old connection
     * may still work. Streams that are still opening move to another connection.
     */
    private void replaced(HubConnection old) {
        old.retire();
        for (TunnelStream stream : old.takeConnecting()) {
            stream.markWaiting(() -> {});
            open(stream);
        }
    }

    /** Opens a stream now, or as soon as there is a connection. Must run on the loop that the stream is confined to. */
    void open(TunnelStream stream) {
        HubConnection best = stream.isClosed() ? null : chooseOrQueue(stream);
        if (best != null) {
            stream.moveTo(best.channel.eventLoop(), () -> {
                if (!stream.isClosed() && best.hasRoom()) {
                    best.open(stream);
                } else {
                    open(stream);
                }
            });
        }
    }

    private synchronized @Nullable HubConnection chooseOrQueue(TunnelStream stream) {
        HubConnection best = leastLoaded(stream.requestLoop());
        if (best == null && connections.stream().anyMatch(HubConnection::isReady)) {
            stream.ended(TunnelException.full(), true);
        } else if (best == null) {
            waiting.add(stream);
            stream.markWaiting(() -> stopWaiting(stream));
        }
        return best;
    }

    private synchronized void stopWaiting(TunnelStream stream) {
        waiting.remove(stream);
    }

    private @Nullable HubConnection leastLoaded(EventLoop preferred) {
        HubConnection best = null;
        long lowest = Long.MAX_VALUE;
        for (HubConnection connection : connections) {
            long load = connection.load() + (connection.channel.eventLoop() == preferred ? 0 : OTHER_LOOP_LOAD);
            if (connection.hasRoom() && load < lowest) {
                best = connection;
                lowest = load;
            }
        }
        return best;
    }

    /** Drains the current connections. Each connection takes no new streams and closes when its last stream ends. */
    void retire() {
        endAll(this::replaced);
    }

    /** Closes the connections, with their streams. */
    void cut() {
        endAll(HubConnection::cut);
    }

    private synchronized void endAll(Consumer<HubConnection> how) {
        generation++;
        connections.forEach(connection -> end(connection, how));
        ready = 0;
    }

    synchronized void goAway() {
        generation++;
        connections.forEach(connection -> Handover.execute(connection.channel.eventLoop(), connection::goAway));
    }
}
