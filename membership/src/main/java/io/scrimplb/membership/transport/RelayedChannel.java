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
 * A stream of bytes to another member, carried in {@link RelayFrame}s. It takes the place of a TCP socket, so the
 * handshake and all limits are those of a direct connection. It closes if a frame is lost. On the event loop.
 */
final class RelayedChannel extends AbstractChannel {
    private static final ChannelMetadata METADATA = new ChannelMetadata(false);

    /**
     * Identifies a relayed connection.
     *
     * @param member who is at the other end, as the relay says. The handshake has to prove it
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
     * @param dialled whether this member has opened the circuit
     * @param seenAt IP address of the other member; null if it is not known
     * @param toRelay sends a frame, and returns false if it has dropped it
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

    /** A frame with data arrived. */
    void received(RelayFrame frame) {
        if (frame.sequence() == received++) {
            pipeline().fireChannelRead(Unpooled.wrappedBuffer(frame.data())).fireChannelReadComplete();
        } else {
            abort();
        }
    }

    /** Closes it at once, without the last words of TLS. */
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
        // If this is dropped, the other end closes when its pings get no answer.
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

    /** Frames are passed on as they arrive. */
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
