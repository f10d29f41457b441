package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Passes on only the start of a client's unidirectional stream, which contains the stream type and settings, and
 * discards the rest. The rest is not needed, because push and the dynamic table are disabled. Discarding protects
 * memory, because after an error Netty's decoders would buffer all further input.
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
