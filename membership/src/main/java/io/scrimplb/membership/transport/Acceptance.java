package io.scrimplb.membership.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sets up the connections that the cluster port accepts, on the port's own event loop. This class replaces Netty's
 * acceptor, which can get stuck when memory runs out. After a failure, Netty pauses accepting and then schedules a timer
 * to resume. If the timer cannot be allocated, the pause never ends. See also {@link ClusterEventLoops}.
 */
final class Acceptance extends ChannelInboundHandlerAdapter {
    /** How long to pause after accept() fails. Without a pause, retrying would be a busy loop. */
    private static final long PAUSE_MILLIS = 1_000;

    private final Consumer<Channel> prepare;

    /** @param prepare adds the first handler to a connection before it is registered */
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
        if (cause instanceof OutOfMemoryError) {
            // After a pause, there might be no memory to resume.
            return;
        }
        Channel socket = context.channel();
        if (socket.config().isAutoRead()) {
            // Pause accepting for a moment. Schedule the resumption first, so that a failure to schedule it cannot
            // leave the port paused forever.
            socket.eventLoop().schedule(() -> socket.config().setAutoRead(true), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            socket.config().setAutoRead(false);
        }
        context.fireExceptionCaught(cause);
    }
}
