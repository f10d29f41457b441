package io.scrimplb.membership.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Stands between a stranger and the TLS library until the handshake ends. It forwards only complete records, after
 * checking each ClientHello and waiting in the {@link HandshakeQueue}. Input therefore waits as plain bytes, which
 * {@link ProtocolDetector} limits, rather than in parsed form. Runs on the event loop.
 */
final class IncomingHandshake extends ChannelInboundHandlerAdapter {
    /** A member needs fewer than ten records. */
    private static final int MAX_RECORDS = 32;

    private static final int HEADER_BYTES = 5;
    private static final int CHANGE_CIPHER_SPEC = 20;
    private static final int HANDSHAKE = 22;
    private static final int APPLICATION_DATA = 23;

    /** Creates the TLS handler that a ClientHello asks for, or returns null if that service is not available. */
    interface TlsChoice {
        @Nullable
        SslHandler choose(ByteBuf hello, Executor computations) throws SSLException;
    }

    private final HandshakeQueue queue;
    private final Executor threads;
    private final TlsChoice choice;
    private final ByteBuf input = Unpooled.buffer(0);
    private Object source = "";

    /** The length of the checked records at the start of {@link #input}. */
    private int checkedBytes;

    private int records;
    private int computations;
    private @Nullable Runnable waitingStep;
    private @Nullable SslHandler tls;

    IncomingHandshake(HandshakeQueue queue, Executor threads, TlsChoice choice) {
        this.queue = queue;
        this.threads = threads;
        this.choice = choice;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (ctx.channel().remoteAddress() instanceof InetSocketAddress remote) {
            source = HandshakeLimit.prefix(remote.getAddress());
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws BadFrameException {
        ByteBuf bytes = (ByteBuf) message;
        try {
            input.writeBytes(bytes);
        } finally {
            bytes.release();
        }
        if (isEstablished()) {
            ctx.pipeline().remove(this);
            return;
        }
        checkRecords();
        if (checkedBytes == 0 || waitingStep != null) {
            return;
        }
        if (computations > 0) {
            // It is still this handshake's turn.
            passRecords(ctx);
        } else {
            waitingStep = () -> passRecords(ctx);
            queue.add(source, waitingStep, tls != null);
        }
    }

    private boolean isEstablished() {
        return tls != null && tls.handshakeFuture().isSuccess();
    }

    /** In TLS 1.3, a client's only handshake records in clear text are its first and its retried ClientHello. */
    private void checkRecords() throws BadFrameException {
        while (input.readableBytes() - checkedBytes >= HEADER_BYTES) {
            int type = input.getUnsignedByte(checkedBytes);
            int length = input.getUnsignedShort(checkedBytes + 3);
            if (type < CHANGE_CIPHER_SPEC || type > APPLICATION_DATA || records == MAX_RECORDS) {
                throw new BadFrameException("unexpected TLS record");
            }
            if (type == HANDSHAKE && length > MemberHello.MAX_BYTES) {
                throw new BadFrameException("the TLS ClientHello has more than " + MemberHello.MAX_BYTES + " bytes");
            }
            if (input.readableBytes() - checkedBytes < HEADER_BYTES + length) {
                return;
            }
            if (type == HANDSHAKE) {
                MemberHello.check(input.slice(checkedBytes + HEADER_BYTES, length));
            }
            records++;
            checkedBytes += HEADER_BYTES + length;
        }
    }

    private void passRecords(ChannelHandlerContext ctx) {
        waitingStep = null;
        if (!ctx.channel().isActive() || (tls == null && !addTls(ctx))) {
            return;
        }
        ByteBuf checked = input.readBytes(checkedBytes);
        input.discardReadBytes().capacity(input.readableBytes());
        checkedBytes = 0;
        ctx.fireChannelRead(checked);
        ctx.fireChannelReadComplete();
    }

    private boolean addTls(ChannelHandlerContext ctx) {
        try {
            tls = choice.choose(input, task -> compute(ctx, task));
        } catch (SSLException | RuntimeException e) {
            ctx.fireExceptionCaught(e);
            return false;
        }
        if (tls == null) {
            // Log nothing, since this is normal while a load balancer is starting.
            ctx.close();
            return false;
        }
        ctx.pipeline().addAfter(ctx.name(), TlsHandshakes.HANDLER, tls);
        return true;
    }

    private void compute(ChannelHandlerContext ctx, Runnable task) {
        if (isEstablished()) {
            // An established tunnel runs on another event loop, and must not touch the queue.
            threads.execute(task);
            return;
        }
        Executor loop = ctx.executor();
        threads.execute(() -> {
            try {
                task.run();
            } finally {
                endComputation(loop);
            }
        });
        computations++;
        queue.computationStarted();
    }

    private void endComputation(Executor loop) {
        try {
            loop.execute(() -> {
                computations--;
                queue.computationEnded();
            });
        } catch (RejectedExecutionException stopping) {
            // The queue ends with the event loop.
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (waitingStep != null) {
            queue.remove(source, waitingStep);
        }
        if (isEstablished() && input.isReadable() && ctx.channel().isActive()) {
            ctx.fireChannelRead(input.copy());
        }
        input.release();
    }
}
