package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Splits the input of a connection into {@link Frames} and enforces their size limits. Control frames go to the {@link
 * ControlHandler}, and messages to {@link Connections}. Runs on the event loop.
 */
final class FrameDecoder extends ByteToMessageDecoder {

    private final MemberConnection connection;
    private final ControlHandler control;
    private final Connections all;

    FrameDecoder(MemberConnection connection, ControlHandler control, Connections all) {
        this.connection = connection;
        this.control = control;
        this.all = all;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws Exception {
        if (connection.closed()) {
            in.skipBytes(in.readableBytes());
            return;
        }
        connection.markRead();
        if (in.readableBytes() < Frames.HEADER_BYTES) {
            return;
        }
        int length = in.getInt(in.readerIndex());
        if (length < 1 || length > (connection.open() ? Frames.MAX_MESSAGE_BYTES : ControlCodec.MAX_BYTES)) {
            throw new BadFrameException("invalid frame length " + length);
        }
        byte kind = in.getByte(in.readerIndex() + Integer.BYTES);
        if (kind != Frames.CONTROL && !(kind == Frames.MESSAGE && connection.open())) {
            throw new BadFrameException("unexpected frame kind " + kind);
        }
        if (in.readableBytes() < Integer.BYTES + length) {
            return;
        }
        in.skipBytes(Frames.HEADER_BYTES);
        byte[] content = new byte[length - 1];
        in.readBytes(content);
        if (kind == Frames.MESSAGE) {
            all.received(connection.peer(), content);
        } else {
            control.received(ctx.channel(), content);
        }
    }
}
