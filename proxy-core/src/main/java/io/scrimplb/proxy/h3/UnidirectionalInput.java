package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Discards all but the first bytes of a client's unidirectional stream. The first bytes contain the stream type and
 * settings. We need nothing else, because server push and the QPACK dynamic table are disabled.
 *
 * <p>Without this handler, Netty's decoders would buffer unlimited input after an error.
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
