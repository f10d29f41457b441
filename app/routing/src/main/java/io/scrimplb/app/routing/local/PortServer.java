package io.scrimplb.app.routing.local;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.h1.ResponderListener;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.transport.Dial;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.LingeringClose;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.Sweepable;
import io.scrimplb.proxy.transport.relay.ByteRelay;
import io.scrimplb.proxy.transport.relay.FailedWrites;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the connections that load balancers open to a directory or Unix socket without using a tunnel. One event loop
 * serves all ports, and never waits for the disk. Thread-safe.
 */
final class PortServer {
    /**
     * The socket send buffer size, which limits the kernel memory that a slow download can occupy. Linux doubles this
     * value, giving enough for 400 Mbit/s at 10 ms latency.
     */
    private static final int SEND_BUFFER_BYTES = 256 * 1024;

    private final EventLoops loops = EventLoops.single(SocketApi.NIO);
    private final Loop loop = loops.loops().get(0);
    private final Gate gate;
    private final Duration connectTimeout;

    /** Serves HTTP for directories. Created on the event loop when first needed. */
    private @Nullable ResponderListener http;

    PortServer(LocalApplications.Admission admission, LocalEndpoint.Finder endpoints, Duration connectTimeout) {
        this.connectTimeout = connectTimeout;
        gate = new Gate(admission, Gate.MAX_CONNECTIONS);
        loops.dialer().addLocalEndpoints(endpoints);
    }

    /**
     * Accepts connections from a listening socket until the returned channel is closed.
     *
     * @param endpoint the address that identifies the directory or Unix socket
     * @param failed called if a connection cannot be accepted
     */
    Channel accept(
            ServerSocketChannel socket, String application, InetSocketAddress endpoint, Consumer<Throwable> failed) {
        ServerChannel channel = new NioServerSocketChannel(socket);
        ChannelFactory<ServerChannel> bound = () -> channel;
        var unused = new ServerBootstrap()
                .group(loop.executor())
                .channelFactory(bound)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        EventLoops.limitBuffers(connection);
                        // Netty has not finished activating the channel when it calls initChannel(), so serve the
                        // connection in a later task.
                        loop.executor()
                                .execute(() -> gate.enter(application, connection, () -> serve(connection, endpoint)));
                    }
                })
                .register()
                .addListener(registered -> loop.executor().execute(() -> reportFailures(channel, failed)));
        return channel;
    }

    /**
     * Adds a handler that reports and consumes accept failures. It must come after Netty's acceptor in the pipeline,
     * because the acceptor has to see each failure in order to back off for a second.
     */
    private static void reportFailures(Channel channel, Consumer<Throwable> failed) {
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                failed.accept(cause);
            }
        });
    }

    private void serve(Channel connection, InetSocketAddress address) {
        LocalEndpoint endpoint = loops.dialer().find(address).orElse(null);
        if (endpoint == null || !connection.isActive()) {
            var unused = connection.close();
        } else if (endpoint instanceof Responder responder) {
            if (http == null) {
                http = new ResponderListener(loops);
            }
            connection.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
            connection.pipeline().addLast(http.handlerFor(responder)).fireChannelActive();
            connection.config().setAutoRead(true);
        } else {
            relay(connection, address, endpoint);
        }
    }

    private void relay(Channel connection, InetSocketAddress address, LocalEndpoint endpoint) {
        loop.memory().watch(connection);
        ChannelHandler connected = new FailedWrites() {
            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                new ByteRelay(loop, connection, ctx.channel(), Long.MAX_VALUE, ByteRelay.Events.UNCOUNTED)
                        .start(Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER);
            }
        };
        var unused = loops.dialer()
                .connect(
                        loop,
                        new Dial(address, connectTimeout, null, endpoint),
                        connected,
                        cause -> LingeringClose.reset(connection));
    }

    Optional<Problem> problem() {
        return gate.problem();
    }

    void close() {
        loops.forEachSweepable(Sweepable::abort);
        loops.close();
    }
}
