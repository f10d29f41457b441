package io.scrimplb.proxy.transport.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns each accepted connection to an event loop. The accepting loop keeps the connection unless it has clearly more
 * connections than another loop. Only one other loop is compared each time ("power of two choices", Mitzenmacher 2001),
 * so the cost is independent of the number of loops. Runs on the listening socket's loop.
 */
final class Acceptor extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(Acceptor.class);

    /**
     * Before closing a listening socket, we keep accepting until no connection has arrived for 1 ms. Closing resets any
     * connections still queued in the kernel.
     */
    private static final long QUIET_MILLIS = 1;

    /**
     * Maximum number of attempts to empty the backlog before closing the socket. Without a limit, a steady stream of
     * new connections would keep the socket open forever.
     */
    private static final int MAX_DRAIN_ATTEMPTS = 100;

    /** How long to stop accepting connections after an accept call has failed. */
    private static final long FAILURE_PAUSE_MILLIS = 1_000;

    /**
     * We normally accept one connection at a time, which saves a system call. If more than 5 ms pass between accepts,
     * the event loop may be busy. We then accept in batches to keep up.
     */
    private static final long SHORT_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int BATCH = 64;

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Loop own;
    private final List<Loop> loops;
    private final int slackDivisor;
    private final Function<Loop, ChannelHandler> connections;
    private int turn;
    private long accepted;
    private long readNanos = System.nanoTime();
    private boolean batches;
    private boolean closing;
    private long loggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;

    /**
     * Creates the acceptor for one listening socket.
     *
     * @param slackDivisor the tolerated imbalance between event loops. For example, 4 lets this loop keep about 25%
     *     more connections than another. Pass 0 for an even spread
     * @param connections creates the first handler for a new connection on the given loop
     */
    Acceptor(Loop own, List<Loop> loops, int slackDivisor, Function<Loop, ChannelHandler> connections) {
        this.own = own;
        this.loops = loops;
        this.slackDivisor = slackDivisor;
        this.connections = connections;
        this.turn = own.index();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        Channel connection = (Channel) message;
        accepted++;
        Loop loop = choose();
        loop.connectionOpened();
        try {
            connection.closeFuture().addListener(closed -> loop.connectionClosed());
            // Configure the socket. There is no need to set TCP_NODELAY, which Netty enables by default.
            EventLoops.limitBuffers(connection);
            loop.memory().watch(connection);
            connection.pipeline().addLast(connections.apply(loop));
            loop.executor().register(connection).addListener(done -> {
                if (!done.isSuccess()) {
                    dropped(connection, done.cause());
                }
            });
        } catch (RuntimeException e) {
            // Undo connectionOpened(). The close listener normally does that, but it will never run, because the
            // channel was not registered with an event loop.
            loop.connectionClosed();
            dropped(connection, e);
        }
    }

    private static void dropped(Channel connection, Throwable cause) {
        log.debug("could not register a connection: {}", String.valueOf(cause));
        connection.unsafe().closeForcibly();
    }

    private Loop choose() {
        if (loops.size() == 1) {
            return own;
        }
        if (++turn >= loops.size()) {
            turn = 0;
        }
        if (turn == own.index() && ++turn >= loops.size()) {
            turn = 0;
        }
        Loop other = loops.get(turn);
        int theirs = other.connections();
        int allowed = slackDivisor == 0 ? theirs : theirs + 1 + theirs / slackDivisor;
        return own.connections() > allowed ? other : own;
    }

    /**
     * Accepts the connections in the backlog and then closes the listening socket. Connections still in their TCP
     * handshake are not visible here and are reset. Call {@link ListeningSockets#refuseNew} first to avoid that.
     */
    void closeWhenEmpty(Channel socket) {
        acceptAtOnce(socket, ListeningSockets.BACKLOG);
        closing = true;
        poll(socket, 1);
    }

    private static void acceptAtOnce(Channel socket, int connections) {
        socket.config()
                .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
                .maxMessagesPerRead(connections);
    }

    private void poll(Channel socket, int polls) {
        long before = accepted;
        socket.eventLoop()
                .schedule(
                        () -> {
                            if (accepted == before || polls == MAX_DRAIN_ATTEMPTS) {
                                socket.close();
                            } else {
                                poll(socket, polls + 1);
                            }
                        },
                        QUIET_MILLIS,
                        TimeUnit.MILLISECONDS);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (closing) {
            ctx.close();
            return;
        }
        long now = own.tick();
        boolean slow = now - readNanos > SHORT_TURN_NANOS;
        readNanos = now;
        if (slow != batches) {
            batches = slow;
            acceptAtOnce(ctx.channel(), slow ? BATCH : 1);
        }
    }

    /**
     * Pauses accepting after a failure, which is usually caused by too many open files. Otherwise the pending
     * connection would fail again immediately.
     */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        Channel channel = ctx.channel();
        if (channel.config().isAutoRead()) {
            channel.eventLoop()
                    .schedule(() -> channel.config().setAutoRead(true), FAILURE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            channel.config().setAutoRead(false);
        }
        long now = System.nanoTime();
        own.memory().budget().reportConnectionShortage(now);
        if (now - loggedNanos >= LOG_INTERVAL_NANOS) {
            loggedNanos = now;
            log.warn(
                    "connections to {} cannot be accepted: {}; raise the limit of open files (ulimit -n) or lower"
                            + " limits.connections",
                    Endpoint.label((InetSocketAddress) channel.localAddress()),
                    cause.getMessage());
        }
    }
}
