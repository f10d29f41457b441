package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.DefaultHttp3DataFrame;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.http3.Http3DataFrame;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3GoAwayFrame;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.quic.BoringSSLContextOption;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamType;
import io.netty.handler.codec.quic.SslEarlyDataReadyEvent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** One HTTP/3 connection of a client that can also misbehave. */
public final class QuicPeer implements AutoCloseable {
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Long> goAways = new CopyOnWriteArrayList<>();
    private final Channel socket;
    private final Future<QuicChannel> connecting;
    private volatile boolean earlyData;

    /** Begins to connect. */
    public QuicPeer(InetSocketAddress proxy, String host, String... groups) throws InterruptedException {
        this(proxy, host, (groups.length == 0 ? tls() : tls().option(BoringSSLContextOption.GROUPS, groups)).build());
    }

    /** Begins to connect, and resumes a session if {@code context} has one. */
    public QuicPeer(InetSocketAddress proxy, String host, QuicSslContext context) throws InterruptedException {
        socket = new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .handler(Http3.newQuicClientCodecBuilder()
                        .sslEngineProvider(connection -> context.newEngine(connection.alloc(), host, 443))
                        .maxIdleTimeout(NEVER.toSeconds(), TimeUnit.SECONDS)
                        .initialMaxData(1 << 20)
                        .initialMaxStreamDataBidirectionalLocal(1 << 17)
                        .build())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();
        ChannelHandler control = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object frame) {
                if (frame instanceof Http3GoAwayFrame goAway) {
                    goAways.add(goAway.id());
                }
                ReferenceCountUtil.release(frame);
            }
        };
        ChannelHandler events = new ChannelInboundHandlerAdapter() {
            @Override
            public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                earlyData |= event instanceof SslEarlyDataReadyEvent;
                ctx.fireUserEventTriggered(event);
            }
        };
        connecting = QuicChannel.newBootstrap(socket)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(NEVER.toMillis()))
                .handler(new ChannelInitializer<QuicChannel>() {
                    @Override
                    protected void initChannel(QuicChannel connection) {
                        connection
                                .pipeline()
                                .addLast(events, new Http3ClientConnectionHandler(control, null, null, null, true));
                    }
                })
                .remoteAddress(proxy)
                .connect();
    }

    /** The TLS settings of a client that trusts the tests' CA. */
    public static QuicSslContextBuilder tls() {
        return QuicSslContextBuilder.forClient()
                .trustManager(TestAuthority.SHARED.certificate())
                .endpointIdentificationAlgorithm(null)
                .applicationProtocols("h3");
    }

    /** Whether the client was allowed to send requests before the end of the handshake. */
    public boolean hadEarlyData() {
        return earlyData;
    }

    /** Waits until the proxy has closed the connection. Fails if the connection ends by QUIC's idle timeout instead. */
    public void awaitClosedByProxy() throws Exception {
        QuicChannel connection = connection();
        connection.closeFuture().get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(connection.isTimedOut()).as("the connection has timed out").isFalse();
    }

    public QuicChannel connection() throws Exception {
        return connecting.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** The IDs of the GOAWAY frames so far. */
    public List<Long> goAways() {
        return goAways;
    }

    /**
     * Sends the head of a request, and leaves its stream open.
     *
     * @param fields names and values in turn
     */
    public Call open(String method, String authority, String path, String... fields) throws Exception {
        Http3Headers head = new DefaultHttp3Headers(false)
                .method(method)
                .scheme("https")
                .authority(authority)
                .path(path);
        for (int i = 0; i < fields.length; i += 2) {
            head.add(fields[i], fields[i + 1]);
        }
        Call call = new Call();
        call.stream = Http3.newRequestStream(connection(), call).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        call.written = call.stream.writeAndFlush(new DefaultHttp3HeadersFrame(head));
        return call;
    }

    /** Sends only the first byte of a HEADERS frame of ten bytes. */
    public Call openWithIncompleteHead() throws Exception {
        Call call = new Call();
        call.stream = connection()
                .createStream(QuicStreamType.BIDIRECTIONAL, call)
                .get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        call.written = call.stream.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {1, 10, 0}));
        return call;
    }

    /** Sends a whole request. */
    public Call get(String authority, String path, String... fields) throws Exception {
        return open("GET", authority, path, fields).end();
    }

    /** Waits until the proxy allows a further stream. */
    public QuicPeer awaitCredit() throws Exception {
        QuicChannel connection = connection();
        Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> connection.peerAllowedStreams(QuicStreamType.BIDIRECTIONAL) > 0 || !connection.isActive());
        return this;
    }

    @Override
    public void close() {
        if (connecting.isSuccess()) {
            connecting.getNow().close().awaitUninterruptibly(PATIENCE_MILLIS);
        }
        socket.close().awaitUninterruptibly();
        loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** A request and its response. */
    public static final class Call extends ChannelInboundHandlerAdapter {
        private final CompletableFuture<Http3Headers> head = new CompletableFuture<>();
        private final CompletableFuture<byte[]> body = new CompletableFuture<>();
        private final ByteArrayOutputStream received = new ByteArrayOutputStream();
        private QuicStreamChannel stream;
        private ChannelFuture written;
        private Http3Headers trailer = new DefaultHttp3Headers();

        public QuicStreamChannel stream() {
            return stream;
        }

        public ChannelFuture send(byte[] data) {
            written = stream.writeAndFlush(new DefaultHttp3DataFrame(Unpooled.wrappedBuffer(data)));
            return written;
        }

        public Call end() {
            // Netty would send FIN in front of the data that waits.
            written.addListener(done -> stream.shutdownOutput());
            return this;
        }

        /** As a browser does it. */
        public void cancel() {
            stream.shutdownInput(Http3ErrorCode.H3_REQUEST_CANCELLED.code()).awaitUninterruptibly();
        }

        public Http3Headers head() throws Exception {
            return head.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        }

        public int status() throws Exception {
            return Integer.parseInt(head().status().toString());
        }

        /** @throws java.util.concurrent.ExecutionException if the stream is reset */
        public byte[] body() throws Exception {
            return body.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        }

        /** Waits for the end of the response, and returns its trailer, which may be empty. */
        public Http3Headers trailer() throws Exception {
            body();
            return trailer;
        }

        /** Whether the response is complete or has failed. */
        public boolean hasEnded() {
            return body.isDone();
        }

        public String text() throws Exception {
            return new String(body(), StandardCharsets.UTF_8);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object frame) {
            if (frame instanceof Http3HeadersFrame fields) {
                if (!head.complete(fields.headers())) {
                    trailer = fields.headers();
                }
            } else if (frame instanceof Http3DataFrame data) {
                received.writeBytes(ByteBufUtil.getBytes(data.content()));
            }
            ReferenceCountUtil.release(frame);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event == ChannelInputShutdownReadComplete.INSTANCE) {
                body.complete(received.toByteArray());
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            head.completeExceptionally(cause);
            body.completeExceptionally(cause);
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            exceptionCaught(ctx, new IOException("the stream is closed"));
        }
    }
}
