package io.scrimplb.app.platform.admin;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.transport.loop.FailFastLoops;
import io.scrimplb.seed.address.HostAddresses;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server for the admin address and Unix socket of a load balancer or backend. It has its own event loop, which
 * also answers health checks. The metrics and status pages are generated on other threads. Thread-safe.
 */
public final class AdminServer implements AutoCloseable {
    /** One thread each for the metrics and the status. The threads terminate when idle. */
    private static final int WORKERS = 2;

    /**
     * The size of the kernel's accept queue. It exceeds the server's connection limit, so that all clients can connect
     * at once.
     */
    private static final int BACKLOG = 1024;

    private static final int READ_BYTES = 2 * 1024;
    private static final long CLOSE_WAIT_SECONDS = 2;

    private final EventLoopGroup loop =
            new FailFastLoops(1, new DefaultThreadFactory("scrimp-admin", true), NioIoHandler.newFactory());
    private final ThreadPoolExecutor workers = ResourceWorkers.newThreads("scrimp-admin-work", WORKERS);
    private final ResourceWorkers resourceWorkers = new ResourceWorkers();
    private final ResourceTable table;
    private final AdminConnection.Timeouts timeouts;
    private final List<Channel> channels = new CopyOnWriteArrayList<>();
    private volatile @Nullable InetSocketAddress address;
    private volatile Optional<Path> unixSocket = Optional.empty();

    /** Creates a server that is not listening yet. */
    public AdminServer(AdminSources sources) {
        this(sources, AdminConnection.Timeouts.DEFAULT);
    }

    AdminServer(AdminSources sources, AdminConnection.Timeouts timeouts) {
        this.timeouts = timeouts;
        this.table = new ResourceTable(new BuiltInPages(sources, workers, resourceWorkers).all());
    }

    /**
     * Opens the admin address.
     *
     * @param address the address to bind; port 0 selects an ephemeral port
     * @param adminToken the bearer token for full access
     * @param tokens additional API tokens
     * @throws StartException if it cannot be bound
     */
    public void listen(InetSocketAddress address, String adminToken, ApiTokens tokens) throws StartException {
        InetAddress host = address.getAddress();
        String shown = address.getHostString() + ":" + address.getPort();
        if (host == null) {
            throw new StartException(
                    StartException.Kind.CONFIGURATION,
                    "admin-address " + shown + ": the name cannot be resolved; give an address of this machine, such as"
                            + " 127.0.0.1, or \"off\"");
        }
        HostGuard guard = host.isLoopbackAddress() ? new HostGuard(address.getHostString()) : null;
        ServerBootstrap bootstrap =
                bootstrap(adminToken, Caller.ANONYMOUS, tokens, guard).channel(NioServerSocketChannel.class);
        ChannelFuture bound = bind(bootstrap, address);
        if (!bound.isSuccess()) {
            String reason = String.valueOf(bound.cause().getMessage());
            throw new StartException(
                    StartException.Kind.PORT,
                    bound.cause() instanceof BindException
                            ? "admin-address " + shown + " cannot be bound: " + reason
                                    + "; choose another address, or set admin-address to \"off\""
                            : "admin-address " + shown + " cannot be opened: " + reason);
        }
        this.address = (InetSocketAddress) bound.channel().localAddress();
    }

    /** Listens on a Unix socket. Every client of the socket has operator access, so its directory must be private. */
    public void listen(Path socket) throws IOException {
        ServerBootstrap bootstrap =
                bootstrap(null, Caller.SOCKET, List::of, null).channel(NioServerDomainSocketChannel.class);
        AdminSocket.useShortPath(socket, path -> {
            ChannelFuture bound = bind(bootstrap, UnixDomainSocketAddress.of(path));
            if (!bound.isSuccess()) {
                throw new IOException(bound.cause().getMessage(), bound.cause());
            }
        });
        unixSocket = Optional.of(socket);
    }

    /**
     * Creates the bootstrap for one address. Each address has its own connection limits, so its clients cannot evict
     * the clients of another address.
     */
    private ServerBootstrap bootstrap(
            @Nullable String token, Caller withoutToken, ApiTokens tokens, @Nullable HostGuard guard) {
        Authentication authentication = new Authentication(
                token, withoutToken, tokens, new FailedLoginLimiter(workers, System::nanoTime), InstantSource.system());
        return new ServerBootstrap()
                .group(loop)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                // Use unpooled buffers. A pool would hold on to its memory forever, which is wasteful for a few
                // requests a minute.
                .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(READ_BYTES))
                .childHandler(new AdminPipeline(
                        new AdminHandler(authentication, guard, table, () -> unixSocket, false), timeouts));
    }

    private ChannelFuture bind(ServerBootstrap bootstrap, SocketAddress at) {
        ChannelFuture bound = bootstrap.bind(at).awaitUninterruptibly();
        if (bound.isSuccess()) {
            // Add this handler last, so that Netty's own acceptor sees a failure first and pauses accepting.
            bound.channel().pipeline().addLast(new AcceptFailures());
            channels.add(bound.channel());
        }
        return bound;
    }

    /**
     * Returns the bound TCP address, with the actual port if port 0 was configured. The server must be listening on
     * TCP.
     */
    public InetSocketAddress address() {
        return Objects.requireNonNull(address);
    }

    /**
     * Returns a test for whether a connection to an endpoint would reach this process's admin address.
     *
     * @param admin supplies the bound admin address, or empty if there is none
     */
    public static Predicate<InetSocketAddress> endpointsAt(Supplier<Optional<InetSocketAddress>> admin) {
        return endpoint -> admin.get().filter(bound -> reaches(endpoint, bound)).isPresent();
    }

    private static boolean reaches(InetSocketAddress endpoint, InetSocketAddress bound) {
        if (endpoint.isUnresolved() || endpoint.getPort() != bound.getPort()) {
            return false;
        }
        // Converts an IPv4-mapped address to IPv4 and removes any zone ID.
        InetAddress host = IpLiteral.fromBytes(endpoint.getAddress().getAddress());
        return host.isAnyLocalAddress()
                || host.equals(bound.getAddress())
                || (bound.getAddress().isAnyLocalAddress() && HostAddresses.isLocal(host));
    }

    /** Returns an executor for the event loop, which is used to detect whether the loop is stuck. */
    public Executor thread() {
        return loop.next();
    }

    /** Stops listening and closes all connections. Idempotent. */
    @Override
    public void close() {
        channels.forEach(channel -> channel.close().awaitUninterruptibly(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS));
        workers.shutdownNow();
        resourceWorkers.close();
        loop.shutdownGracefully(0, CLOSE_WAIT_SECONDS, TimeUnit.SECONDS)
                .awaitUninterruptibly(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Logs failures to accept a connection, at most once a minute. The server socket retries automatically after one
     * second.
     */
    static final class AcceptFailures extends ChannelInboundHandlerAdapter {
        private static final Logger log = LoggerFactory.getLogger(AcceptFailures.class);
        private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

        private long loggedNanos = System.nanoTime() - QUIET_NANOS;

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            long now = System.nanoTime();
            if (now - loggedNanos >= QUIET_NANOS) {
                loggedNanos = now;
                log.warn(
                        "admin address {} cannot accept connections: {}; raise the limit of open files (ulimit -n)",
                        ctx.channel().localAddress(),
                        cause.getMessage());
            }
        }
    }

    /** Sets up the Netty handlers of each new connection. */
    static final class AdminPipeline extends ChannelInitializer<Channel> {
        private static final int MAX_REQUEST_LINE_BYTES = 4 * 1024;
        /**
         * Maximum total size of a request's headers. It leaves room for the longest authentication token, whose 4,096
         * characters can take up to 3 bytes each.
         */
        private static final int MAX_HEADER_BYTES = 16 * 1024;

        private final AdminHandler handler;
        private final AdminConnection.Timeouts timeouts;
        private final ConnectionLimits limits = new ConnectionLimits();

        AdminPipeline(AdminHandler handler, AdminConnection.Timeouts timeouts) {
            this.handler = handler;
            this.timeouts = timeouts;
        }

        /**
         * Linux accepts packets for any of a container's addresses on all of its networks. An admin address in one
         * network must not be reachable from the others, which applications join.
         */
        private static boolean isFromOtherNetwork(Channel channel) {
            return channel.parent().localAddress() instanceof InetSocketAddress bound
                    && channel.remoteAddress() instanceof InetSocketAddress client
                    && !bound.getAddress().isAnyLocalAddress()
                    && !bound.getAddress().isLoopbackAddress()
                    && !HostAddresses.sourceFor(client.getAddress()).equals(Optional.of(bound.getAddress()));
        }

        @Override
        protected void initChannel(Channel channel) {
            if (ContainerBridges.IS_BRIDGED && isFromOtherNetwork(channel)) {
                var unused = channel.close();
                return;
            }
            HttpDecoderConfig bounds = new HttpDecoderConfig()
                    .setMaxInitialLineLength(MAX_REQUEST_LINE_BYTES)
                    .setMaxHeaderSize(MAX_HEADER_BYTES);
            channel.pipeline()
                    .addLast(
                            new HttpServerCodec(bounds),
                            // Holds back further requests while one is being answered.
                            new FlowControlHandler(),
                            new AdminConnection(channel, handler, limits, timeouts));
        }
    }
}
