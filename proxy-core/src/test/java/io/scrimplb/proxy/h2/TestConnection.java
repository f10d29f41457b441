package io.scrimplb.proxy.h2;

import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.transport.loop.Loop;
import java.time.Duration;

/** A connection that does nothing by itself. */
class TestConnection extends H2Connection<H2Stream> {
    TestConnection(H2Resources h2) {
        super(h2);
    }

    /** Resources of a loop without a snapshot. */
    static H2Resources resources(Loop loop) {
        ProxyContext context = new ProxyContext(
                () -> {
                    throw new IllegalStateException("there is no snapshot");
                },
                AccessLog.OFF,
                1,
                Duration.ZERO);
        return new H2Resources(new Exchange.Pool(loop, context), 1);
    }

    @Override
    void onHeaders(int streamId, FieldSection fields, boolean endsStream) {}

    @Override
    void resetByPeer(H2Stream stream, long errorCode) {}

    @Override
    void onSettings() {}

    @Override
    void streamClosed() {}

    @Override
    public void sent(int bytes) {}

    @Override
    public void onConnectionError(Http2Exception fault, boolean expected) {
        throw new IllegalStateException(fault);
    }

    @Override
    public void localEnded(Http2Stream stream) {}

    @Override
    public void sweep(long nowNanos) {}

    @Override
    public void drain() {}
}
