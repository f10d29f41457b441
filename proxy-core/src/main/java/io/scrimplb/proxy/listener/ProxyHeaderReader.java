package io.scrimplb.proxy.listener;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.ProxyHeaderParser;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.SweepableHandler;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Reads a PROXY header if one is present, then removes itself from the pipeline. The first bytes distinguish the header
 * from an HTTP request or TLS record.
 *
 * <p>The PROXY specification forbids such auto-detection, because any client could then send a header with a forged
 * address. We avoid that risk by installing this handler only on connections from trusted peers. Those peers, in turn,
 * must never forward a PROXY header that a client wrote.
 */
final class ProxyHeaderReader extends SweepableHandler {
    /** How long to wait for a PROXY header on a connection that has not sent anything yet. */
    enum Wait {
        /**
         * Wait until the first bytes arrive, and close the connection if none do within the idle timeout. This is for
         * HTTP and TLS, where the client always sends first.
         */
        FOR_THE_CLIENT,
        /**
         * Wait up to {@link #SILENCE_NANOS}, then assume that there is no header. Used for TCP sessions that need the
         * client's address. The timeout is needed because in some protocols the server sends first.
         */
        FOR_A_WHILE,
        /**
         * Do not wait: start the TCP session at once, and look for a PROXY header when data arrives. The session then
         * starts without knowing the real client address, which is acceptable if that address is only logged.
         */
        NOT
    }

    /**
     * How long a TCP session waits for a PROXY header before it starts without one. Section 2 of the PROXY protocol
     * specification asks for "at least 3 seconds to cover a TCP retransmit".
     */
    private static final long SILENCE_NANOS = 3_000_000_000L;

    private final Loop loop;
    private final ProxyContext context;
    private final ClientLimit clients;
    private final ListenerHandle listener;
    private final Wait wait;
    private final ProxyHeaderParser parser = new ProxyHeaderParser();
    private @Nullable ChannelHandlerContext ctx;
    private long sinceNanos;
    private int consumed;
    private boolean done;

    ProxyHeaderReader(Loop loop, ProxyContext context, ClientLimit clients, ListenerHandle listener, Wait wait) {
        this.loop = loop;
        this.context = context;
        this.clients = clients;
        this.listener = listener;
        this.wait = wait;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        ctx = context;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        sinceNanos = loop.tick();
        loop.addToSweep(this);
        if (wait == Wait.NOT) {
            context.fireChannelActive();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (done) {
            bytes.release();
            return;
        }
        if (!parser.begun()) {
            sinceNanos = loop.tick();
        }
        int start = bytes.readerIndex();
        ProxyHeaderParser.Verdict verdict = parser.read(bytes);
        switch (verdict) {
            case MORE -> {
                consumed += bytes.readerIndex() - start;
                bytes.release();
            }
            case MALFORMED -> {
                bytes.release();
                refuse(context, ErrorCause.BAD_PROXY_HEADER);
            }
            case HEADER -> {
                listener.counters().received(loop.index(), consumed + bytes.readerIndex() - start);
                consumed = 0;
                ClientAddresses.store(context.channel(), parser.header());
                InetSocketAddress client = parser.header().client();
                int limit = this.context.snapshot().limits().connectionsPerClient();
                if (BannedConnections.refuses(context.channel(), listener, this.context)) {
                    bytes.release();
                    refuse(context, ErrorCause.BANNED);
                } else if (client == null
                        // Skip the per-client connection limit, which a parent load balancer has already applied.
                        || listener.forParents()
                        || clients.admit(context.channel(), client.getAddress(), limit)) {
                    begin(context, bytes);
                } else {
                    bytes.release();
                    refuse(context, ErrorCause.CLIENT_CONNECTIONS);
                }
            }
            case NONE -> begin(context, bytes.readerIndex(start));
        }
    }

    /**
     * Hands the connection over to the next handlers, together with any received bytes that were not part of a PROXY
     * header.
     */
    private void begin(ChannelHandlerContext context, @Nullable ByteBuf bytes) {
        done = true;
        loop.removeFromSweep(this);
        Channel channel = context.channel();
        if (wait == Wait.FOR_A_WHILE) {
            // Pause reading until the TCP session has connected to an endpoint.
            channel.config().setAutoRead(false);
        }
        if (wait != Wait.NOT) {
            context.fireChannelActive();
        }
        if (consumed > 0 && channel.isActive()) {
            context.fireChannelRead(context.alloc().directBuffer(consumed).writeBytes(parser.taken(), 0, consumed));
        }
        if (bytes != null && bytes.isReadable() && channel.isActive()) {
            context.fireChannelRead(bytes);
        } else if (bytes != null) {
            bytes.release();
        }
        if (!context.isRemoved()) {
            context.pipeline().remove(this);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent && !done) {
            if (listener.forParents() && !parser.begun()) {
                // Close without connecting to the application. A parent load balancer that disconnects without sending
                // anything was only checking that the port is open.
                context.close();
                return;
            }
            if (parser.certain()) {
                refuse(context, ErrorCause.BAD_PROXY_HEADER);
                return;
            }
            begin(context, null);
        }
        context.fireUserEventTriggered(event);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        done = true;
        loop.removeFromSweep(this);
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (wait == Wait.NOT) {
            context.fireExceptionCaught(cause);
        } else {
            context.close();
        }
    }

    /**
     * Counts the error and closes the connection. No response is sent, because a peer that sends a malformed PROXY
     * header would not understand one.
     */
    private void refuse(ChannelHandlerContext context, ErrorCause cause) {
        done = true;
        loop.removeFromSweep(this);
        this.context.unattributed().countError(loop.index(), cause);
        context.close();
    }

    @Override
    public void sweep(long nowNanos) {
        ChannelHandlerContext present = ctx;
        if (present == null) {
            return;
        }
        long still = nowNanos - sinceNanos;
        if (parser.begun()) {
            if (still > context.snapshot().deadlines().clientHeader()) {
                refuse(present, ErrorCause.HEADER_TIMEOUT);
            }
        } else if (wait == Wait.FOR_A_WHILE && still > SILENCE_NANOS) {
            begin(present, null);
        } else if (wait == Wait.FOR_THE_CLIENT
                && still > context.snapshot().deadlines().clientIdle()) {
            present.close();
        } else {
            drain();
        }
    }

    @Override
    public void drain() {
        ChannelHandlerContext present = ctx;
        if (present != null
                && context.drains(listener)
                && wait != Wait.NOT
                && !parser.begun()
                && loop.tick() - sinceNanos > context.firstRequestNanos()) {
            present.close();
        }
    }

    /**
     * Returns the client's channel for memory accounting. Returns null if a TCP session is already running on the
     * channel, because the session accounts for the same memory.
     */
    @Override
    public @Nullable Channel clientChannel() {
        ChannelHandlerContext present = ctx;
        return present == null || wait == Wait.NOT ? null : present.channel();
    }

    @Override
    public void evict() {
        loop.removeFromSweep(this);
        abort();
    }

    @Override
    public void abort() {
        ChannelHandlerContext present = ctx;
        if (present != null) {
            present.close();
        }
    }
}
