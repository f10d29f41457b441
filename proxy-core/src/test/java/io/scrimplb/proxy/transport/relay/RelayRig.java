package io.scrimplb.proxy.transport.relay;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.port.ListeningSockets;
import io.scrimplb.proxy.transport.socket.KernelPipes;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A relay without the rest of the proxy. Each connection to {@link #address} is connected to the endpoint. */
public final class RelayRig implements AutoCloseable, ByteRelay.Events {
    private final EventLoops loops;
    private final ListeningSockets server;
    private final Duration idle;
    private final List<ByteRelay> relays = new ArrayList<>();
    private volatile boolean timed;
    private final InetSocketAddress endpoint;
    public final AtomicLong received = new AtomicLong();
    public final AtomicLong sent = new AtomicLong();
    public final CompletableFuture<ByteRelay.Ending> ending = new CompletableFuture<>();

    public RelayRig(boolean epoll, KernelPipes pipes, Duration idle, InetSocketAddress endpoint) {
        this.loops = new EventLoops(epoll ? SocketApi.EPOLL : SocketApi.NIO, 1, pipes);
        this.idle = idle;
        this.endpoint = endpoint;
        try {
            this.server = ListeningSockets.bind(
                    loops, new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), this::initializer);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ChannelHandler initializer(Loop loop) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel client) {
                client.config().setOption(ChannelOption.AUTO_READ, false);
                client.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
                client.pipeline().addLast(new Joining(loop));
            }
        };
    }

    private final class Joining extends ChannelInboundHandlerAdapter {
        private final Loop loop;
        private ByteBuf early = Unpooled.EMPTY_BUFFER;

        Joining(Loop loop) {
            this.loop = loop;
        }

        /** When the client ends its output, epoll reads all data, even if nobody asked for it. */
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            early = Unpooled.wrappedBuffer(early, (ByteBuf) message);
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            Channel client = ctx.channel();
            ChannelFuture connecting = loops.dialer()
                    .sockets(loop, PATIENCE, socket -> {})
                    .option(ChannelOption.AUTO_READ, false)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(endpoint);
            connecting.addListener(done -> {
                ctx.pipeline().remove(this);
                ByteRelay relay = new ByteRelay(loop, client, connecting.channel(), idle.toNanos(), RelayRig.this);
                relays.add(relay);
                relay.start(early, Unpooled.EMPTY_BUFFER);
                if (!timed) {
                    loop.removeFromSweep(relay);
                }
            });
        }
    }

    /** Lets the timers of further relays run. Otherwise a relay is never idle, and keeps its pipes while it is quiet. */
    public RelayRig withTimers() {
        timed = true;
        return this;
    }

    public InetSocketAddress address() {
        return server.address();
    }

    /** How the first relay ended. Fails if none ends within {@code PATIENCE}. */
    public ByteRelay.Ending ending() throws Exception {
        return ending.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void received(int bytes) {
        received.addAndGet(bytes);
    }

    @Override
    public void sent(int bytes) {
        sent.addAndGet(bytes);
    }

    @Override
    public void ended(ByteRelay.Ending how) {
        ending.complete(how);
    }

    @Override
    public void close() {
        server.close();
        for (Loop loop : loops.loops()) {
            loop.executor().submit(() -> relays.forEach(ByteRelay::abort)).syncUninterruptibly();
        }
        loops.close();
    }
}
