package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A byte stream to another member, carried in {@link RelayFrame}s. It substitutes for a TCP socket, so the same
 * handshake and limits apply as on a direct connection. It closes if a frame is lost. Must be used on the event loop.
 */
final class RelayedChannel extends AbstractChannel {
    private static final ChannelMetadata METADATA = new ChannelMetadata(false);

    /**
     * Identifies a relayed connection.
     *
     * @param member the peer's id according to the relay, which the handshake must confirm
     */
    record Circuit(UUID relay, UUID member, long number) {}

    private final ChannelConfig config = new DefaultChannelConfig(this);
    private final Circuit circuit;
    private final boolean dialled;
    private final @Nullable InetAddress seenAt;
    private final Predicate<RelayFrame> toRelay;
    private int sent;
    private int received;
    private volatile boolean open = true;

    /**
     * Creates a channel.
     *
     * @param dialled whether this member opened the circuit
     * @param seenAt the peer's IP address, or null if unknown
     * @param toRelay sends a frame and returns false if it was dropped
     */
    RelayedChannel(Circuit circuit, boolean dialled, @Nullable InetAddress seenAt, Predicate<RelayFrame> toRelay) {
        super(null);
        this.circuit = circuit;
        this.dialled = dialled;
        this.seenAt = seenAt;
        this.toRelay = toRelay;
    }

    Circuit circuit() {
        return circuit;
    }

    boolean dialled() {
        return dialled;
    }

    /** Delivers a data frame, or closes the channel if the frame is out of sequence. */
    void received(RelayFrame frame) {
        if (frame.sequence() == received++) {
            pipeline().fireChannelRead(Unpooled.wrappedBuffer(frame.data())).fireChannelReadComplete();
        } else {
            abort();
        }
    }

    /** Closes the channel immediately, without a TLS close notification. */
    void abort() {
        unsafe().close(voidPromise());
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffers) throws IOException {
        while (buffers.current() instanceof ByteBuf bytes) {
            while (bytes.isReadable()) {
                byte[] data = new byte[Math.min(bytes.readableBytes(), RelayFrame.MAX_DATA_BYTES)];
                bytes.readBytes(data);
                if (!toRelay.test(
                        new RelayFrame(RelayFrame.Type.DATA, circuit.member(), circuit.number(), sent++, null, data))) {
                    throw new IOException("the connection to the relay is closed or congested");
                }
            }
            buffers.remove();
        }
    }

    @Override
    protected void doClose() {
        open = false;
        // Losing the CLOSE frame is harmless, because the other end also closes when its pings go unanswered.
        var unused = toRelay.test(RelayFrame.of(RelayFrame.Type.CLOSE, circuit.member(), circuit.number()));
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doBind(SocketAddress local) {
        throw new UnsupportedOperationException();
    }

    /** Does nothing, because frames are delivered as they arrive. */
    @Override
    protected void doBeginRead() {}

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                promise.setFailure(new UnsupportedOperationException());
            }
        };
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return true;
    }

    @Override
    protected @Nullable SocketAddress localAddress0() {
        return null;
    }

    @Override
    protected @Nullable SocketAddress remoteAddress0() {
        return seenAt == null ? null : new InetSocketAddress(seenAt, 0);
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
        return open;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}
