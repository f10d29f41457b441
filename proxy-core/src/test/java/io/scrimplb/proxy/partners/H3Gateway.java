package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.DefaultHttp3DataFrame;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.DefaultHttp3SettingsFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.http3.Http3DataFrame;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.http3.Http3RequestStreamInboundHandler;
import io.netty.handler.codec.http3.Http3SettingsFrame;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;

/**
 * Lets an HTTP/1.1 client use HTTP/3 with a proxy, as {@link H2Gateway} does for HTTP/2: each of its connections becomes a QUIC
 * connection, and each request a stream. A reset stream ends the client's connection early. It leaves out {@code Alt-Svc}.
 */
public final class H3Gateway implements Gateway {
    private static final EventLoopGroup LOOP =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("H3Gateway", true), NioIoHandler.newFactory());
    private static final QuicSslContext TLS = QuicSslContextBuilder.forClient()
            .trustManager(TestAuthority.SHARED.certificate())
            .endpointIdentificationAlgorithm(null)
            .applicationProtocols("h3")
            .build();
    private static final int WINDOW_BYTES = 256 << 10;
    private static final int HEADER_BYTES = 1 << 20;

    private final AcceptingSocket accepting;

    /** @param proxy current UDP address of the proxy; empty after it is gone, while the test's clients may still connect */
    public H3Gateway(Supplier<Optional<InetSocketAddress>> proxy) {
        this.accepting = AcceptingSocket.start("H3Gateway", WINDOW_BYTES, (socket, number) -> {
            Optional<InetSocketAddress> there = proxy.get();
            if (there.isPresent()) {
                serve(socket, there.get());
            }
        });
    }

    @Override
    public AcceptingSocket accepting() {
        return accepting;
    }

    private static void serve(Socket socket, InetSocketAddress proxy) throws IOException {
        ChannelHandler codec = Http3.newQuicClientCodecBuilder()
                .sslEngineProvider(quic -> TLS.newEngine(quic.alloc(), "localhost", proxy.getPort()))
                .initialMaxData(WINDOW_BYTES)
                .initialMaxStreamDataBidirectionalLocal(WINDOW_BYTES)
                .build();
        Channel udp = new Bootstrap()
                .group(LOOP)
                .channel(NioDatagramChannel.class)
                .handler(codec)
                .bind(proxy.getAddress(), 0)
                .syncUninterruptibly()
                .channel();
        try {
            var settings = new DefaultHttp3SettingsFrame();
            settings.put(Http3SettingsFrame.HTTP3_SETTINGS_MAX_FIELD_SECTION_SIZE, (long) HEADER_BYTES);
            QuicChannel quic = await(QuicChannel.newBootstrap(udp)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, PATIENCE_MILLIS)
                    .handler(new Http3ClientConnectionHandler(null, null, null, settings, true))
                    .remoteAddress(proxy)
                    .connect());
            try {
                new Session(socket, quic).serve();
            } finally {
                quic.close(true, Http3ErrorCode.H3_NO_ERROR.code(), Unpooled.EMPTY_BUFFER)
                        .awaitUninterruptibly();
            }
        } finally {
            udp.close().awaitUninterruptibly();
        }
    }

    private static <T> T await(Future<T> future) throws IOException {
        if (!future.awaitUninterruptibly().isSuccess()) {
            throw new IOException(future.cause());
        }
        return future.getNow();
    }

    /** What the thread that writes to the client does next. */
    private interface Step {
        void run() throws IOException;
    }

    /** A connection. Its own thread reads from the client and sends frames; another thread writes the responses to the client. */
    private static final class Session {
        private final Socket socket;
        private final QuicChannel quic;
        private final BlockingQueue<Step> steps = new LinkedBlockingQueue<>();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        Session(Socket socket, QuicChannel quic) {
            this.socket = socket;
            this.quic = quic;
        }

        void serve() throws IOException {
            Thread responses = new Thread(this::writeResponses, "H3Gateway responses");
            responses.setDaemon(true);
            responses.start();
            quic.closeFuture().addListener(closed -> end("the connection ended"));
            WireReader reader = new WireReader(socket.getInputStream());
            for (Optional<MessageHead> head = reader.head(); head.isPresent(); head = reader.head()) {
                Response response = new Response(head.get());
                QuicStreamChannel stream = await(Http3.newRequestStreamBootstrap(quic, response)
                        .option(ChannelOption.AUTO_READ, false)
                        .create());
                stream.read();
                send(stream, head.get(), ReceivedBody.ofRequest(head.get(), reader), response);
                CompletableFuture.anyOf(response.complete, ended).join();
                if (head.get().lists("Connection", "close")) {
                    return;
                }
            }
        }

        private void send(QuicStreamChannel stream, MessageHead head, ReceivedBody body, Response response)
                throws IOException {
            Http3HeadersFrame headers = new DefaultHttp3HeadersFrame(new DefaultHttp3Headers(false));
            headers.headers()
                    .method(head.method())
                    .scheme("https")
                    .path(head.target())
                    .authority(head.value("Host"));
            Gateway.endToEnd(head).forEach(field -> headers.headers().add(field.name(), field.value()));
            boolean wanted = write(stream, headers, response);
            byte[] chunk = new byte[16_384];
            int count = body.read(chunk);
            if (count < 0 && body.framing() == ReceivedBody.Framing.CHUNKED) {
                // Without a DATA frame, the proxy would see no body if it read the head and the FIN together.
                wanted = wanted && write(stream, new DefaultHttp3DataFrame(Unpooled.EMPTY_BUFFER), response);
            }
            // After an early response, the rest of the body is read and dropped.
            for (; count >= 0; count = body.read(chunk)) {
                wanted = wanted
                        && write(stream, new DefaultHttp3DataFrame(Unpooled.copiedBuffer(chunk, 0, count)), response);
            }
            if (wanted && !body.trailers().isEmpty()) {
                Http3HeadersFrame trailers = new DefaultHttp3HeadersFrame(new DefaultHttp3Headers(false));
                for (String line : body.trailers()) {
                    String[] parts = line.split(":", 2);
                    trailers.headers().add(parts[0].toLowerCase(Locale.ROOT), parts[1].strip());
                }
                write(stream, trailers, response);
            }
            if (wanted) {
                stream.shutdownOutput();
            } else {
                stream.shutdownOutput(Http3ErrorCode.H3_NO_ERROR.code());
            }
        }

        /** Waits until the windows take the frame. False if the proxy does not want it. */
        private boolean write(QuicStreamChannel stream, Object frame, Response response) {
            CompletableFuture<Boolean> taken = new CompletableFuture<>();
            stream.writeAndFlush(frame).addListener(written -> taken.complete(written.isSuccess()));
            return Boolean.TRUE.equals(
                    CompletableFuture.anyOf(taken, response.complete, ended).join());
        }

        private void end(String reason) {
            steps.add(() -> {
                throw new IOException(reason);
            });
        }

        private void writeResponses() {
            try (socket) {
                while (true) {
                    steps.take().run();
                }
            } catch (IOException | InterruptedException e) {
                // The client sees the end of its connection.
            } finally {
                ended.complete(null);
            }
        }

        /** Reads a stream no faster than the client takes its response. */
        private final class Response extends Http3RequestStreamInboundHandler {
            final CompletableFuture<Void> complete = new CompletableFuture<>();
            private final Http1Response converted;
            private boolean finished;

            Response(MessageHead request) throws IOException {
                converted = new Http1Response(request, socket.getOutputStream());
            }

            @Override
            protected void channelRead(ChannelHandlerContext context, Http3HeadersFrame frame) {
                List<String> fields = new ArrayList<>();
                frame.headers().forEach(field -> fields.add(field.getKey() + ": " + field.getValue()));
                fields.removeIf(field -> field.startsWith("alt-svc: "));
                steps.add(() -> converted.headers(fields, false));
            }

            @Override
            protected void channelRead(ChannelHandlerContext context, Http3DataFrame frame) {
                byte[] bytes = ByteBufUtil.getBytes(frame.content());
                frame.release();
                steps.add(() -> converted.data(bytes));
            }

            @Override
            public void channelReadComplete(ChannelHandlerContext context) {
                steps.add(context::read);
            }

            @Override
            protected void channelInputClosed(ChannelHandlerContext context) {
                finished = true;
                steps.add(() -> {
                    converted.end();
                    complete.complete(null);
                });
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                channelInactive(context);
            }

            @Override
            public void channelInactive(ChannelHandlerContext context) {
                if (!finished) {
                    end("the stream was reset");
                }
            }
        }
    }
}
