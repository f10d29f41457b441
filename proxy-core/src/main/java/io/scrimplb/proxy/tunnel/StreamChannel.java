package io.scrimplb.proxy.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.scrimplb.proxy.transport.Dialer;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.MemoryLedger;
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.UnreadInput;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A stream of a tunnel that looks like a socket: with back-pressure, half-close, and a reset by {@code SO_LINGER} 0. What is written stays
 * in the channel's queue until the tunnel has sent it, so the water marks and the count of held memory apply as for a socket. Used on its
 * event loop; see {@link TunnelStream} for the other half.
 */
final class StreamChannel extends AbstractChannel implements DuplexChannel, UnreadInput.Source {
    /** Reads are reported to the other half from this size on. Less than half a window, at which the sender is told. */
    private static final int REPORTED_BYTES = StreamWindow.FIRST_BYTES / 4;

    private static final ChannelMetadata METADATA = new ChannelMetadata(false);

    private final StreamOptions options = new StreamOptions(this, () -> this.readWanted = false);
    private final BiFunction<StreamChannel, InetSocketAddress, TunnelStream> opener;
    private final ReceiveBacklog unread;
    private final MemoryLedger memory;
    private volatile boolean open = true;
    private volatile boolean connected;
    private @Nullable TunnelStream stream;
    private @Nullable SocketAddress local;
    private @Nullable InetSocketAddress remote;
    private @Nullable ChannelPromise connecting;
    private boolean readWanted;
    private boolean readScheduled;
    private int unreportedBytes;

    /** Buffers at the head of the queue that the other half has already. */
    private int passedOn;

    /** What follows the unread bytes: the end of the input, a failure, the end of the stream. */
    private boolean inputEnds;

    private @Nullable IOException failure;
    private boolean streamClosed;
    private boolean inputShutdown;
    private boolean outputShutdown;

    /** At a load balancer, whether the stream was reused and the backend has not yet confirmed that it was clean. */
    private boolean unconfirmed;

    /** At a backend, tells whether the application has sent nothing that is still unread. */
    private BooleanSupplier applicationIsQuiet = () -> true;

    /**
     * @param unreadWeight an unread byte counts as so many that are held
     * @param opener begins to open the stream when the channel connects. Called on the channel's event loop
     */
    StreamChannel(Loop loop, int unreadWeight, BiFunction<StreamChannel, InetSocketAddress, TunnelStream> opener) {
        super(null);
        this.opener = opener;
        this.memory = loop.memory();
        this.unread = new ReceiveBacklog(loop, unreadWeight, this::cutOff);
    }

    // ---- reuse for another request; see the package description

    @Override
    public boolean hasNoUnreadInput() {
        if (!unread.isEmpty()) {
            deliver();
            return false;
        }
        unconfirmed = true;
        Objects.requireNonNull(stream).mark();
        return true;
    }

    /**
     * Credit is returned in batches, so up to three quarters of the window can be read before the sender gets new credit. The sender may
     * therefore be waiting as soon as one quarter is unread.
     */
    @Override
    public boolean mayBlockSender() {
        return unread.bytes() >= StreamWindow.FIRST_BYTES / 4;
    }

    /** Sets the check that a backend makes before it confirms a reuse. */
    void confirmReuseIf(BooleanSupplier quiet) {
        applicationIsQuiet = quiet;
    }

    /**
     * Handles a frame with the {@link TunnelWriter#REUSE_MARK}. At a backend, the mark asks for confirmation that the
     * application has sent no surplus bytes. At a load balancer, the mark is that confirmation.
     */
    void marked() {
        if (unconfirmed) {
            unconfirmed = false;
        } else if (open && applicationIsQuiet.getAsBoolean()) {
            Objects.requireNonNull(stream).mark();
        }
    }

    // ---- what the other half reports

    void connected() {
        ChannelPromise promise = connecting;
        connecting = null;
        if (promise != null && open) {
            connected = true;
            boolean wanted = promise.trySuccess();
            pipeline().fireChannelActive();
            if (!wanted) {
                closeNow();
            }
            // The request waits in a buffer now, until the tunnel takes it.
            memory.enforce();
        }
    }

    void received(ByteQueue bytes) {
        if (!open) {
            bytes.release();
            return;
        }
        if (unconfirmed) {
            unconfirmed = false;
            streamClosed = true;
            pipeline().fireUserEventTriggered(Dialer.Event.EARLIER_INPUT);
        }
        try {
            unread.take(bytes);
        } catch (OutOfMemoryError e) {
            // What follows must not be read as if nothing were missing.
            bytes.release();
            cutOff();
        }
        deliver();
        unread.keepRest();
        memory.enforce();
    }

    void inputEnded() {
        inputEnds = true;
        deliver();
    }

    /**
     * @param cause null if all input has arrived
     * @param aborted whether the other side does not care for what is still unread
     */
    void streamClosed(@Nullable IOException cause, boolean aborted) {
        ChannelPromise promise = connecting;
        if (promise != null) {
            connecting = null;
            promise.tryFailure(cause == null ? new ClosedChannelException() : cause);
            closeNow();
            return;
        }
        streamClosed = true;
        failure = cause;
        if (aborted) {
            unread.release();
        }
        deliver();
    }

    private void cutOff() {
        options.resets = true;
        streamClosed(new TunnelException("too much data is queued in its tunnel"), true);
    }

    /** So many buffers were sent, or will never be. */
    void written(int buffers) {
        for (int i = 0; i < buffers; i++) {
            // Asked again each time, because a listener may close the channel.
            ChannelOutboundBuffer queue = unsafe().outboundBuffer();
            if (queue == null) {
                return;
            }
            passedOn--;
            queue.remove();
        }
    }

    // ---- reading

    @Override
    protected void doBeginRead() {
        readWanted = true;
        if (!readScheduled && !unread.isEmpty()) {
            readScheduled = true;
            // Later, because a handler is running.
            eventLoop().execute(() -> {
                readScheduled = false;
                deliver();
            });
        }
    }

    private void deliver() {
        boolean any = false;
        while (open && (readWanted || options.isAutoRead())) {
            ByteBuf next = unread.poll();
            if (next == null) {
                break;
            }
            any = true;
            readWanted = false;
            unreportedBytes += next.readableBytes();
            pipeline().fireChannelRead(next);
        }
        if (any) {
            pipeline().fireChannelReadComplete();
            if (unreportedBytes >= REPORTED_BYTES && stream != null) {
                stream.read(unreportedBytes);
                unreportedBytes = 0;
            }
        }
        if (open && unread.isEmpty()) {
            deliverEnd();
        }
    }

    private void deliverEnd() {
        IOException cause = failure;
        if (cause != null) {
            failure = null;
            pipeline().fireExceptionCaught(cause);
            closeNow();
            return;
        }
        if (inputEnds && !inputShutdown && options.halfCloses) {
            inputShutdown = true;
            pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
        if (streamClosed || (inputEnds && !options.halfCloses)) {
            closeNow();
        }
    }

    // ---- writing and closing

    @Override
    protected void doWrite(ChannelOutboundBuffer queue) throws Exception {
        TunnelStream to = stream;
        if (to == null) {
            throw new ClosedChannelException();
        }
        List<ByteBuf> fresh = new ArrayList<>(2);
        queue.forEachFlushedMessage(new ChannelOutboundBuffer.MessageProcessor() {
            private int index;

            @Override
            public boolean processMessage(Object buffer) {
                return index++ < passedOn || fresh.add(((ByteBuf) buffer).retain());
            }
        });
        if (!fresh.isEmpty()) {
            passedOn += fresh.size();
            to.write(fresh);
        }
    }

    private void closeNow() {
        unsafe().close(voidPromise());
    }

    @Override
    protected void doClose() {
        open = false;
        unread.release();
        ChannelPromise promise = connecting;
        connecting = null;
        if (promise != null) {
            promise.tryFailure(new ClosedChannelException());
        }
        if (stream != null) {
            stream.close(options.resets || !connected);
        }
    }

    @Override
    public ChannelFuture shutdownOutput(ChannelPromise promise) {
        if (stream != null && !outputShutdown) {
            outputShutdown = true;
            stream.endOutput();
        }
        return promise.setSuccess();
    }

    @Override
    public ChannelFuture shutdownOutput() {
        return shutdownOutput(newPromise());
    }

    @Override
    public boolean isOutputShutdown() {
        return outputShutdown || !open;
    }

    @Override
    public boolean isInputShutdown() {
        return inputShutdown || !open;
    }

    @Override
    public boolean isShutdown() {
        return isInputShutdown() && isOutputShutdown();
    }

    @Override
    public ChannelFuture shutdownInput(ChannelPromise promise) {
        return promise.setFailure(
                new UnsupportedOperationException("HTTP/2 cannot shut down only the input side of a stream"));
    }

    @Override
    public ChannelFuture shutdownInput() {
        return shutdownInput(newPromise());
    }

    @Override
    public ChannelFuture shutdown(ChannelPromise promise) {
        return close(promise);
    }

    @Override
    public ChannelFuture shutdown() {
        return close();
    }

    // ---- what every channel has

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress to, @Nullable SocketAddress from, ChannelPromise promise) {
                if (ensureOpen(promise)) {
                    local = from;
                    begin((InetSocketAddress) to, promise);
                }
            }
        };
    }

    private void begin(InetSocketAddress to, ChannelPromise promise) {
        remote = to;
        connecting = promise;
        Future<?> deadline = eventLoop()
                .schedule(() -> promise.tryFailure(late()), options.getConnectTimeoutMillis(), TimeUnit.MILLISECONDS);
        promise.addListener(done -> {
            deadline.cancel(false);
            if (!done.isSuccess()) {
                closeNow();
            }
        });
        stream = opener.apply(this, to);
    }

    /** If the tunnel came late or never, the endpoint is not silent. The request may then wait in the queue, as when an application restarts. */
    private IOException late() {
        return stream != null && stream.hasBegunAtOnce()
                ? new ConnectTimeoutException("no answer through the tunnel")
                : TunnelException.missing("its tunnel is down");
    }

    @Override
    public ChannelConfig config() {
        return options;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open && connected;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return true;
    }

    @Override
    protected @Nullable SocketAddress localAddress0() {
        return local;
    }

    @Override
    protected @Nullable SocketAddress remoteAddress0() {
        return remote;
    }

    @Override
    protected void doBind(SocketAddress address) {
        throw new UnsupportedOperationException("a stream has no address of its own");
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }
}
