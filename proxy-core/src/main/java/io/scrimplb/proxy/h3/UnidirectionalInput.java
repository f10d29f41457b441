package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Passes on only the first {@code MAX_BYTES} of an HTTP/3 client's unidirectional stream. This bounds memory use, since
 * Netty's decoders buffer input without limit after an error.
 *
 * <p>Discarding the rest is safe. We need only the stream type and the settings, which come first, because server push
 * and the QPACK dynamic table are disabled.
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
