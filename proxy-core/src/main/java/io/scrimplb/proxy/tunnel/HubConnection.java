package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The load balancer's end of a tunnel connection. All streams are opened from this end. Confined to the
 * connection's event loop, except for the methods by which {@link HubTunnel} chooses a connection.
 */
final class HubConnection extends TunnelConnection {
    private static final int PING_TICKS = 2;

    /**
     * How long a connection may be idle before the load balancer pings the backend. This is a fallback, as the backend
     * normally sends a ping of its own sooner.
     */
    private static final long IDLE_PING_MILLIS = 35_000;

    /** Stream ID at which the backend is asked to open a new connection, well before the IDs run out. */
    private static final int MANY_STREAMS = 1 << 30;

    /**
     * How many PING and SETTINGS frames a backend may send in a burst before it is disconnected. The allowance recovers
     * by one frame per timer tick.
     *
     * <p>The load balancer must acknowledge each of these frames. Without a limit, a backend that keeps sending but
     * never reads could fill the load balancer's memory with queued acknowledgements.
     */
    static final int MAX_CONTROL_FRAMES = 32;

    private final Consumer<HubConnection> changed;
    private volatile long slot = -1;
    private volatile long allowedStreams = MAX_STREAMS;
    private volatile int openStreams;
    private volatile boolean refusesStreams;
    private int nextId = 1;
    private int controlFrames;
    private boolean retired;

    /** @param changed called when the connection becomes ready, and when it stops accepting new streams */
    HubConnection(Channel channel, Loop loop, Consumer<HubConnection> changed) {
        super(channel, loop, false, new Http2Settings().pushEnabled(false).maxConcurrentStreams(0), PING_TICKS);
        this.changed = changed;
    }

    /**
     * Returns this connection's slot number, or -1 if the backend has not sent it yet. A backend keeps several
     * connections open in parallel and numbers them. To replace one of them, it opens a new connection with the same
     * number.
     */
    long slot() {
        return slot;
    }

    /** Returns whether the backend accepts new streams on this connection. */
    boolean isReady() {
        return slot >= 0 && !refusesStreams && channel.isActive();
    }

    boolean hasRoom() {
        return isReady() && openStreams < allowedStreams;
    }

    /** Takes effect at once, from any thread. */
    void refuseStreams() {
        refusesStreams = true;
    }

    @Override
    void streamClosed(WireStream stream) {
        openStreams = streams().size();
    }

    /**
     * Returns a load score based on open streams and recent traffic. New streams use the least loaded connection, so
     * small requests avoid a connection that carries a download.
     */
    long load() {
        return isUnresponsive() ? Integer.MAX_VALUE : openStreams + recentBytes() / WireStream.INITIAL_WINDOW_BYTES;
    }

    /**
     * Opens a stream and asks the backend to connect it to its target. Call this only if {@code hasRoom()} is true.
     */
    void open(TunnelStream stream) {
        TunnelTarget target = stream.target();
        int id = nextId;
        nextId += 2;
        Http2Headers head = new DefaultHttp2Headers()
                .method(target.method())
                .authority(target.authority())
                .setInt(CLIENT_FIELD, stream.clientNumber());
        if (stream.isForStranger()) {
            head.setBoolean(STRANGER_FIELD, true);
        }
        writer.writeHead(id, target.udp() ? head.setLong(DatagramFrames.FLOW_FIELD, stream.flow()) : head, false);
        stream.begin(add(id));
        openStreams = streams().size();
        if (nextId < 0) {
            retire();
            changed.accept(this);
        }
        if (id >= MANY_STREAMS) {
            goAway();
        }
    }

    /** Stops opening streams, and closes the connection once the existing streams have ended. */
    void retire() {
        if (!retired) {
            retired = true;
            refuseStreams();
            wake();
            for (WireStream stream : streams().values()) {
                if (stream.owner != null) {
                    stream.owner.onGoAway();
                }
            }
        }
    }

    /**
     * Removes and returns the streams that are still waiting for the backend to connect them. They have sent no data
     * yet, so they can safely be retried on another tunnel connection.
     */
    List<TunnelStream> takeConnecting() {
        List<TunnelStream> taken = new ArrayList<>();
        for (WireStream stream : List.copyOf(streams().values())) {
            TunnelStream owner = stream.owner;
            if (owner != null && owner.isConnecting()) {
                owner.leave();
                taken.add(owner);
                abort(stream);
            }
        }
        return taken;
    }

    @Override
    void tick() {
        // Check for unsent data first, because super.tick() may queue a ping. A mere ping must not keep us from closing
        // the connection below.
        boolean drained = writer.isDrained();
        super.tick();
        controlFrames = Math.max(0, controlFrames - 1);
        if (retired && drained && streams().isEmpty()) {
            channel.close();
        }
    }

    @Override
    void pinged() {
        asked();
    }

    @Override
    long idlePingMillis() {
        // Keep the timer at full speed after a burst of pings. The rate limit allows one ping per timer tick, so a
        // slower timer could make normal pings look like a flood.
        return slot >= 0 && !retired && controlFrames <= 1 ? IDLE_PING_MILLIS : 0;
    }

    private void asked() {
        wake();
        if (++controlFrames > MAX_CONTROL_FRAMES) {
            cut();
        }
    }

    @Override
    void onSettings(Http2Settings theirs) {
        asked();
        allowedStreams =
                Math.min(MAX_STREAMS, Objects.requireNonNullElse(theirs.maxConcurrentStreams(), allowedStreams));
        if (slot < 0) {
            Long said = theirs.get(SLOT_SETTING);
            if (said == null) {
                cut();
                return;
            }
            slot = said;
            changed.accept(this);
        }
    }

    @Override
    void onHead(int streamId, Http2Headers head) {
        WireStream wire = streams().get(streamId);
        TunnelStream stream = wire == null ? null : wire.owner;
        if (wire == null || stream == null || stream.isConnected()) {
            return;
        }
        if (head.status() != null && SpokeConnection.CONNECTED.contentEquals(head.status())) {
            stream.connected();
            if (retired) {
                stream.onGoAway();
            }
        } else {
            stream.ended(TunnelConnectError.failureOf(head.status()), true);
            abort(wire);
        }
    }

    @Override
    void goneAway() {
        retire();
        changed.accept(this);
    }
}
