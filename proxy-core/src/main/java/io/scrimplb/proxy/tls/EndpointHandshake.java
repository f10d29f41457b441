package io.scrimplb.proxy.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.scrimplb.proxy.transport.loop.Deadline;
import io.scrimplb.proxy.transport.loop.Loop;
import java.time.Duration;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the TLS handshake with an endpoint, and activates the handlers for the decrypted data once the handshake
 * succeeds. If the connection closes without close_notify (RFC 8446, 6.1), those handlers receive an error, because an
 * attacker may have truncated the response.
 */
final class EndpointHandshake extends ChannelInboundHandlerAdapter {
    private enum State {
        HANDSHAKING,
        FAILED,
        ESTABLISHED
    }

    private final Loop loop;
    private final Duration timeout;
    private final TlsRecordDecoder records;
    private final SslHandler engine;
    private final Consumer<Throwable> failed;
    private @Nullable Deadline deadline;
    private State state = State.HANDSHAKING;
    private boolean closeNotified;

    /**
     * @param timeout the handshake timeout, measured from now
     * @param failed called with the cause if the handshake fails
     */
    EndpointHandshake(
            Loop loop, Duration timeout, TlsRecordDecoder records, SslHandler engine, Consumer<Throwable> failed) {
        this.loop = loop;
        this.timeout = timeout;
        this.records = records;
        this.engine = engine;
        this.failed = failed;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        deadline = Deadline.start(
                loop, timeout, () -> fail(ctx, new ConnectTimeoutException("the TLS handshake timed out")));
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        // Do not forward channelActive yet. It is fired once the handshake has succeeded.
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent completion) {
            loop.tick();
            if (!completion.isSuccess()) {
                fail(ctx, EndpointTlsException.of(completion.cause()));
            } else if (state == State.HANDSHAKING) {
                state = State.ESTABLISHED;
                cancel();
                records.established(engine.engine().getSession().getProtocol());
                ctx.fireChannelActive();
            }
        } else if (event instanceof SslCloseCompletionEvent completion) {
            closeNotified |= completion.isSuccess();
            ctx.close();
        } else {
            ctx.fireUserEventTriggered(event);
        }
    }

    private void fail(ChannelHandlerContext ctx, Throwable cause) {
        if (state == State.HANDSHAKING) {
            state = State.FAILED;
            cancel();
            // Report the cause before closing, because the close event carries no reason.
            failed.accept(cause);
            ctx.close();
        }
    }

    private void cancel() {
        Deadline pending = deadline;
        deadline = null;
        if (pending != null) {
            pending.cancel();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        boolean broken = cause instanceof DecoderException && cause.getCause() instanceof SSLException;
        if (state != State.ESTABLISHED) {
            fail(ctx, EndpointTlsException.of(cause));
        } else if (broken) {
            ctx.fireExceptionCaught(cause.getCause());
            ctx.close();
        } else {
            ctx.fireExceptionCaught(cause);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (state != State.ESTABLISHED) {
            fail(
                    ctx,
                    EndpointTlsException.of(
                            new SSLException("the endpoint closed the connection during the TLS handshake")));
        } else if (!closeNotified) {
            ctx.fireExceptionCaught(new SSLException("the endpoint closed the connection without a TLS shutdown"));
        }
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        cancel();
    }
}
