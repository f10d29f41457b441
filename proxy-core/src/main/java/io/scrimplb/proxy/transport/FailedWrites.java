package io.scrimplb.proxy.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Keeps a failed write to an application from ending the {@link ByteRelay}. An application that rejects an upload may
 * have sent a response before it stopped reading, and that response must still be relayed. The channel must have {@code
 * AUTO_CLOSE} turned off.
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
