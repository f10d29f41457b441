package io.scrimplb.proxy.transport.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.channel.unix.UnixChannel;
import io.netty.channel.unix.UnixChannelOption;
import io.netty.util.concurrent.Promise;
import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets that listen on one address. On Linux, each event loop has its own socket and the kernel distributes
 * connections among them (SO_REUSEPORT), so the loop that accepts a connection also serves it. Other systems use a
 * single socket, whose loop hands connections to the other loops.
 *
 * <p>The kernel distributes connections by hash, which is uneven when there are few of them. {@link Acceptor}
 * compensates by moving some connections to another loop. The following results were measured on 2 cores with epoll.
 * "CPU" is the median CPU time per request with 2 loops, 64 clients and one connection per request. "Median" and
 * "worst" give the load of the busiest loop relative to the mean, over 20 runs with 4 loops and 64 open connections.
 * "Moved" is the share of connections handed to another loop.
 *
 * <pre>
 *                                               CPU    median  worst  moved
 * one socket, round-robin distribution          85 us  1.00    1.00   50 %
 * one socket per loop, no compensation          71 us  1.25    1.44    0 %
 * one socket per loop, up to 1/8 excess load    73 us  1.13    1.19   18 %
 * </pre>
 *
 * <p>SO_REUSEPORT lets any program run by the same user, such as a second instance of this one, listen on the port and
 * receive some of its connections. The first socket is therefore bound without the option, which fails if the port is
 * in use. If two programs try this simultaneously, at most one succeeds, because the kernel checks again when a socket
 * starts listening. The option is then set, and the remaining sockets are bound. A program that does not set the option
 * still cannot bind the port. Neither can a second instance of this program, because it also binds its first socket
 * without the option. The exception is a port that moves between the wildcard address and single addresses: its new
 * sockets join the old ones, so that no connection is refused in between.
 */
public final class ListeningSockets implements BoundPort {
    /** The accept backlog of each socket. The kernel caps it at net.core.somaxconn. */
    static final int BACKLOG = 4096;

    /** Timeout for binding or closing a socket. */
    static final long TIMEOUT_MILLIS = 5_000;

    /**
     * Number of attempts to bind a busy port. Together they take about 0.1 s. If all fail, the port is assumed to
     * belong to another program.
     */
    private static final int CLAIM_ATTEMPTS = 10;

    private static final long CLAIM_PAUSE_NANOS = 10_000_000L;

    /**
     * The connection counts of event loops may differ by about one eighth. If they differ by more, {@link Acceptor}
     * passes new connections to a less busy loop.
     */
    private static final int SHARED_SLACK_DIVISOR = 8;

    // From Linux's asm-generic/socket.h.
    private static final int SOL_SOCKET = 1;
    private static final int SO_BINDTOIFINDEX = 62;

    private static final Logger log = LoggerFactory.getLogger(ListeningSockets.class);

    private record Socket(Channel channel, Acceptor acceptor) {}

    private final EventLoops loops;
    private final InetSocketAddress address;
    private final List<Socket> sockets;
    private volatile boolean shared;

    private ListeningSockets(EventLoops loops, InetSocketAddress address, List<Socket> sockets) {
        this.loops = loops;
        this.address = address;
        this.sockets = sockets;
    }

    /**
     * Binds the address and starts accepting connections. Blocks, so it must not run on an event loop.
     *
     * @param connections given a new connection's event loop, creates the connection's first handler. It is called on
     *     the listening socket's event loop
     * @throws IOException if the address cannot be bound
     */
    public static ListeningSockets bind(
            EventLoops loops, InetSocketAddress wanted, Function<Loop, ChannelHandler> connections) throws IOException {
        return bind(loops, wanted, connections, true, OptionalInt.empty(), false);
    }

    /**
     * Opens a socket before any event loop exists, and returns its file descriptor. Clients wait in its backlog until it
     * has been passed to {@link #bind}. Requires epoll.
     */
    public static int listen(InetSocketAddress address) throws IOException {
        var socket = io.netty.channel.unix.Socket.newSocketStream();
        try {
            socket.setReuseAddress(true);
            KernelSocket.limitUnsent(socket);
            socket.bind(address);
            socket.listen(BACKLOG);
            return socket.intValue();
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Binds the address, and optionally starts accepting connections.
     *
     * @param accepts false to let connections wait in the kernel until {@link #accept} is called
     * @param opened the result of {@link #listen} for this address, which becomes the first socket
     * @param joins whether our own sockets already listen on an {@linkplain ListenAddress#overlaps overlapping} address
     */
    public static ListeningSockets bind(
            EventLoops loops,
            InetSocketAddress wanted,
            Function<Loop, ChannelHandler> connections,
            boolean accepts,
            OptionalInt opened,
            boolean joins)
            throws IOException {
        int count = loops.api().sharesPorts() ? loops.loops().size() : 1;
        var opener = new Opener(loops, count > 1 ? SHARED_SLACK_DIVISOR : 0, connections, accepts);
        List<Socket> sockets = new ArrayList<>(count);
        Socket first = opened.isPresent()
                ? opener.open(loops.loops().get(0), new EpollServerSocketChannel(opened.getAsInt()), null)
                : opener.bindFirst(wanted, joins);
        sockets.add(first);
        InetSocketAddress bound = (InetSocketAddress) first.channel().localAddress();
        try {
            sharePort(first.channel());
            // Bind the other sockets to the first socket's actual port, in case port 0 was requested.
            InetSocketAddress same = new InetSocketAddress(wanted.getAddress(), bound.getPort());
            for (Loop loop : loops.loops().subList(1, count)) {
                sockets.add(opener.bindOne(loop, same, true));
            }
        } catch (IOException | RuntimeException e) {
            // Continue with fewer sockets. All loops still get connections, but the load is spread less evenly.
            log.warn(
                    "only {} of {} sockets could listen on {}: {}",
                    sockets.size(),
                    count,
                    Endpoint.label(bound),
                    e.getMessage());
        }
        return new ListeningSockets(loops, bound, sockets);
    }

    /**
     * Listens on sockets inherited from another process. That process may keep using the sockets, so they are marked as
     * {@linkplain #share shared}.
     *
     * <p>Requires epoll. This method blocks and must not run on an event loop.
     *
     * @param descriptors one or more file descriptors. This method takes ownership of them, even on failure
     */
    public static ListeningSockets inherit(
            EventLoops loops,
            InetSocketAddress address,
            List<Integer> descriptors,
            Function<Loop, ChannelHandler> connections,
            boolean accepts)
            throws IOException {
        int count = loops.loops().size();
        // We may have inherited more sockets than we have event loops. Closing the extra sockets would reset their
        // queued connections, so let a loop handle several sockets.
        var opener = new Opener(loops, descriptors.size() < count ? 0 : SHARED_SLACK_DIVISOR, connections, accepts);
        List<Socket> sockets = new ArrayList<>(descriptors.size());
        ListeningSockets inherited = new ListeningSockets(loops, address, sockets);
        inherited.shared = true;
        for (int descriptor : descriptors) {
            Loop loop = loops.loops().get(sockets.size() % count);
            try {
                Channel channel = new EpollServerSocketChannel(descriptor);
                sockets.add(opener.open(loop, channel, null));
            } catch (IOException | RuntimeException e) {
                descriptors.subList(sockets.size() + 1, descriptors.size()).forEach(InheritedSockets::close);
                inherited.close();
                throw e;
            }
        }
        return inherited;
    }

    /** Opens the sockets of one address, which all have the same settings. */
    private record Opener(
            EventLoops loops, int slackDivisor, Function<Loop, ChannelHandler> connections, boolean accepts) {
        /**
         * Binds the first socket, retrying briefly if the port is in use. With NIO, a socket that was just closed holds its
         * port until the selector runs again.
         */
        Socket bindFirst(InetSocketAddress wanted, boolean joins) throws IOException {
            for (int attempt = 1; ; attempt++) {
                try {
                    return bindOne(loops.loops().get(0), wanted, joins);
                } catch (IOException e) {
                    if (!ConnectFailures.mayBePortInUse(e) || attempt == CLAIM_ATTEMPTS) {
                        throw e;
                    }
                    LockSupport.parkNanos(CLAIM_PAUSE_NANOS);
                }
            }
        }

        Socket bindOne(Loop loop, InetSocketAddress address, boolean joins) throws IOException {
            Channel channel;
            try {
                channel = loops.api().newServer();
                channel.config().setOption(ChannelOption.SO_BACKLOG, BACKLOG);
                // Allow binding even if connections from before a restart are still in TIME_WAIT.
                channel.config().setOption(ChannelOption.SO_REUSEADDR, true);
                if (joins) {
                    sharePort(channel);
                }
                allowLateAddress(channel, address);
            } catch (ChannelException e) {
                // The socket could not be created, typically because the process has run out of file descriptors.
                throw new IOException(reason(e), e);
            }
            return open(loop, channel, address);
        }

        /**
         * Registers a listening socket with its event loop and binds it.
         *
         * @param address the address to bind, or null for a socket that is already listening
         */
        Socket open(Loop loop, Channel channel, @Nullable InetSocketAddress address) throws IOException {
            try {
                channel.config().setAutoRead(accepts);
                KernelSocket.limitUnsent(channel);
                // Let the Acceptor decide how many connections to accept per read event.
                channel.config()
                        .setRecvByteBufAllocator(new ServerChannelRecvByteBufAllocator().respectMaybeMoreData(false));
                Acceptor acceptor = new Acceptor(loop, loops.loops(), slackDivisor, connections);
                channel.pipeline().addLast(acceptor);
                await(loop.executor().register(channel));
                if (address != null) {
                    await(channel.bind(address));
                }
                return new Socket(channel, acceptor);
            } catch (IOException | ChannelException e) {
                if (channel.isRegistered()) {
                    channel.close();
                } else {
                    channel.unsafe().closeForcibly();
                }
                throw e instanceof IOException known ? known : new IOException(reason(e), e);
            }
        }
    }

    /** Lets further sockets bind the port of this TCP or UDP socket. */
    static void sharePort(Channel channel) {
        channel.config()
                .setOption(
                        channel instanceof UnixChannel
                                ? UnixChannelOption.SO_REUSEPORT
                                : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT),
                        true);
    }

    /**
     * Lets a TCP or UDP socket bind an address that the machine does not have yet (IP_FREEBIND). The socket then serves
     * from the moment that the address appears. Without that option, as with NIO, binding fails and must be retried.
     */
    static void allowLateAddress(Channel channel, InetSocketAddress address) {
        if (channel instanceof UnixChannel && !address.getAddress().isAnyLocalAddress()) {
            try {
                channel.config().setOption(EpollChannelOption.IP_FREEBIND, true);
            } catch (ChannelException e) {
                log.debug("cannot bind {} before the machine has that address: {}", address, reason(e));
            }
        }
    }

    static String reason(Exception failure) {
        Throwable cause = failure.getCause();
        return String.valueOf((cause == null ? failure : cause).getMessage());
    }

    static void await(ChannelFuture step) throws IOException {
        if (!EventLoops.await(step, TIMEOUT_MILLIS)) {
            throw new IOException("the system did not respond in time");
        }
        Throwable cause = step.cause();
        if (cause instanceof IOException known) {
            throw known;
        }
        if (cause != null) {
            throw new IOException(cause.getMessage(), cause);
        }
    }

    @Override
    public InetSocketAddress address() {
        return address;
    }

    /** Number of sockets. */
    public int count() {
        return sockets.size();
    }

    @Override
    public List<Integer> descriptors() {
        return sockets.stream()
                .map(socket -> ((UnixChannel) socket.channel()).fd().intValue())
                .toList();
    }

    /**
     * Sets whether another process listens on the same sockets. Shared sockets are closed without draining their
     * backlog, because the other process accepts those connections.
     */
    @Override
    public void share(boolean with) {
        shared = with;
    }

    @Override
    public boolean shared() {
        return shared;
    }

    @Override
    public void accept() {
        sockets.forEach(socket -> socket.channel().config().setAutoRead(true));
    }

    /**
     * Refuses new connections, but lets unfinished TCP handshakes complete. Simply closing the listening sockets would
     * reset those handshakes.
     *
     * <p>The trick is to bind the sockets to a nonexistent network interface, so that they receive no new SYN packets.
     * Since Linux 5.7, this needs no privileges.
     *
     * @return false if the system lacks support, or if the sockets are shared with another process
     */
    @Override
    public boolean refuseNew() {
        if (shared || loops.api() == SocketApi.NIO) {
            return false;
        }
        try {
            var device = new IntegerUnixChannelOption("SO_BINDTOIFINDEX", SOL_SOCKET, SO_BINDTOIFINDEX);
            sockets.forEach(socket -> socket.channel().config().setOption(device, Integer.MAX_VALUE));
            return true;
        } catch (ChannelException e) {
            log.debug("could not block new connections before closing the port: {}", reason(e));
            return false;
        }
    }

    /** Accepts the waiting connections, then closes the sockets. Blocks, so it must not run on an event loop. */
    @Override
    public void close() {
        if (shared) {
            sockets.forEach(socket -> EventLoops.await(socket.channel().close(), TIMEOUT_MILLIS));
            return;
        }
        accept();
        for (Socket socket : sockets) {
            socket.channel().eventLoop().execute(() -> socket.acceptor().closeWhenEmpty(socket.channel()));
        }
        for (Socket socket : sockets) {
            EventLoops.await(socket.channel().closeFuture(), TIMEOUT_MILLIS);
            if (loops.api() == SocketApi.NIO) {
                awaitSelector(socket.channel().eventLoop());
            }
        }
    }

    /** Waits until a loop's selector has run again. Only then does the JDK release the port of a closed socket. */
    static void awaitSelector(EventLoop loop) {
        Promise<Boolean> selected = loop.newPromise();
        // A timer runs after the next selection only if the loop itself has set it. A late loop runs the timer of
        // another thread at once.
        loop.execute(() -> loop.schedule(() -> selected.setSuccess(true), 1, TimeUnit.MILLISECONDS));
        EventLoops.await(selected, TIMEOUT_MILLIS);
    }
}
