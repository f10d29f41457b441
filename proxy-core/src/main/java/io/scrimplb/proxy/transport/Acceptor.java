package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.scrimplb.proxy.endpoint.Endpoint;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns each connection of a listening socket to an event loop: the loop that accepted it, unless that one has clearly more
 * client connections than another one. Compares with one other loop in turn ("power of two choices", Mitzenmacher 2001), so the
 * cost does not grow with the number of loops. Runs on the socket's loop.
 */
final class Acceptor extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(Acceptor.class);

    /** Time to wait for further connections before a socket is closed. */
    private static final long QUIET_MILLIS = 1;

    /** A busy socket is closed after this many waits. */
    private static final int MOST_LOOKS = 100;

    /** Pause after a failure. */
    private static final long FAILURE_PAUSE_MILLIS = 1_000;

    /**
     * While a socket is read more often than this, each read takes one connection, which spares the system call that finds no further one.
     * A loop with longer turns would leave new clients waiting for a turn each, so it takes up to {@link #BATCH}.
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
     * @param slackDivisor this loop may have one connection more than another one, plus that number divided by this; 0 if
     *     it may not have more
     * @param connections creates the first handler of a connection, for the loop that serves it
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
            // Netty disables Nagle's algorithm by default.
            EventLoops.limitBuffers(connection);
            loop.memory().watch(connection);
            connection.pipeline().addLast(connections.apply(loop));
            loop.executor().register(connection).addListener(done -> {
                if (!done.isSuccess()) {
                    dropped(connection, done.cause());
                }
            });
        } catch (RuntimeException e) {
            // It was never registered, so its close is not reported.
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
     * Closes the listening socket after the connections that the kernel has completed are accepted; closing resets the others.
     * A connection in the middle of its TCP handshake cannot be seen from here and is reset. Call {@link
     * ListeningSockets#refuseNew} first to avoid that.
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
                            if (accepted == before || polls == MOST_LOOKS) {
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
     * A connection could not be accepted, mostly because there are too many open files. Pauses, because the waiting connection
     * would be reported again immediately.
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
