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
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.transport.stream.Http2Frames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Which connections a load balancer can make a backend open. */
class TunnelSpokeTest {
    private static final int CANCELLED = 500;
    private static final int WANTED = 150;

    /** A backend that has fallen behind receives many streams in one read. */
    @Test
    void aBacklogOpensSocketsOnlyForTheStreamsThatAreStillWanted() throws Exception {
        try (HttpEndpoint skipped = HttpEndpoint.named("skipped");
                HttpEndpoint wanted = HttpEndpoint.named("wanted");
                ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                TunnelSpoke spoke = new TunnelSpoke(
                        SocketApi.best(),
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

    @Test
    void aTargetIsAHostNumberAndAPortButNeverAnAddressOrAName() throws Exception {
        List<TunnelTarget> asked = new CopyOnWriteArrayList<>();
        TunnelTarget last = new TunnelTarget(0, 1);
        try (ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                TunnelSpoke spoke = new TunnelSpoke(
                        SocketApi.best(),
                        channel -> {},
                        target -> {
                            asked.add(target);
                            return Destination.NONE;
                        },
                        Long.MAX_VALUE,
                        TestTunnel.NO_TIMEOUTS)) {
            port.setSoTimeout(PATIENCE_MILLIS);
            spoke.follow(Set.of((InetSocketAddress) port.getLocalSocketAddress()));

            try (Socket tunnel = port.accept()) {
                tunnel.getOutputStream()
                        .write(streams(
                                "CONNECT 127.0.0.1:22",
                                "CONNECT [::1]:22",
                                "CONNECT example.com:80",
                                "CONNECT localhost",
                                "GET localhost:80",
                                "CONNECT 1f:80",
                                DatagramFrames.METHOD + " localhost:53",
                                last.method() + " " + last.authority()));

                await().until(() -> asked.contains(last));
                assertThat(asked).containsExactly(new TunnelTarget(0x1f, 80), new TunnelTarget(0, 53, true), last);
            }
        }
    }

    /** @param requests the method and the authority of each stream */
    private static byte[] streams(String... requests) throws Http2Exception {
        ByteBuf frames = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        Http2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
        for (int i = 0; i < requests.length; i++) {
            String[] parts = requests[i].split(" ", 2);
            Http2Headers head = new DefaultHttp2Headers().method(parts[0]).authority(parts[1]);
            Http2Frames.writeHeaders(frames, encoder, 2 * i + 1, head, false);
        }
        byte[] bytes = ByteBufUtil.getBytes(frames);
        frames.release();
        return bytes;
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
