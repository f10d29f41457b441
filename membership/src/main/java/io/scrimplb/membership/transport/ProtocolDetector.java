package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * First in the pipeline until the connection is open. Tells TLS from plain frames by the first byte, so that members
 * with and without a secret can tell each other why they cannot connect. Limits the bytes before the connection is
 * open. On the event loop.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    /** Most bytes before a connection is open. The TLS handshake and the introduction take less than 4,000. */
    static final int MAX_BYTES = 32 * 1024;

    /** Types of TLS records (RFC 8446, 5.1). */
    private static final int TLS_ALERT = 21;

    private static final int TLS_HANDSHAKE = 22;

    /** First byte of a plain frame: the highest byte of its length, which is below 16 MiB. */
    private static final int PLAIN = 0;

    private final MemberConnection connection;
    private final Connections connections;
    private final @Nullable Tunnels tunnels;
    private boolean detected;
    private int bytes;

    /** @param tunnels null in a cluster without a secret */
    ProtocolDetector(MemberConnection connection, Connections connections, @Nullable Tunnels tunnels) {
        this.connection = connection;
        this.connections = connections;
        this.tunnels = tunnels;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object msg) {
        ByteBuf in = (ByteBuf) msg;
        if (connection.closed() || !in.isReadable()) {
            ReferenceCountUtil.release(msg);
            return;
        }
        bytes += in.readableBytes();
        if (bytes > MAX_BYTES) {
            ReferenceCountUtil.release(msg);
            connection.bad("the peer sent more than " + MAX_BYTES + " bytes before completing the handshake");
            return;
        }
        if (!detected) {
            detected = true;
            int first = in.getUnsignedByte(in.readerIndex());
            boolean tls = first == TLS_HANDSHAKE || first == TLS_ALERT;
            if (!tls && first != PLAIN) {
                ReferenceCountUtil.release(msg);
                connection.bad("the peer does not use the cluster protocol");
                return;
            }
            connections.advanced(connection, HandshakeLimit.Stage.SILENT, HandshakeLimit.Stage.HANDSHAKE);
            if (tls != (tunnels != null)) {
                ReferenceCountUtil.release(msg);
                refuse();
                return;
            }
            if (tunnels != null && !connection.dialled()) {
                // Not earlier: a silent connection costs almost nothing this way.
                ctx.pipeline().addAfter(ctx.name(), TlsHandshakes.HANDLER, tunnels.server(MAX_BYTES));
            }
        }
        ctx.fireChannelRead(msg);
    }

    /**
     * One side has a secret and the other has none. Refusals are sent as plain frames, even by a member with a secret.
     */
    private void refuse() {
        boolean secured = tunnels != null;
        if (connection.dialled()) {
            connection.fail(DialResult.of(secured ? DialResult.Outcome.NO_SECRET : DialResult.Outcome.SECRET_WANTED));
        } else {
            connection.refuse(secured ? RefusalReason.SECRET_WANTED : RefusalReason.NO_SECRET, "");
        }
    }
}
