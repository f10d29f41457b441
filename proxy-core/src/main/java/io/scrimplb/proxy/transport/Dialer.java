package io.scrimplb.proxy.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramChannel;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.transport.loop.Deadline;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryLedger;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.proxy.transport.socket.TcpKeepAlive;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens all endpoint connections, using a tunnel for a {@link TunnelAddress} and a socket otherwise. The resulting
 * channel behaves the same in both cases. Thread-safe.
 */
public final class Dialer implements LocalEndpoint.Finder {
    /** Creates channels through a proxy's tunnels. Each channel connects to a {@link TunnelAddress}. Thread-safe. */
    public interface Tunnels {
        /** Creates a tunnel channel, which the caller must register with the loop. */
        Channel newChannel(Loop loop, Dial dial);

        /**
         * Creates an unregistered tunnel channel for a UDP flow, with a {@link DatagramLink.Carrier}.
         *
         * @param flow see {@link Dialer#link}
         */
        Channel newFlow(Loop loop, Dial dial, long flow);

        /** Whether a tunnel leads to this host now. */
        boolean isOpen(InetAddress host);
    }

    /** An event on a connection to an endpoint. */
    public enum Event {
        /** The tunnel will close soon. The connection should finish its current requests and accept no new ones. */
        GOING_AWAY,

        /**
         * The bytes that follow are not the response to the current request. The endpoint sent them earlier, and they
         * were still travelling through the tunnel when the connection was reused. The connection closes after
         * delivering them.
         */
        EARLIER_INPUT
    }

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MAX_TIMEOUT_MILLIS = 600_000;
    private static final int MAX_NEAR_HOSTS = 1_024;

    /** So many sockets keep their usual receive buffer even if memory is tight, because a small one costs CPU time. */
    private static final int FULL_SIZE_SOCKETS = 64;

    private static final Logger log = LoggerFactory.getLogger(Dialer.class);

    private final SocketApi api;
    private final SourceAddresses sources = new SourceAddresses();
    private final AtomicLong shortageLoggedNanos = new AtomicLong(System.nanoTime() - LOG_INTERVAL_NANOS);

    /** The open sockets. */
    private final Map<Channel, InetSocketAddress> open = new ConcurrentHashMap<>();

    /** The open UDP links that have a socket on this host, keyed by the socket's address. */
    private final Map<InetSocketAddress, DatagramLink> flows = new ConcurrentHashMap<>();

    /**
     * The hosts that may get a small receive buffer, because socket memory is tight and their last connection was near. The
     * size must be chosen before a new connection can be measured.
     */
    private final Set<InetAddress> nearHosts = ConcurrentHashMap.newKeySet();

    private final Semaphore fullSizeSockets = new Semaphore(FULL_SIZE_SOCKETS);

    private final List<LocalEndpoint.Finder> finders = new CopyOnWriteArrayList<>();
    private volatile @Nullable Tunnels tunnels;
    private volatile Predicate<InetSocketAddress> adminAddresses = endpoint -> false;

    Dialer(SocketApi api) {
        this.api = api;
    }

    /** Sets the tunnels. Without them, a tunnel address is treated as an ordinary, unroutable address. */
    public void use(Tunnels these) {
        tunnels = these;
    }

    /** Registers a lookup for directories and Unix sockets, which are reached without TCP. */
    public void addLocalEndpoints(LocalEndpoint.Finder finder) {
        finders.add(finder);
    }

    @Override
    public Optional<LocalEndpoint> find(InetSocketAddress address) {
        for (LocalEndpoint.Finder finder : finders) {
            Optional<LocalEndpoint> found = finder.find(address);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /**
     * Sets the test for admin addresses. The dialer refuses to connect to such addresses. The test runs on an event
     * loop for each connection.
     */
    public void refuse(Predicate<InetSocketAddress> these) {
        adminAddresses = these;
    }

    /** Returns whether connections to the endpoint are refused because it is an admin address. */
    public boolean refuses(InetSocketAddress endpoint) {
        return adminAddresses.test(endpoint);
    }

    /**
     * Returns whether the endpoint is behind a tunnel that is down. In that case, the proxy cannot tell whether the
     * endpoint itself is healthy.
     */
    public boolean lacksTunnel(InetSocketAddress endpoint) {
        Tunnels through = tunnelsTo(endpoint);
        return through != null && !through.isOpen(endpoint.getAddress());
    }

    private @Nullable Tunnels tunnelsTo(InetSocketAddress endpoint) {
        return TunnelAddress.is(endpoint.getAddress()) ? tunnels : null;
    }

    /**
     * Starts connecting to an endpoint.
     *
     * @param handler the handler of the new channel
     * @param failed called on the loop if connecting fails
     * @return the pending connection attempt. Always null for a Unix socket, which has no channel until it is connected
     */
    public @Nullable ChannelFuture connect(Loop loop, Dial dial, ChannelHandler handler, Consumer<Throwable> failed) {
        if (dial.local() instanceof UnixEndpoint socket) {
            connectUnix(loop, socket, dial.timeout(), firstHandler(dial, handler), failed);
            return null;
        }
        return connectTcp(loop, dial, firstHandler(dial, handler), failed);
    }

    /**
     * Like {@link #connect}, but returns an action that cancels the attempt, which then calls {@code failed}. The action
     * must run on the loop. A connection that has just been established may still reach the handler.
     */
    public Runnable connectCancellable(Loop loop, Dial dial, ChannelHandler handler, Consumer<Throwable> failed) {
        if (dial.local() instanceof UnixEndpoint socket) {
            return connectUnix(loop, socket, dial.timeout(), firstHandler(dial, handler), failed);
        }
        ChannelFuture connecting = connectTcp(loop, dial, firstHandler(dial, handler), failed);
        return () -> {
            if (!connecting.isDone()) {
                connecting.channel().close();
            }
        };
    }

    private static ChannelHandler firstHandler(Dial dial, ChannelHandler handler) {
        byte[] header = dial.header();
        return header == null ? handler : afterHeader(channel -> header, handler);
    }

    private ChannelFuture connectTcp(Loop loop, Dial dial, ChannelHandler first, Consumer<Throwable> failed) {
        Tunnels through = tunnelsTo(dial.endpoint());
        Bootstrap client = through == null
                ? sockets(loop, dial.timeout(), socket -> limitKernelBuffers(socket, dial.endpoint()))
                        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
                : streams(through, loop, dial);
        ChannelFuture connecting = start(client, dial, first);
        if (through == null && connecting instanceof ChannelPromise pending) {
            failAfter(loop, dial.timeout(), pending);
        }
        loop.listen(connecting, done -> {
            loop.tick();
            Throwable cause = done.cause();
            if (cause != null) {
                reconsiderSource(dial, cause);
                logShortage(dial.endpoint(), cause);
                failed.accept(cause);
            } else if (through == null) {
                Channel socket = connecting.channel();
                // A host or container can vanish without closing its connections. Without probes, we would wait for
                // the rest of its response until the idle timeout expires.
                TcpKeepAlive.PATIENT.enable(socket);
                KernelSocket.limitReceiveBuffer(socket);
                if (loop.memory().budget().needsSmallSockets()) {
                    recordDistance(dial.endpoint().getAddress(), socket);
                }
                open.put(socket, dial.endpoint());
                socket.closeFuture().addListener(closed -> open.remove(socket));
            }
        });
        return connecting;
    }

    private ChannelFuture start(Bootstrap client, Dial dial, ChannelHandler first) {
        InetSocketAddress source;
        try {
            source = sourceFor(dial);
        } catch (IOException refused) {
            return client.handler(new Refusal(first, refused)).connect(dial.endpoint());
        }
        if (source != null && api == SocketApi.EPOLL) {
            // Otherwise the port would be reserved for all endpoints, and for a minute after the connection has ended.
            client.option(EpollChannelOption.IP_BIND_ADDRESS_NO_PORT, true);
        }
        return client.handler(first).connect(dial.endpoint(), source);
    }

    /**
     * Returns the local address to bind, or null for any.
     *
     * @throws IOException if the connection must not be made
     */
    private @Nullable InetSocketAddress sourceFor(Dial dial) throws IOException {
        if (refuses(dial.endpoint())) {
            throw new ConnectFailures.AdminAddressException();
        }
        return dial.forStranger() && tunnelsTo(dial.endpoint()) == null ? sources.choose(dial.endpoint()) : null;
    }

    private void reconsiderSource(Dial dial, Throwable cause) {
        if (dial.forStranger() && ConnectFailures.noLocalPort(cause)) {
            sources.forget();
        }
    }

    /** Returns an endpoint on loopback to which strangers were recently refused, for lack of another source address. */
    public Optional<InetSocketAddress> endpointWithoutSource() {
        return sources.refused();
    }

    /** Replaces Netty's connect timeout, which does not follow the loop's clock. Netty closes the socket on failure. */
    private static void failAfter(Loop loop, Duration timeout, ChannelPromise connecting) {
        Deadline deadline = Deadline.start(
                loop,
                Duration.ofMillis(millis(timeout)),
                () -> connecting.tryFailure(new ConnectTimeoutException("connection timed out")));
        loop.listen(connecting, done -> deadline.cancel());
    }

    /** Returns an action that cancels the attempt. */
    private Runnable connectUnix(
            Loop loop, UnixEndpoint socket, Duration timeout, ChannelHandler handler, Consumer<Throwable> failed) {
        CompletableFuture<Channel> result = new CompletableFuture<>();
        Future<?> deadline = loop.executor()
                .schedule(
                        () -> result.completeExceptionally(new ConnectTimeoutException("connection timed out")),
                        millis(timeout),
                        TimeUnit.MILLISECONDS);
        var unused = result.whenCompleteAsync(
                (channel, cause) -> {
                    loop.tick();
                    deadline.cancel(false);
                    if (cause == null) {
                        activate(loop, channel, handler, failed);
                    } else {
                        failed.accept(cause);
                    }
                },
                loop.executor());
        socket.connect(api, result);
        return () -> result.cancel(false);
    }

    /** Registers a channel that is already connected, with the same options as in {@link #sockets}. */
    private static void activate(Loop loop, Channel channel, ChannelHandler handler, Consumer<Throwable> failed) {
        EventLoops.limitBuffers(channel);
        channel.config().setAutoClose(false);
        loop.memory().watch(channel);
        channel.pipeline().addLast(handler);
        loop.listen(loop.executor().register(channel), done -> {
            if (!done.isSuccess()) {
                failed.accept(done.cause());
            }
        });
    }

    /**
     * Connects {@code link} to an endpoint, so that it can relay the datagrams of one UDP flow. Must be called on the
     * given event loop.
     *
     * @param flow a random ID for the flow, used only if the endpoint is reached through a tunnel. The backend at the
     *     far end sends all datagrams with the same flow ID from the same socket
     */
    public void link(Loop loop, Dial dial, long flow, DatagramLink link) {
        InetSocketAddress endpoint = dial.endpoint();
        InetSocketAddress source;
        try {
            source = sourceFor(dial);
        } catch (IOException refused) {
            logShortage(endpoint, refused);
            link.fail(refused);
            return;
        }
        Tunnels through = tunnelsTo(endpoint);
        Channel channel;
        try {
            channel = through == null ? api.newDatagram() : through.newFlow(loop, dial, flow);
        } catch (ChannelException e) {
            IOException cause = new IOException(SocketApi.reason(e));
            logShortage(endpoint, cause);
            link.fail(cause);
            return;
        }
        channel.config().setConnectTimeoutMillis(millis(dial.timeout()));
        register(
                loop,
                channel,
                endpoint,
                link,
                () -> channel.connect(endpoint, source).addListener(done -> {
                    if (done.isSuccess()) {
                        open(loop, link, source != null);
                    } else {
                        reconsiderSource(dial, done.cause());
                        link.fail(done.cause());
                    }
                }));
    }

    /** @param hasChosenSource whether the link leads to a server on this machine from an address of our choice */
    private void open(Loop loop, DatagramLink link, boolean hasChosenSource) {
        if (hasChosenSource && !link.secondPeer().equals(link.channel().remoteAddress())) {
            try {
                DatagramChannel second = api.newDatagram();
                loop.datagrams().prepare(second);
                link.addSecondSocket(second);
            } catch (ChannelException e) {
                link.fail(new IOException(SocketApi.reason(e)));
            }
        }
        link.opened();
    }

    /**
     * Opens a link on a connected socket inherited from another process. Requires epoll, and must be called on the
     * loop.
     *
     * @param descriptor the socket, of which the link takes ownership
     */
    public void adopt(Loop loop, int descriptor, InetSocketAddress endpoint, DatagramLink link) {
        DatagramChannel socket = new EpollDatagramChannel(descriptor);
        register(loop, socket, endpoint, link, () -> {
            InetSocketAddress own = socket.localAddress();
            boolean hasChosenSource =
                    own != null && !own.getAddress().isLoopbackAddress() && sources.isOwn(endpoint.getAddress());
            boolean fits = endpoint.equals(socket.remoteAddress())
                    || (hasChosenSource && link.secondPeer().equals(socket.remoteAddress()));
            if (fits && !refuses(endpoint)) {
                open(loop, link, hasChosenSource);
            } else {
                link.fail(new IOException("the inherited socket is not usable"));
            }
        });
    }

    private void register(Loop loop, Channel channel, InetSocketAddress endpoint, DatagramLink link, Runnable next) {
        if (channel instanceof DatagramChannel socket) {
            loop.datagrams().prepare(socket);
            link.sendThrough(loop.datagrams().burst());
        }
        link.use(channel, endpoint, flows);
        loop.executor().register(channel).addListener(done -> {
            if (done.isSuccess()) {
                next.run();
            } else {
                link.fail(done.cause());
            }
        });
    }

    /**
     * Checks whether the proxy has sent a datagram to itself. If so, raises an error on the sending socket to prevent
     * an endless loop. May be called from any thread.
     *
     * @param sender the datagram's source address
     * @param port the port on which the datagram arrived
     * @return whether a loop was found
     */
    public boolean breakLoop(InetSocketAddress sender, int port) {
        DatagramLink own = flows.get(sender);
        if (own == null || !(own.channel().remoteAddress() instanceof InetSocketAddress to) || to.getPort() != port) {
            return false;
        }
        own.channel().pipeline().fireExceptionCaught(new ConnectException("it is a UDP port of this load balancer"));
        return true;
    }

    /**
     * Closes all sockets to the given endpoints, even if they are in use. Does not block, and may be called from any
     * thread.
     */
    public void disconnect(Set<InetSocketAddress> endpoints) {
        open.forEach((socket, endpoint) -> {
            if (endpoints.contains(endpoint)) {
                socket.close();
            }
        });
        flows.values().forEach(link -> {
            if (link.channel() instanceof DatagramChannel socket && endpoints.contains(link.endpoint())) {
                socket.close();
            }
        });
    }

    /**
     * Wraps a handler so that the connection starts with a PROXY header, which is built once the connection is
     * established.
     */
    public static ChannelHandler afterHeader(Function<Channel, byte[]> header, ChannelHandler handler) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                channel.pipeline().addLast(new ProxyHeaderWriter(header), handler);
            }
        };
    }

    /**
     * Creates a bootstrap for endpoint sockets on a loop.
     *
     * <p>These sockets stay open after a failed write, so that a response can still be read. For example, an endpoint
     * may reject an upload by sending an error and refusing the rest of the body.
     */
    public Bootstrap sockets(Loop loop, Duration timeout, Consumer<Channel> prepare) {
        ChannelFactory<Channel> channels = () -> {
            Channel socket = api.client();
            prepare.accept(socket);
            loop.memory().watch(socket);
            return socket;
        };
        return common(loop, timeout).channelFactory(channels).option(ChannelOption.AUTO_CLOSE, false);
    }

    private void limitKernelBuffers(Channel socket, InetSocketAddress endpoint) {
        KernelSocket.limitUnsent(socket);
        if (endpoint.isUnresolved()) {
            return;
        }
        if (nearHosts.contains(endpoint.getAddress()) && !reserveFullSize(socket)) {
            KernelSocket.useSmallReceiveBuffer(socket);
        } else if (endpoint.getAddress().isLoopbackAddress()) {
            KernelSocket.limitSegments(socket);
        }
    }

    private boolean reserveFullSize(Channel socket) {
        if (!fullSizeSockets.tryAcquire()) {
            return false;
        }
        socket.closeFuture().addListener(closed -> fullSizeSockets.release());
        return true;
    }

    private void recordDistance(InetAddress host, Channel socket) {
        if (!socket.isActive()) {
            return;
        }
        if (!KernelSocket.isNear(socket)) {
            nearHosts.remove(host);
        } else if (nearHosts.add(host) && nearHosts.size() > MAX_NEAR_HOSTS) {
            nearHosts.clear();
        }
    }

    private static Bootstrap streams(Tunnels through, Loop loop, Dial dial) {
        ChannelFactory<Channel> channels = () -> through.newChannel(loop, dial);
        return common(loop, dial.timeout()).channelFactory(channels);
    }

    private static Bootstrap common(Loop loop, Duration timeout) {
        // Disable DNS resolution, which would block the loop. Endpoints are already IP addresses.
        return new Bootstrap()
                .disableResolver()
                .group(loop.executor())
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, millis(timeout))
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, MemoryLedger.WATER_MARK)
                .option(ChannelOption.ALLOCATOR, TightAllocator.INSTANCE);
    }

    private static int millis(Duration timeout) {
        return (int) Math.max(1, Math.min(timeout.toMillis(), MAX_TIMEOUT_MILLIS));
    }

    /**
     * Logs a warning if connecting failed because of a problem on this machine, such as too many open files. Logs at
     * most once a minute.
     */
    private void logShortage(InetSocketAddress endpoint, Throwable cause) {
        String remedy = ConnectFailures.remedy(cause);
        long before = shortageLoggedNanos.get();
        long now = System.nanoTime();
        if (remedy != null && now - before >= LOG_INTERVAL_NANOS && shortageLoggedNanos.compareAndSet(before, now)) {
            log.warn(
                    "cannot connect to {}: {}",
                    TunnelAddress.is(endpoint.getAddress()) ? "an endpoint behind a tunnel" : Endpoint.label(endpoint),
                    remedy);
        }
    }

    /** Fails a connection attempt as if the endpoint had refused it. */
    private static final class Refusal extends ChannelOutboundHandlerAdapter {
        private final ChannelHandler next;
        private final IOException reason;

        Refusal(ChannelHandler next, IOException reason) {
            this.reason = reason;
            this.next = next;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            ctx.pipeline().addLast(next);
        }

        @Override
        public void connect(
                ChannelHandlerContext ctx, SocketAddress remote, SocketAddress local, ChannelPromise promise) {
            promise.setFailure(reason);
        }
    }

    /**
     * Sends the PROXY header at the beginning of a connection to an endpoint. Must be first in the pipeline, because the header
     * comes before the TLS handshake.
     */
    private static final class ProxyHeaderWriter extends ChannelInboundHandlerAdapter {
        private final Function<Channel, byte[]> header;

        ProxyHeaderWriter(Function<Channel, byte[]> header) {
            this.header = header;
        }

        /**
         * If the channel is already connected, writes the PROXY header now, before a TLS handler can start its
         * handshake.
         */
        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            if (ctx.channel().isActive()) {
                writeHeader(ctx);
            }
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            writeHeader(ctx);
            ctx.fireChannelActive();
        }

        private void writeHeader(ChannelHandlerContext ctx) {
            byte[] bytes = header.apply(ctx.channel());
            ctx.writeAndFlush(ctx.alloc().directBuffer(bytes.length).writeBytes(bytes));
            ctx.pipeline().remove(this);
        }
    }
}
