package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.AbstractChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.transport.SimulatedHosts.Host;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A TCP socket between {@link SimulatedHosts}, with acknowledgements, resets and the retransmission backoff of Linux. */
public final class SimulatedSocket extends AbstractChannel {
    private static final long SYN_TIMEOUT_MILLIS = 1_000;
    private static final long DATA_TIMEOUT_MILLIS = 200;
    private static final byte[] FIN = {};
    private static final ChannelMetadata METADATA = new ChannelMetadata(false);

    /** Leak detection is off, because a crashed member does not release its buffers. */
    private static final ByteBufAllocator ALLOCATOR = new UnpooledByteBufAllocator(false, true);

    private final ChannelConfig config = new DefaultChannelConfig(this).setAllocator(ALLOCATOR);
    private final List<byte[]> segments = new ArrayList<>();
    private Host host;
    private SimulatedSocket peer;
    private int acknowledged;
    private int received;
    private boolean open = true;

    /** After a retransmission timeout, TCP sends no new data until it gets an acknowledgement. */
    private boolean stalled;

    public SimulatedSocket() {
        super(null);
    }

    /** Replaces {@link ClusterPort#bind}. */
    static Channel bind(MembershipSpec spec, EventLoop loop, Consumer<Channel> acceptor) {
        SimulatedSocket server = new SimulatedSocket();
        server.host = (Host) loop;
        server.host.address = new InetSocketAddress(spec.bindAddress(), spec.bindPort());
        server.host.acceptor = acceptor;
        SimulatedHosts.listening.put(server.host.address, server.host);
        loop.register(server);
        return server;
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                host = (Host) eventLoop();
                host.sockets.add(SimulatedSocket.this);
                Runnable timeout = () -> promise.tryFailure(new ConnectTimeoutException());
                host.schedule(timeout, config.getConnectTimeoutMillis(), TimeUnit.MILLISECONDS);
                sendSyn(SimulatedHosts.listening.get(remote), promise, SYN_TIMEOUT_MILLIS);
            }
        };
    }

    private void sendSyn(Host target, ChannelPromise promise, long timeoutMillis) {
        if (promise.isDone() || !open) {
            return;
        }
        SimulatedHosts.after(timeoutMillis, () -> sendSyn(target, promise, 2 * timeoutMillis));
        SimulatedHosts.transmit(
                host,
                target,
                () -> SimulatedHosts.transmit(target, host, () -> {
                    if (target.isShutdown() || target.rejectsFrom.contains(host)) {
                        promise.tryFailure(new ConnectException("Connection refused"));
                    } else if (open && !promise.isDone() && !host.rejectsFrom.contains(target)) {
                        peer = new SimulatedSocket();
                        peer.host = target;
                        peer.peer = this;
                        target.sockets.add(peer);
                        target.acceptor.accept(peer);
                        target.register(peer);
                        promise.setSuccess();
                        pipeline().fireChannelActive();
                    }
                }));
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffers) {
        while (buffers.current() instanceof ByteBuf bytes) {
            send(ByteBufUtil.getBytes(bytes));
            buffers.remove();
        }
    }

    private void send(byte[] segment) {
        segments.add(segment);
        if (!stalled) {
            transmit(DATA_TIMEOUT_MILLIS);
        }
    }

    /** Sends all unacknowledged segments in one packet. */
    private void transmit(long timeoutMillis) {
        int count = segments.size();
        boolean retransmission = stalled;
        SimulatedHosts.transmit(host, peer.host, () -> peer.receive(count));
        SimulatedHosts.after(timeoutMillis, () -> {
            if (acknowledged < count && stalled == retransmission) {
                stalled = true;
                transmit(2 * timeoutMillis);
            }
        });
    }

    private void receive(int count) {
        if (!open || host.rejectsFrom.contains(peer.host)) {
            reply(peer::reset);
            return;
        }
        reply(() -> peer.acknowledge(count));
        while (open && received < count) {
            byte[] segment = peer.segments.get(received++);
            if (segment == FIN) {
                close();
            } else {
                pipeline()
                        .fireChannelRead(ALLOCATOR.heapBuffer(segment.length).writeBytes(segment))
                        .fireChannelReadComplete();
            }
        }
    }

    /** Sends a packet without data, which has to pass the peer's firewall too. */
    private void reply(Runnable arrival) {
        if (!peer.host.rejectsFrom.contains(host)) {
            SimulatedHosts.transmit(host, peer.host, arrival);
        }
    }

    private void acknowledge(int count) {
        acknowledged = Math.max(acknowledged, count);
        if (stalled) {
            stalled = false;
            transmit(DATA_TIMEOUT_MILLIS);
        }
    }

    private void reset() {
        acknowledged = Integer.MAX_VALUE;
        if (open) {
            open = false;
            pipeline().fireExceptionCaught(new SocketException("Connection reset"));
            pipeline().fireChannelInactive();
            close();
        }
    }

    @Override
    protected void doClose() {
        if (isActive() && host.resetsOnClose) {
            reply(peer::reset);
        } else if (isActive()) {
            send(FIN);
        }
        open = false;
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doBind(SocketAddress local) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected void doBeginRead() {}

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return true;
    }

    @Override
    protected SocketAddress localAddress0() {
        return host == null ? null : host.address;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return peer == null ? null : peer.host.address;
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open && peer != null;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}
