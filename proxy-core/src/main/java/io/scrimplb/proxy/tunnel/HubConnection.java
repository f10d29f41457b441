package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/** A connection of a tunnel at the load balancer, which opens the streams. Used on the thread of the tunnels. */
final class HubConnection extends TunnelConnection {
    private static final int PING_TICKS = 2;

    /** Longer than at the backend, whose ping begins the rest anew. */
    private static final long REST_MILLIS = 35_000;

    /** From this stream id on, the backend is asked for another connection, long before the ids run out. */
    private static final int MANY_STREAMS = 1 << 30;

    /**
     * Pings and settings that a backend may send at once. Each tick allows one more, which is far more than it needs. Their answers wait in
     * memory if it does not read.
     */
    static final int MAX_QUESTIONS = 32;

    private final Consumer<HubConnection> changed;
    private long slot = -1;
    private long allowedStreams = MAX_STREAMS;
    private int nextId = 1;
    private int questions;
    private boolean retired;
    private boolean backendRests;

    /** @param changed is told when the connection is ready, and when it takes no new streams any more */
    HubConnection(Channel channel, StreamWindow.Budget budget, Consumer<HubConnection> changed) {
        super(channel, false, new Http2Settings().pushEnabled(false).maxConcurrentStreams(0), PING_TICKS, budget);
        this.changed = changed;
    }

    /** Which connection of its backend this is; -1 before it has said so. */
    long slot() {
        return slot;
    }

    /** Whether the backend wants new streams here. */
    boolean isReady() {
        return slot >= 0 && !retired && channel.isActive();
    }

    boolean hasRoom() {
        return isReady() && streams().size() < allowedStreams && nextId > 0;
    }

    /** A new stream goes to the connection with the least. So small requests avoid one that carries a download. */
    long load() {
        return isDoubtful() ? Long.MAX_VALUE : streams().size() + recentBytes() / StreamWindow.FIRST_BYTES;
    }

    /** Asks the backend to connect a stream to one of its endpoints. There has to be room. */
    void open(TunnelStream stream, TunnelTarget target) {
        stream.target(target);
        int id = nextId;
        nextId += 2;
        Http2Headers head = new DefaultHttp2Headers().method(target.method()).authority(target.authority());
        writer.head(id, target.udp() ? head.setLong(DatagramFrames.FLOW_FIELD, stream.flow()) : head, false);
        stream.begin(add(id));
        if (id >= MANY_STREAMS) {
            goAway();
        }
    }

    /** Opens no more streams, and closes when the present ones have ended. */
    void retire() {
        if (!retired) {
            retired = true;
            wake();
            for (WireStream stream : streams().values()) {
                if (stream.owner != null) {
                    stream.owner.goingAway();
                }
            }
        }
    }

    /** Takes back the streams that the backend has not connected yet, so that they can be opened elsewhere. */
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
        // First, because the tick may add a ping.
        boolean drained = writer.isDrained();
        super.tick();
        questions = Math.max(0, questions - 1);
        if (retired && drained && streams().isEmpty()) {
            channel.close();
        }
    }

    @Override
    void pinged() {
        asked();
    }

    @Override
    long restMillis() {
        // Only ticks forget questions, and one tick comes before each rest.
        return backendRests && !retired && questions <= 1 ? REST_MILLIS : 0;
    }

    private void asked() {
        wake();
        if (++questions > MAX_QUESTIONS) {
            cut();
        }
    }

    @Override
    void settings(Http2Settings theirs) {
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
            backendRests = theirs.containsKey(RESTS_SETTING);
            changed.accept(this);
        }
    }

    @Override
    void head(int streamId, Http2Headers head) {
        WireStream wire = streams().get(streamId);
        TunnelStream stream = wire == null ? null : wire.owner;
        if (wire == null || stream == null || stream.isConnected()) {
            return;
        }
        if (head.status() != null && AgentConnection.CONNECTED.contentEquals(head.status())) {
            stream.connected();
            if (retired) {
                stream.goingAway();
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
