package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jgroups.Message;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;

/** The other side of a connection with a member, which sends whatever a test wants. All of them share two threads. */
public final class RawPeer implements AutoCloseable {
    private static final EventLoopGroup GROUP =
            new MultiThreadIoEventLoopGroup(2, new DefaultThreadFactory("raw-peer", true), NioIoHandler.newFactory());
    private static final int MAX_FRAME = 1024 * 1024;

    private final Channel channel;
    private final BlockingQueue<byte[]> frames = new LinkedBlockingQueue<>();
    private @Nullable ExtendedUUID address;

    private RawPeer(@Nullable InetSocketAddress from, InetSocketAddress to, @Nullable SSLEngine engine)
            throws IOException {
        try {
            channel = new Bootstrap()
                    .group(GROUP)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.TCP_NODELAY, true)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, PATIENCE_MILLIS)
                    .handler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel made) {
                            if (engine != null) {
                                SslHandler tls = new SslHandler(engine);
                                tls.setHandshakeTimeoutMillis(0);
                                made.pipeline().addLast(tls);
                            }
                            made.pipeline().addLast(new LengthFieldBasedFrameDecoder(MAX_FRAME, 0, 4, 0, 4));
                            made.pipeline().addLast(new Received());
                        }
                    })
                    .connect(to, from)
                    .sync()
                    .channel();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    private final class Received extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) {
            byte[] bytes = new byte[frame.readableBytes()];
            frame.readBytes(bytes);
            frames.add(bytes);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }

    /** Connects without TLS. */
    public static RawPeer plain(InetSocketAddress to) throws IOException {
        return new RawPeer(null, to, null);
    }

    /** Connects with this engine. The handshake starts at once. */
    public static RawPeer tls(InetSocketAddress to, SSLEngine engine) throws IOException {
        return new RawPeer(null, to, engine);
    }

    /**
     * Connects like a member, but does not introduce itself.
     *
     * @param credentials null for a cluster without a secret
     */
    public static RawPeer connect(InetSocketAddress to, @Nullable Credentials credentials) throws IOException {
        return credentials == null
                ? plain(to)
                : tls(to, credentials.clientEngine(List.of(ControlCodec.APPLICATION_PROTOCOL)));
    }

    /** Like {@link #connect}, from the given address of this host. */
    static RawPeer connectFrom(InetAddress from, InetSocketAddress to, Credentials credentials) throws IOException {
        return new RawPeer(
                new InetSocketAddress(from, 0),
                to,
                credentials.clientEngine(List.of(ControlCodec.APPLICATION_PROTOCOL)));
    }

    /** Creates a client that shows the certificate of one member, but trusts the servers that another one trusts. */
    static SSLEngine engine(Credentials shown, Credentials trusting, String protocol) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(
                new KeyManager[] {shown.engineParts().keys()},
                new TrustManager[] {trusting.engineParts().trust()},
                null);
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** Connects, introduces itself and is accepted. */
    public static RawPeer member(
            InetSocketAddress to, @Nullable Credentials credentials, Role role, String name, String cluster)
            throws Exception {
        RawPeer peer = connect(to, credentials);
        peer.hello(credentials, role, name, cluster);
        ControlMessage answer = peer.answer();
        if (!(answer instanceof ControlMessage.Welcome)) {
            peer.close();
            throw new IOException("not let in: " + answer);
        }
        return peer;
    }

    public void hello(@Nullable Credentials credentials, Role role, String name, String cluster) {
        UUID unique = credentials == null ? UUID.randomUUID() : credentials.memberId();
        InetSocketAddress at = (InetSocketAddress) channel.localAddress();
        ControlMessage.Self self = new ControlMessage.Self(MemberAddress.id(unique, role), role, name, at);
        address = MemberAddress.create(self.id(), role, name, at);
        control(new ControlMessage.Hello(ProtocolVersions.OWN, cluster, self));
    }

    /** The address with which it introduced itself. */
    public ExtendedUUID address() {
        if (address == null) {
            throw new IllegalStateException("no hello yet");
        }
        return address;
    }

    void control(ControlMessage control) {
        frame(Frames.CONTROL, ControlCodec.encode(control));
    }

    /** Sends a frame of any kind. */
    public void frame(int kind, byte[] content) {
        ByteBuf frame = Unpooled.buffer(Frames.HEADER_BYTES + content.length);
        frame.writeInt(content.length + 1).writeByte(kind).writeBytes(content);
        channel.writeAndFlush(frame);
    }

    public void message(byte[] content) {
        frame(Frames.MESSAGE, content);
    }

    public void message(Message message) {
        message(content(message));
    }

    /** The content of a frame with this message. */
    public static byte[] content(Message message) {
        try {
            ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(512);
            out.writeByte(message.getDest() == null ? 1 : 0);
            out.writeShort(message.getType());
            message.writeToNoAddrs(message.getSrc(), out);
            byte[] content = new byte[out.position()];
            System.arraycopy(out.buffer(), 0, content, 0, content.length);
            return content;
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Sends any bytes. */
    public void bytes(byte... bytes) {
        channel.writeAndFlush(Unpooled.wrappedBuffer(bytes));
    }

    /** Sends bytes without TLS on a connection that uses it. */
    public void bare(byte... bytes) {
        channel.pipeline().firstContext().writeAndFlush(Unpooled.wrappedBuffer(bytes));
    }

    /** Waits until everything is sent. */
    public void flushed() throws InterruptedException {
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** The next frame, starting with its kind; null if there is none in time. */
    public byte @Nullable [] next(long millis) throws InterruptedException {
        return frames.poll(millis, TimeUnit.MILLISECONDS);
    }

    /** The next control frame. */
    ControlMessage answer() throws Exception {
        byte[] frame = next(PATIENCE_MILLIS);
        if (frame == null || frame[0] != Frames.CONTROL) {
            throw new IOException(frame == null ? "no answer, open: " + open() : "a message instead of an answer");
        }
        return ControlCodec.decode(frame, 1, frame.length - 1);
    }

    /** The reason of a refusal; null for any other answer. */
    public @Nullable String refusal() throws Exception {
        return answer() instanceof ControlMessage.Refused refused
                ? refused.reason().label()
                : null;
    }

    public boolean open() {
        return channel.isActive();
    }

    /** Like {@link #closes}, but the limit applies only in {@code .ci/full}. */
    public boolean closesPromptly(int millis) throws InterruptedException {
        return closes(Patience.onQuietMachine(millis));
    }

    /** Waits for the other side to close. */
    public boolean closes(long millis) throws InterruptedException {
        return channel.closeFuture().await(millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        channel.close();
    }
}
