package io.scrimplb.proxy.transport.relay;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Keeps the {@link ByteRelay} running when a write to the application fails. An application may reject an upload by
 * sending a response and then ceasing to read. That response must still reach the client.
 *
 * <p>The channel must have {@code AUTO_CLOSE} turned off.
 */
public class FailedWrites extends ChannelInboundHandlerAdapter {

    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        boolean writeFailed = ctx.channel().isActive() && ctx.channel().unsafe().outboundBuffer() == null;
        if (!writeFailed) {
            ctx.fireExceptionCaught(cause);
        }
    }
}
