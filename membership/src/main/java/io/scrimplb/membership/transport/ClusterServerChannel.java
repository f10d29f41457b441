package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A listening socket that survives an {@link OutOfMemoryError}. Netty closes the socket if it has no memory to accept a
 * connection, and no member can connect any more. This one stays open and accepts the next connection. See {@link ClusterEventLoops}.
 */
final class ClusterServerChannel extends NioServerSocketChannel {
    /** Pause after a failure, ms. Without it, the waiting connections would be reported again at once. */
    private static final long PAUSE_MILLIS = 1_000;

    ClusterServerChannel() {
        // Before Netty's own handler, which stops accepting and then needs memory to resume.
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
     * Accepts connections on its own event loop.
     *
     * @param prepare adds the first handler to a connection, before the event loop takes it
     */
    ClusterServerChannel(Consumer<Channel> prepare) {
        this();
        pipeline().addLast(new Acceptance(prepare));
    }

    /**
     * Replaces Netty's acceptor. That one pauses for a second after any failure, and never resumes if there is no
     * memory for the timer.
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
                // Usually out of memory. Without this the client would wait forever.
                connection.unsafe().closeForcibly();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Channel socket = context.channel();
            if (socket.config().isAutoRead()) {
                // In this order: if there is no memory for the timer, it continues at once.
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
