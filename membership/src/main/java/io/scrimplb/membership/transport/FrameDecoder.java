package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Splits the input of a connection into {@link Frames} and enforces their size limits. Control frames go to the {@link ControlHandler},
 * messages go to {@link Connections}, and relay frames continue along the pipeline. Runs on the event loop.
 */
final class FrameDecoder extends ByteToMessageDecoder {
    /**
     * A received frame that belongs to a relayed connection.
     *
     * @param inTransit whether this member is the relay, as opposed to the destination
     */
    record RelayTraffic(boolean inTransit, RelayFrame frame) {}

    private final MemberConnection connection;
    private final ControlHandler control;
    private final Connections all;

    /** Bytes of the incomplete frame that are buffered now. */
    private int partialBytes;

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
        connection.liveness().read();
        if (in.readableBytes() < Frames.HEADER_BYTES) {
            incomplete(in.readableBytes());
            return;
        }
        int length = in.getInt(in.readerIndex());
        if (length < 1 || length > maxFrameBytes()) {
            throw new BadFrameException("invalid frame length " + length);
        }
        byte kind = in.getByte(in.readerIndex() + Integer.BYTES);
        if (kind < Frames.CONTROL || kind > highestKind()) {
            throw new BadFrameException("unexpected frame kind " + kind);
        }
        if (in.readableBytes() < Integer.BYTES + length) {
            incomplete(in.readableBytes());
            return;
        }
        connection.liveness().readWholeFrame();
        setPartialBytes(0);
        in.skipBytes(Frames.HEADER_BYTES);
        byte[] content = new byte[length - 1];
        in.readBytes(content);
        switch (kind) {
            case Frames.MESSAGE -> all.received(connection.peer(), content);
            case Frames.PING -> {
                if (connection.mayAnswer()) {
                    connection.send(Frames.PONG, new byte[0]);
                }
            }
            case Frames.PONG -> connection.liveness().answered(System.nanoTime());
            case Frames.TO_RELAY, Frames.FROM_RELAY ->
                out.add(new RelayTraffic(kind == Frames.TO_RELAY, RelayFrame.decode(content)));
            default -> control.received(ctx.channel(), content);
        }
    }

    /**
     * Returns the highest frame type that the peer may send. Until the handshake is done, only control frames are
     * allowed. A peer that is itself connected through a relay may not send relay frames.
     */
    private byte highestKind() {
        if (!connection.open()) {
            return Frames.CONTROL;
        }
        return connection.relayed() ? Frames.PONG : Frames.FROM_RELAY;
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        super.channelInactive(ctx);
        setPartialBytes(0);
    }

    /** Returns the current maximum frame size, excluding the length field. */
    private int maxFrameBytes() {
        if (!connection.open()) {
            return ControlCodec.MAX_BYTES;
        }
        RemoteMember peer = connection.peer();
        return peer.restricted() && !all.isViewed(peer) ? Frames.MAX_NEWCOMER_BYTES : Frames.MAX_MESSAGE_BYTES;
    }

    private void incomplete(int bytes) throws BadFrameException {
        setPartialBytes(bytes);
        if (all.tooManyPartialBytes() && !(connection.open() && all.isViewed(connection.peer()))) {
            throw new BadFrameException("too many incomplete frames");
        }
        connection.liveness().readPartOfFrame();
    }

    private void setPartialBytes(int bytes) {
        if (bytes != partialBytes) {
            all.addPartialBytes(bytes - partialBytes);
            partialBytes = bytes;
        }
    }
}
