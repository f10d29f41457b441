package io.scrimplb.app.routing.local;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.LocalServer;
import io.scrimplb.proxy.transport.EventLoops;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The listening port of one local application. The port's event loop may be blocked on disk I/O, so opening and closing
 * never wait for the loop. Thread-safe.
 */
final class LocalPort {

    /** The kernel caps the backlog at net.core.somaxconn. */
    private static final int BACKLOG = 4096;

    /** Interval at which the application's directories and sockets are checked for accessibility. */
    private static final long CHECK_SECONDS = 3;

    /** Interval between attempts to reach a stopped application. */
    private static final long RETRY_MILLIS = 100;

    private final String application;
    private final LocalServer server;
    private final EventLoop loop;
    private final Gate gate;
    private final BooleanSupplier held;
    private final InetSocketAddress address;
    private final ApplicationProblem ofPaths;

    /**
     * A socket that is bound to the port but never listens. It keeps other processes, including those of other users,
     * from taking the port while the application is stopped.
     */
    private final Socket placeholder = new Socket();

    /** The listening channel, which is closed while the application is stopped. Replaced only on the event loop. */
    private volatile Channel listening;

    private final Future<?> checks;
    private boolean paused;
    private volatile boolean failing;

    LocalPort(
            String application,
            LocalServer server,
            EventLoop loop,
            Gate gate,
            boolean onlyLoopback,
            BooleanSupplier held)
            throws IOException {
        this.held = held;
        this.application = application;
        this.server = server;
        this.loop = loop;
        this.gate = gate;
        this.ofPaths = new ApplicationProblem(application, held);
        try {
            placeholder.bind(onlyLoopback ? new InetSocketAddress("127.0.0.1", 0) : new InetSocketAddress(0));
            this.address = (InetSocketAddress) placeholder.getLocalSocketAddress();
            this.listening = listen();
        } catch (IOException e) {
            placeholder.close();
            throw e;
        }
        this.checks = loop.scheduleWithFixedDelay(this::check, 0, CHECK_SECONDS, TimeUnit.SECONDS);
    }

    private Channel listen() throws IOException {
        ServerSocketChannel socket = ServerSocketChannel.open();
        try {
            // The placeholder socket reserves the port. The listener can bind to that port only while both sockets have
            // SO_REUSEADDR. Turn the option off again at once, so that other processes cannot bind too.
            placeholder.setReuseAddress(true);
            try {
                socket.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address, BACKLOG);
            } finally {
                placeholder.setReuseAddress(false);
            }
        } catch (IOException e) {
            socket.close();
            throw e;
        }
        ServerChannel channel = new NioServerSocketChannel(socket);
        ChannelFactory<ServerChannel> bound = () -> channel;
        var unused = new ServerBootstrap()
                .group(loop)
                .channelFactory(bound)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        EventLoops.limitBuffers(connection);
                        gate.enter(application, connection, () -> {
                            server.serve(connection);
                            pauseIfStopped();
                        });
                    }
                })
                .register()
                .addListener(registered -> loop.execute(() -> reportFailures(channel)));
        return channel;
    }

    /**
     * Adds a handler that reports failures to accept a connection. It must come after Netty's acceptor, which needs to
     * see these failures in order to back off.
     */
    private void reportFailures(Channel channel) {
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
                cannotAccept(cause);
            }
        });
    }

    private void cannotAccept(Throwable cause) {
        ofPaths.set(RoutingProblem.CONNECTIONS_NOT_ACCEPTED.of(String.valueOf(cause.getMessage())));
    }

    private void check() {
        Optional<Problem> fault = server.checkPaths();
        fault.ifPresentOrElse(ofPaths::set, ofPaths::clear);
        // Ignore faults while the application is deliberately stopped or starting. Otherwise it would still be marked
        // as failing just after it has started.
        failing = !held.getAsBoolean() && (fault.isPresent() || server.isFailing());
        pauseIfStopped();
    }

    private void pauseIfStopped() {
        if (!paused && !loop.isShuttingDown() && server.hasStopped()) {
            paused = true;
            failing = true;
            var unused = listening.close().addListener(closed -> resumeSoon());
        }
    }

    private void resumeSoon() {
        var unused = loop.schedule(this::resume, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void resume() {
        if (placeholder.isClosed()) {
            return;
        }
        try {
            if (!server.hasStopped()) {
                listening = listen();
                paused = false;
                check();
                return;
            }
        } catch (IOException e) {
            cannotAccept(e);
        }
        resumeSoon();
    }

    /**
     * Closes the placeholder socket that reserves the port. The port becomes free once the listener has closed too. May
     * be called from any thread.
     */
    void release() {
        try {
            placeholder.close();
        } catch (IOException ignored) {
            // The file descriptor is released even if close() fails.
        }
    }

    int number() {
        return address.getPort();
    }

    EventLoop loop() {
        return loop;
    }

    /** Returns whether the application's directory, socket or php-fpm is unavailable. */
    boolean isFailing() {
        return failing;
    }

    Optional<Problem> problem() {
        return ofPaths.get().or(server::problem);
    }

    /** Closes the port after a delay. Established connections stay open. */
    void closeAfter(long seconds, Runnable closed) {
        var unused = loop.schedule(
                () -> {
                    checks.cancel(false);
                    release();
                    return listening.close().addListener(done -> closed.run());
                },
                seconds,
                TimeUnit.SECONDS);
    }
}
