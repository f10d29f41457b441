package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import io.scrimplb.proxy.transport.DatagramLink;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.FileLimit;
import io.scrimplb.proxy.transport.stream.ByteAllowance;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Manages the UDP sockets through which a backend passes tunnelled datagrams to its applications. Each flow (the
 * datagrams of one client) has its own socket. Confined to the tunnel thread.
 *
 * <p>If a flow's tunnel stream breaks, its socket is kept for a while. The application then sees the same source port
 * when the flow resumes, for example after the load balancer restarts.
 */
final class SpokeFlows {
    /** Limits UDP flows to half of a tunnel's streams, leaving the rest for TCP. */
    static final int MAX_FLOWS = TunnelConnection.SLOTS * TunnelConnection.MAX_STREAMS / 2;

    /**
     * How long a UDP socket stays open after its tunnel stream has broken. This is long enough to detect a dead tunnel
     * and reconnect, so that the flow can resume on the same socket.
     */
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * A flow's first datagram is saved in case we must retry at another of the application's addresses. Datagrams above
     * this size are not saved.
     */
    private static final int MAX_SPARE_BYTES = 1_500;

    /**
     * Identifies a UDP flow, even after it has moved to a new tunnel stream.
     *
     * @param number the flow ID chosen by the load balancer
     */
    record Key(TunnelTarget target, long number, boolean forStranger) {}

    private final EventLoops loops;
    private final Duration connectTimeout;
    private final Loop loop;
    private final long maxFlows;
    private final ByteAllowance allowance = new ByteAllowance(DatagramFrames.ALL_WAITING_BYTES);
    private final Map<Key, Flow> flows = new HashMap<>();

    /**
     * Maps each interrupted UDP flow to the time when its tunnel stream broke, oldest first. The flows are kept so that
     * the load balancer can resume them.
     */
    private final Map<Flow, Long> kept = new LinkedHashMap<>();

    /**
     * @param maxStreams the process's stream limit. UDP flows may use only a third of this limit, because a flow needs
     *     more memory than a TCP stream
     */
    SpokeFlows(EventLoops loops, long maxStreams, Duration connectTimeout) {
        this.loops = loops;
        this.connectTimeout = connectTimeout;
        this.loop = loops.loops().get(0);
        this.maxFlows = Math.min(Math.min(MAX_FLOWS, maxStreams / 3), FileLimit.OPEN_FILES / 4);
    }

    /**
     * Tries to make room for a UDP flow, and returns whether the flow fits. At the limit, closes the flow that has been
     * disconnected from the tunnel the longest.
     */
    boolean makeRoom(Key key) {
        if (flows.containsKey(key)) {
            return true;
        }
        if (flows.size() >= maxFlows && !kept.isEmpty()) {
            kept.keySet().iterator().next().end();
        }
        return flows.size() < maxFlows;
    }

    /**
     * Starts relaying datagrams between a tunnel stream and the application. If a flow with this key already exists, it
     * keeps its socket and switches to the new stream.
     */
    void relay(Key key, Destination.Sockets to, Channel stream) {
        Flow flow = flows.computeIfAbsent(key, unknown -> new Flow(key, to));
        flow.attach(flow.new Side(stream));
    }

    /** Closes the UDP flows whose tunnel stream broke and was not replaced in time. */
    void expire(long nowNanos) {
        while (!kept.isEmpty() && nowNanos - kept.values().iterator().next() >= KEPT_NANOS) {
            kept.keySet().iterator().next().end();
        }
    }

    void close() {
        List.copyOf(flows.values()).forEach(Flow::end);
    }

    private final class Flow implements DatagramLink.Events {
        private final Key key;
        private final Destination.Sockets to;
        private DatagramLink link = new DatagramLink(this);
        private int tried;
        private @Nullable Side side;
        private @Nullable InetSocketAddress source;
        private byte @Nullable [] spare;
        private boolean used;
        private boolean answered;

        Flow(Key key, Destination.Sockets to) {
            this.key = key;
            this.to = to;
        }

        void attach(Side next) {
            Side before = side;
            side = next;
            kept.remove(this);
            if (before != null) {
                before.stream.close();
            }
            next.stream.pipeline().addLast(next.frames, next);
        }

        private void connect() {
            link = new DatagramLink(this);
            Dial dial = new Dial(to.addresses().get(tried++), connectTimeout, null).withStranger(key.forStranger());
            loops.dialer().link(loop, dial, 0, link);
        }

        private void send(ByteBuf datagram) {
            int address = tried;
            if (!link.send(datagram) && tried != address) {
                // Sending revealed that the current address refuses datagrams. The flow has switched to the next
                // address, so try again.
                send(datagram);
                return;
            }
            boolean worthKeeping =
                    !used && tried < to.addresses().size() && datagram.readableBytes() <= MAX_SPARE_BYTES;
            spare = worthKeeping ? ByteBufUtil.getBytes(datagram) : null;
            used = true;
        }

        @Override
        public void opened() {
            source = link.source();
            if (source != null) {
                to.sources().opened(source);
                if (side != null) {
                    side.frames.sendSource(source);
                }
            }
            if (spare != null) {
                link.send(spare);
            }
        }

        @Override
        public void received(ByteBuf datagram) {
            answered = true;
            spare = null;
            if (side != null) {
                side.frames.send(datagram);
            }
        }

        @Override
        public void failed(Throwable cause) {
            forgetSource();
            if (!answered && tried < to.addresses().size()) {
                connect();
                return;
            }
            Side last = side;
            side = null;
            end();
            if (last != null) {
                last.frames.sendUnreachable();
            }
        }

        @Override
        public void lost() {
            end();
        }

        void end() {
            flows.remove(key, this);
            kept.remove(this);
            link.close(false);
            forgetSource();
            Side last = side;
            side = null;
            if (last != null) {
                last.stream.close();
            }
        }

        private void forgetSource() {
            if (source != null) {
                to.sources().closed(source);
                source = null;
            }
        }

        /** Handles one tunnel stream that carries this flow's datagrams. */
        private final class Side extends ChannelInboundHandlerAdapter {
            private final Channel stream;
            private final DatagramFrames frames;

            /** Whether the stream failed, as opposed to being closed deliberately by the load balancer. */
            private boolean broken;

            Side(Channel stream) {
                this.stream = stream;
                this.frames = new DatagramFrames(stream, allowance, false);
            }

            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                if (side == this && tried == 0) {
                    connect();
                } else if (side == this) {
                    link.read(true);
                }
            }

            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                try {
                    if (side == this) {
                        send((ByteBuf) message);
                    }
                } finally {
                    ReferenceCountUtil.release(message);
                }
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                broken = true;
                ctx.close();
            }

            /** Handles the end of the stream. This event fires even if the stream never became active. */
            @Override
            public void channelUnregistered(ChannelHandlerContext ctx) {
                if (side == this && broken) {
                    side = null;
                    link.read(false);
                    kept.put(Flow.this, loop.tick());
                } else if (side == this) {
                    end();
                }
            }
        }
    }
}
