package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A listening socket that stays open after an {@link OutOfMemoryError}. Netty's standard socket closes if memory runs
 * out while accepting a connection, which would lock out all other members. See also {@link ClusterEventLoops}.
 */
final class ClusterServerChannel extends NioServerSocketChannel {
    /** How long to pause after accept() fails. Without a pause, retrying would be a busy loop. */
    private static final long PAUSE_MILLIS = 1_000;

    ClusterServerChannel() {
        // Swallow an OutOfMemoryError before Netty's own handler sees it. That handler would stop accepting
        // connections, and might then lack the memory to resume.
        pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                if (!(cause instanceof OutOfMemoryError)) {
                    context.fireExceptionCaught(cause);
                }
            }
        });
    }

    /**
     * Creates a channel that registers accepted connections with its own event loop.
     *
     * @param prepare adds the first handler to a connection before it is registered
     */
    ClusterServerChannel(Consumer<Channel> prepare) {
        this();
        pipeline().addLast(new Acceptance(prepare));
    }

    /**
     * Sets up accepted connections. This class replaces Netty's acceptor, which can get stuck when memory runs out.
     * After a failure, Netty pauses accepting and then schedules a timer to resume. If the timer cannot be allocated,
     * the pause never ends.
     */
    private static final class Acceptance extends ChannelInboundHandlerAdapter {
        private final Consumer<Channel> prepare;

        Acceptance(Consumer<Channel> prepare) {
            this.prepare = prepare;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            Channel connection = (Channel) message;
            try {
                prepare.accept(connection);
                context.channel().eventLoop().register(connection).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
            } catch (RuntimeException | Error e) {
                // Setup failed, usually for lack of memory. Close the socket, or the client would wait forever.
                connection.unsafe().closeForcibly();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Channel socket = context.channel();
            if (socket.config().isAutoRead()) {
                // Pause accepting for a moment. Schedule the resumption first, so that a failure to schedule it cannot
                // leave the port paused forever.
                socket.eventLoop()
                        .schedule(() -> socket.config().setAutoRead(true), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
                socket.config().setAutoRead(false);
            }
            context.fireExceptionCaught(cause);
        }
    }

    @Override
    protected boolean closeOnReadError(Throwable cause) {
        return !(cause instanceof OutOfMemoryError) && super.closeOnReadError(cause);
    }
}
