package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * Checks a connection's first byte to see whether the peer uses TLS. Members use TLS only if they have a cluster
 * secret. The check gives a clear error when just one side has a secret.
 *
 * <p>This handler also limits the bytes received during the handshake. It stays first in the pipeline until the
 * handshake ends. Runs on the event loop.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    /**
     * Maximum number of bytes that a peer may send during connection setup. A normal setup takes less than 4,000 bytes,
     * including TLS.
     */
    static final int MAX_BYTES = 32 * 1024;

    /** Types of TLS records (RFC 8446, 5.1). */
    private static final int TLS_ALERT = 21;

    private static final int TLS_HANDSHAKE = 22;

    /**
     * The first byte of every unencrypted frame. A frame starts with its four-byte length, which is below 16 MiB, so
     * this byte is zero.
     */
    private static final int PLAIN = 0;

    private final MemberConnection connection;
    private final Connections connections;
    private final @Nullable Tunnels tunnels;
    private boolean detected;
    private int bytes;

    /**
     * Creates the detector.
     *
     * @param tunnels provides the TLS handler for incoming connections; null if the cluster has no secret and therefore
     *     does not use TLS
     */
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
            connection.closeForViolation(
                    "the peer sent more than " + MAX_BYTES + " bytes before completing the handshake");
            return;
        }
        if (!detected) {
            detected = true;
            int first = in.getUnsignedByte(in.readerIndex());
            boolean tls = first == TLS_HANDSHAKE || first == TLS_ALERT;
            if (!tls && first != PLAIN) {
                ReferenceCountUtil.release(msg);
                connection.closeForViolation("the peer does not use the cluster protocol");
                return;
            }
            connections.advanced(connection, HandshakeLimit.Stage.SILENT, HandshakeLimit.Stage.HANDSHAKE);
            if (tls != (tunnels != null)) {
                ReferenceCountUtil.release(msg);
                refuse();
                return;
            }
            if (tunnels != null && !connection.dialled()) {
                ctx.pipeline().addAfter(ctx.name(), null, tunnels.server());
            }
        }
        ctx.fireChannelRead(msg);
    }

    /**
     * Rejects the connection because one side has a cluster secret and the other does not. Any refusal message is sent
     * unencrypted.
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
