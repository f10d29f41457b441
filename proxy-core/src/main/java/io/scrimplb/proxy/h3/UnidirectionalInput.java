package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * The first handler of a client's unidirectional stream. It drops all but the beginning, which has the type and the settings. Nothing needs
 * the rest, because there is no push and no dynamic table. Netty's decoders would keep it without a limit after an error.
 */
final class UnidirectionalInput extends ChannelInboundHandlerAdapter {
    static final int MAX_BYTES = 512;

    private int leftBytes = MAX_BYTES;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        int wanted = Math.min(leftBytes, bytes.readableBytes());
        leftBytes -= wanted;
        if (wanted == 0) {
            bytes.release();
        } else {
            ctx.fireChannelRead(bytes.writerIndex(bytes.readerIndex() + wanted));
        }
    }
}
