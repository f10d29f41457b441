package io.scrimplb.app.it.forwarding;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ClientConnectionHandler;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Completes QUIC handshakes, and then writes its own packets (RFC 9001, 5) with single bytes of requests behind gaps. */
final class FragmentFlood implements AutoCloseable {
    private static final int ID_BYTES = 16;
    private static final int HEADER_BYTES = 1 + ID_BYTES + Integer.BYTES;
    private static final int FRAMES = 190;
    private static final int FRAME_BYTES = 6;

    /** The offsets of so many fragments fit into two bytes. */
    private static final int FRAGMENTS_OF_A_STREAM = 8_000;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final InetSocketAddress target;
    private final String host;
    private int senders;

    FragmentFlood(int port, String host) {
        this.target = new InetSocketAddress("127.0.0.1", port);
        this.host = host;
    }

    /**
     * Sends up to 650 packets of 1,177 bytes on a new connection, which it leaves open.
     *
     * @return false if it got no connection
     */
    boolean send(int packets) throws Exception {
        CompletableFuture<byte[]> secret = new CompletableFuture<>();
        CompletableFuture<byte[]> id = new CompletableFuture<>();
        QuicSslContext tls = QuicSslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .applicationProtocols("h3")
                .keylog((engine, line) -> {
                    if (line.startsWith("CLIENT_TRAFFIC_SECRET_0")) {
                        secret.complete(HexFormat.of().parseHex(line.substring(line.lastIndexOf(' ') + 1)));
                    }
                })
                .build();
        Channel udp = new Bootstrap()
                .group(loop)
                .channel(NioDatagramChannel.class)
                .handler(Http3.newQuicClientCodecBuilder()
                        .sslEngineProvider(quic -> tls.newEngine(quic.alloc(), host, target.getPort()))
                        .initialMaxData(1 << 20)
                        .build())
                .bind("127.2.0." + (1 + senders++ % 250), 0)
                .sync()
                .channel();
        udp.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                ByteBuffer datagram = ((DatagramPacket) message).content().nioBuffer();
                if (datagram.remaining() > ID_BYTES && datagram.get() >= 0) {
                    byte[] destination = new byte[ID_BYTES];
                    datagram.get(destination);
                    id.complete(destination);
                }
                var unused = context.write(message, promise);
            }
        });
        var unused = QuicChannel.newBootstrap(udp)
                .handler(new Http3ClientConnectionHandler())
                .remoteAddress(target)
                .connect();
        if (id.completeOnTimeout(null, 2, TimeUnit.SECONDS).get() == null) {
            return false;
        }
        // The library would end the connection if it read acknowledgements for packets that it has not sent.
        udp.config().setAutoRead(false);
        for (int i = 0; i < packets; i++) {
            byte[] packet = packet(secret.get(), id.get(), i);
            udp.pipeline()
                    .firstContext()
                    .writeAndFlush(new DatagramPacket(Unpooled.wrappedBuffer(packet), target))
                    .sync();
            // Paces the packets, so that they fit into the receiver's socket.
            LockSupport.parkNanos(300_000);
        }
        return true;
    }

    private static byte[] packet(byte[] secret, byte[] id, int index) throws GeneralSecurityException {
        ByteBuffer frames = ByteBuffer.allocate(FRAMES * FRAME_BYTES);
        for (int fragment = index * FRAMES; frames.hasRemaining(); fragment++) {
            // STREAM with an offset and a length.
            frames.put((byte) 0x0e)
                    .put((byte) (fragment / FRAGMENTS_OF_A_STREAM * 4))
                    .putShort((short) (0x4001 + fragment % FRAGMENTS_OF_A_STREAM * 2))
                    .put((byte) 1)
                    .put((byte) 0);
        }
        byte[] packet = new byte[HEADER_BYTES + frames.capacity() + 16];
        ByteBuffer.wrap(packet).put((byte) 0x43).put(id).putInt(100 + index);
        int number = 1 + ID_BYTES;
        byte[] nonce = expand(secret, "quic iv", 12);
        for (int i = 0; i < Integer.BYTES; i++) {
            nonce[8 + i] ^= packet[number + i];
        }
        Cipher body = Cipher.getInstance("AES/GCM/NoPadding");
        body.init(Cipher.ENCRYPT_MODE, key(secret, "quic key"), new GCMParameterSpec(128, nonce));
        body.updateAAD(packet, 0, HEADER_BYTES);
        body.doFinal(frames.array(), 0, frames.capacity(), packet, HEADER_BYTES);
        Cipher header = Cipher.getInstance("AES/ECB/NoPadding");
        header.init(Cipher.ENCRYPT_MODE, key(secret, "quic hp"));
        byte[] mask = header.doFinal(packet, HEADER_BYTES, 16);
        packet[0] ^= (byte) (mask[0] & 0x1f);
        for (int i = 0; i < Integer.BYTES; i++) {
            packet[number + i] ^= mask[1 + i];
        }
        return packet;
    }

    private static SecretKeySpec key(byte[] secret, String label) throws GeneralSecurityException {
        return new SecretKeySpec(expand(secret, label, 16), "AES");
    }

    private static byte[] expand(byte[] secret, String label, int bytes) throws GeneralSecurityException {
        byte[] name = ("tls13 " + label).getBytes(StandardCharsets.US_ASCII);
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(secret, "HmacSHA256"));
        mac.update(new byte[] {0, (byte) bytes, (byte) name.length});
        mac.update(name);
        return Arrays.copyOf(mac.doFinal(new byte[] {0, 1}), bytes);
    }

    @Override
    public void close() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
