package io.scrimplb.app.it.forwarding;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.DefaultHttp3DataFrame;
import io.netty.handler.codec.http3.DefaultHttp3HeadersFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3HeadersFrame;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamType;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Hostile HTTP/3 clients. Each has an address of its own in 127.0.0.0/8, which is not that of honest clients. */
final class Http3Flood implements AutoCloseable {
    private static final int PACKETS_OF_A_SENDER = 25;
    private static final int STREAMS = 100;
    /** A load balancer without room does not answer. */
    private static final int REFUSED_SECONDS = 2;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final QuicSslContext tls;
    private final ByteBuf upload =
            Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(ByteBuffer.allocateDirect(256 << 10)));
    private final InetSocketAddress target;
    private final String host;
    private final List<QuicChannel> open = new ArrayList<>();
    private int senders;

    Http3Flood(int port, String host) {
        this(port, host, 0);
    }

    /** @param extraBytes by how much each ClientHello is enlarged */
    Http3Flood(int port, String host, int extraBytes) {
        this.tls = QuicSslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .applicationProtocols(("h3" + ",x".repeat(extraBytes / 2)).split(","))
                .build();
        this.target = new InetSocketAddress("127.0.0.1", port);
        this.host = host;
    }

    /** Sends real first packets, and never reads an answer, like somebody who forges the sender. */
    void firstPackets(int count) throws InterruptedException {
        for (int sent = 0; sent < count; sent += PACKETS_OF_A_SENDER) {
            Channel udp = socket(false);
            for (int i = 0; i < PACKETS_OF_A_SENDER; i++) {
                var unused = connect(udp);
            }
            // The packets leave within the tasks that the loop has by now, or those that these add.
            for (int i = 0; i < 3; i++) {
                loop.submit(() -> {}).sync();
            }
            udp.close().sync();
        }
    }

    /**
     * Opens a connection with many uploads that never end and downloads that it does not read.
     *
     * @return false if it got no connection
     */
    boolean streams(String uploadPath, String downloadPath) throws InterruptedException {
        Future<QuicChannel> connected = connect(socket(true));
        if (!connected.await(REFUSED_SECONDS, TimeUnit.SECONDS)) {
            return false;
        }
        if (connected.isSuccess()) {
            open.add(connected.getNow());
        }
        for (int i = 0; i < STREAMS && connected.isSuccess(); i++) {
            boolean uploads = i % 4 != 0;
            Future<QuicStreamChannel> opened = Http3.newRequestStreamBootstrap(connected.getNow(), new Silent())
                    .option(ChannelOption.AUTO_READ, false)
                    .create()
                    .await();
            if (!opened.isSuccess()) {
                break;
            }
            Http3HeadersFrame head = new DefaultHttp3HeadersFrame();
            head.headers()
                    .scheme("https")
                    .authority(host)
                    .method(uploads ? "POST" : "GET")
                    .path(uploads ? uploadPath : downloadPath);
            QuicStreamChannel stream = opened.getNow();
            var unused = stream.writeAndFlush(head);
            unused = uploads
                    ? stream.writeAndFlush(new DefaultHttp3DataFrame(upload.duplicate()))
                    : stream.shutdownOutput();
        }
        return connected.isSuccess();
    }

    /** Keeps starting handshakes from one address. It proves the address if it is asked to, and ignores other answers. */
    void unfinishedHandshakes(int perSecond) throws InterruptedException {
        Channel udp = socket(true);
        udp.pipeline().addFirst(new SimpleChannelInboundHandler<DatagramPacket>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
                boolean retry = (packet.content().getByte(0) & 0xb0) == 0xb0;
                if (retry) {
                    context.fireChannelRead(packet.retain());
                }
            }
        });
        var unused = loop.scheduleAtFixedRate(() -> connect(udp), 0, 1_000 / perSecond, TimeUnit.MILLISECONDS);
    }

    /** Opens connections from one address, and resets all the streams that each of them allows. */
    void resets(int connections) throws Exception {
        Channel udp = socket(true);
        for (int i = 0; i < connections; i++) {
            QuicChannel connection = connect(udp).get();
            open.add(connection);
            loop.submit(() -> resetAllowedStreams(connection)).sync();
        }
    }

    private static void resetAllowedStreams(QuicChannel connection) {
        for (long i = connection.peerAllowedStreams(QuicStreamType.BIDIRECTIONAL); i > 0; i--) {
            QuicStreamChannel stream = connection
                    .createStream(QuicStreamType.BIDIRECTIONAL, new Silent())
                    .getNow();
            if (stream != null) {
                var unused = stream.shutdown(Http3ErrorCode.H3_REQUEST_CANCELLED.code());
            }
        }
    }

    /** Connects like an honest client, and returns the certificate that it gets. */
    Certificate certificate() throws Exception {
        return connect(socket(true)).get().sslEngine().getSession().getPeerCertificates()[0];
    }

    private Channel socket(boolean reads) throws InterruptedException {
        senders++;
        return new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .option(ChannelOption.AUTO_READ, reads)
                .handler(Http3.newQuicClientCodecBuilder()
                        .sslEngineProvider(quic -> tls.newEngine(quic.alloc(), host, target.getPort()))
                        .initialMaxData(1 << 20)
                        .initialMaxStreamDataBidirectionalLocal(4096)
                        .build())
                .bind("127.1." + (senders >> 8) + "." + (senders & 0xFF), 0)
                .sync()
                .channel();
    }

    private Future<QuicChannel> connect(Channel udp) {
        return QuicChannel.newBootstrap(udp)
                .handler(new Http3ClientConnectionHandler())
                .remoteAddress(target)
                .connect();
    }

    private static final class Silent extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            // The load balancer may reset what it has no room for.
        }
    }

    @Override
    public void close() {
        open.forEach(connection -> connection
                .close(true, Http3ErrorCode.H3_NO_ERROR.code(), Unpooled.EMPTY_BUFFER)
                .awaitUninterruptibly());
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
