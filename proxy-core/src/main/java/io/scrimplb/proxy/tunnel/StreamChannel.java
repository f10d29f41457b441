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
import io.scrimplb.proxy.transport.TunnelException;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryLedger;
import io.scrimplb.proxy.transport.loop.WindowLender;
import io.scrimplb.proxy.transport.socket.UnreadInput;
import io.scrimplb.proxy.transport.stream.ByteQueue;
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
 * Makes a tunnel stream behave like a socket. The channel supports backpressure and half-close. Closing it with {@code
 * SO_LINGER} set to 0 resets the stream.
 *
 * <p>Written data stays in the channel's queue until the tunnel has sent it, so Netty's water marks and memory
 * accounting work as usual.
 *
 * <p>Use the channel only on its event loop. On the tunnel thread, a {@link TunnelStream} represents the same stream.
 */
final class StreamChannel extends AbstractChannel implements DuplexChannel, UnreadInput.Source, WindowLender.Borrower {
    /**
     * The number of bytes to consume before sending a flow-control update to the tunnel thread. Batching the updates
     * saves thread switches. The value must be less than half the window, or the peer could stall.
     */
    private static final int REPORTED_BYTES = WireStream.INITIAL_WINDOW_BYTES / 4;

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

    /** The client that this stream serves. If there is no single known client, the application takes its place. */
    private long client;

    /** Number of buffers at the head of the write queue that have been passed to the tunnel thread. */
    private int submittedBuffers;

    /**
     * These three fields record how the stream has ended. The handlers are notified only after they have read all buffered
     * data.
     */
    private boolean inputEnds;

    private @Nullable IOException failure;
    private boolean streamClosed;
    private boolean inputShutdown;
    private boolean outputShutdown;

    /**
     * True if the load balancer has reused this stream for a new request and the backend has not confirmed the reuse
     * yet. Any data received meanwhile is left over from the previous response.
     */
    private boolean unconfirmed;

    /**
     * Tests that the application has sent no extra bytes since its last response, so that the stream is safe to reuse.
     * Used only on a backend.
     */
    private BooleanSupplier applicationIsQuiet = () -> true;

    /**
     * @param opener opens the stream asynchronously; called on the channel's event loop when the channel connects
     */
    StreamChannel(Loop loop, BiFunction<StreamChannel, InetSocketAddress, TunnelStream> opener) {
        super(null);
        this.opener = opener;
        this.memory = loop.memory();
        this.unread = new ReceiveBacklog(loop, () -> client, this::cutOff);
    }

    /** See {@link MemoryLedger#areBuffersFull}. May be called from any thread. */
    boolean areBuffersFull() {
        return memory.areBuffersFull();
    }

    WindowLender lender() {
        return memory.budget().lender();
    }

    @Override
    public void borrowFor(long clientKey) {
        if (clientKey != client && stream != null) {
            stream.nameClient(Long.hashCode(clientKey));
        }
        client = clientKey;
    }

    /** Returns the number that stands for this stream's client at the backend. */
    int clientNumber() {
        return Long.hashCode(client);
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
     * Sets the check that a backend runs when the load balancer reuses this stream for another request.
     *
     * @param quiet returns true if reuse is safe, because the application is still connected and has sent no extra
     *     bytes
     */
    void confirmReuseIf(BooleanSupplier quiet) {
        applicationIsQuiet = quiet;
    }

    /**
     * Handles the {@link TunnelWriter#REUSE_MARK} flag. The load balancer sets this flag when it reuses a stream. The
     * backend confirms by echoing the flag, provided that the application has sent no stray bytes.
     */
    void marked() {
        if (unconfirmed) {
            unconfirmed = false;
        } else if (open && applicationIsQuiet.getAsBoolean()) {
            Objects.requireNonNull(stream).mark();
        }
    }

    // ---- Events from the tunnel thread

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
            // Check the memory budget, because the handlers may just have written a request, which stays buffered until
            // the tunnel sends it.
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
            deliver();
            unread.keepRest();
        } catch (OutOfMemoryError e) {
            // Some data has been lost, so abort the stream rather than deliver it with a gap.
            bytes.release();
            cutOff();
        }
        memory.enforce();
    }

    void inputEnded() {
        inputEnds = true;
        deliver();
    }

    /**
     * Called when the underlying tunnel stream has closed.
     *
     * @param cause the failure, or null if all input has arrived
     * @param aborted whether unread data should be discarded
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

    /**
     * Completes the oldest pending writes, after the tunnel thread has sent or discarded their data.
     *
     * @param buffers the number of writes to complete
     */
    void written(int buffers) {
        for (int i = 0; i < buffers; i++) {
            // remove() runs the write's listeners. One of them may close the channel, after which outboundBuffer()
            // returns null, so check on every iteration.
            ChannelOutboundBuffer queue = unsafe().outboundBuffer();
            if (queue == null) {
                return;
            }
            submittedBuffers--;
            queue.remove();
        }
    }

    // ---- reading

    @Override
    protected void doBeginRead() {
        readWanted = true;
        if (!readScheduled && !unread.isEmpty()) {
            readScheduled = true;
            // Defer delivery to avoid re-entering the running handler.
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
                stream.read(unreportedBytes, client);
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
                return index++ < submittedBuffers || fresh.add(((ByteBuf) buffer).retain());
            }
        });
        if (!fresh.isEmpty()) {
            submittedBuffers += fresh.size();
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

    // ---- Channel methods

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
        if (client == 0) {
            client = to.hashCode();
        }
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

    /**
     * Returns the exception for a connect timeout, blaming either the endpoint or the tunnel. If the tunnel was down, a
     * {@code TunnelException} lets the request be queued and retried.
     */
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
