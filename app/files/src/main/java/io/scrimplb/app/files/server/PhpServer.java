package io.scrimplb.app.files.server;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.scrimplb.app.core.config.AllowedDirs;
import io.scrimplb.app.core.process.LogLimiter;
import io.scrimplb.app.files.catalogue.FilesProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.UnixSockets;
import io.scrimplb.proxy.transport.SocketApi;
import io.scrimplb.proxy.transport.TightAllocator;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects to an application's php-fpm server and reports its errors. */
final class PhpServer {

    private static final Logger log = LoggerFactory.getLogger(PhpServer.class);

    private static final int CONNECT_MILLIS = 3_000;

    private static final int MAX_LINE_CHARS = 1_000;

    private final String application;
    private final SocketAddress address;
    private final AllowedDirs allowed;
    private final ApplicationProblem problem;

    /** Limits the rate of log messages, because clients can trigger script errors. */
    private final LogLimiter limiter;

    /** The event loop of the most recent connection. */
    private @Nullable EventLoop loop;

    private boolean stopped;

    PhpServer(String application, SocketAddress address, AllowedDirs allowed, BooleanSupplier held) {
        this.application = application;
        this.address = address;
        this.allowed = allowed;
        this.limiter = new LogLimiter(log, "messages from the scripts of application " + application);
        this.problem = new ApplicationProblem(application, held);
    }

    /**
     * Opens a connection for one request. Connections are not reused, because an idle connection occupies a PHP process
     * and might close just as a request is sent.
     */
    ChannelFuture connect(EventLoop loop, ChannelHandler handler) throws IOException {
        this.loop = loop;
        Bootstrap client = new Bootstrap()
                .group(loop)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                .option(ChannelOption.AUTO_CLOSE, false)
                .option(ChannelOption.ALLOCATOR, TightAllocator.INSTANCE)
                .handler(handler);
        if (address instanceof UnixDomainSocketAddress socket) {
            Channel connected = UnixSockets.connect(socket.getPath(), allowed, SocketApi.NIO);
            ChannelFactory<Channel> only = () -> connected;
            return client.channelFactory(only).register();
        }
        // A host name is resolved on this event loop, which may block. The JDK caches the result for 30 s.
        return client.channel(NioSocketChannel.class).connect(address);
    }

    void unreachable(Throwable cause) {
        String shown = address instanceof InetSocketAddress host
                ? new HostPort(host.getHostString(), host.getPort()).toString()
                : "unix:" + address;
        stopped = !UnixSockets.isBusy(cause) && !(cause instanceof ConnectTimeoutException);
        problem.set(FilesProblem.PHP_UNREACHABLE.of(shown, IoErrorText.text(cause)));
    }

    void reached() {
        stopped = false;
        problem.clear();
    }

    /** Returns whether php-fpm refused the last connection. A server that is merely busy does not count as stopped. */
    boolean hasStopped() {
        return stopped;
    }

    /** Logs what a script has written to its error stream, or what was wrong with its response. */
    void log(String text) {
        if (!text.isBlank() && limiter.take(Instant.now())) {
            String line =
                    text.substring(0, Math.min(text.length(), MAX_LINE_CHARS)).strip();
            log.warn("application {}: php: {}", application, QuotedText.printable(line));
        }
    }

    /**
     * Returns any problem with php-fpm's Unix socket.
     *
     * <p>If the last connection to php-fpm failed, this method also tries to connect again. Load balancers may have
     * stopped sending requests, so nothing else would notice that php-fpm is back.
     */
    Optional<Problem> check() {
        if (loop != null && (stopped || problem().isPresent())) {
            probe(loop);
        }
        return address instanceof UnixDomainSocketAddress socket
                ? UnixSockets.check(socket.getPath(), allowed)
                : Optional.empty();
    }

    private void probe(EventLoop on) {
        try {
            ChannelFuture trial = connect(on, new ChannelInboundHandlerAdapter());
            var unused = trial.addListener(done -> {
                        if (done.isSuccess()) {
                            reached();
                        } else {
                            unreachable(done.cause());
                        }
                    })
                    .addListener(ChannelFutureListener.CLOSE);
        } catch (IOException e) {
            unreachable(e);
        }
    }

    Optional<Problem> problem() {
        return problem.get();
    }
}
