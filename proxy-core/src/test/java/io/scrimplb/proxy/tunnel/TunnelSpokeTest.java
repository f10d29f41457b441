package io.scrimplb.proxy.tunnel;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.transport.stream.Http2Frames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A backend that has fallen behind, and therefore receives many streams in one read. */
class TunnelSpokeTest {
    private static final int CANCELLED = 500;
    private static final int WANTED = 150;

    @Test
    void aBacklogOpensSocketsOnlyForTheStreamsThatAreStillWanted() throws Exception {
        try (HttpEndpoint skipped = HttpEndpoint.named("skipped");
                HttpEndpoint wanted = HttpEndpoint.named("wanted");
                ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                TunnelSpoke spoke = new TunnelSpoke(
                        channel -> {},
                        asked -> new Destination.Sockets(List.of((asked.port() == 1 ? skipped : wanted).address())),
                        Long.MAX_VALUE,
                        TestTunnel.NO_TIMEOUTS)) {
            port.setSoTimeout(PATIENCE_MILLIS);
            byte[] backlog = backlog();
            spoke.follow(Set.of((InetSocketAddress) port.getLocalSocketAddress()));

            try (Socket tunnel = port.accept()) {
                tunnel.getOutputStream().write(backlog);

                await().until(() -> wanted.connections() == WANTED);
                assertThat(skipped.connections()).isZero();
            }
        }
    }

    /** Returns the frames of streams to port 1 that are reset at once, followed by streams to port 2. */
    private static byte[] backlog() throws Http2Exception {
        ByteBuf frames = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        Http2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
        for (int i = 0; i < CANCELLED + WANTED; i++) {
            int streamId = 2 * i + 1;
            TunnelTarget target = new TunnelTarget(0, i < CANCELLED ? 1 : 2);
            Http2Headers head =
                    new DefaultHttp2Headers().method(target.method()).authority(target.authority());
            Http2Frames.writeHeaders(frames, encoder, streamId, head, false);
            if (i < CANCELLED) {
                Http2Frames.reset(frames, streamId, Http2Error.CANCEL.code());
            }
        }
        byte[] bytes = ByteBufUtil.getBytes(frames);
        frames.release();
        return bytes;
    }
}
