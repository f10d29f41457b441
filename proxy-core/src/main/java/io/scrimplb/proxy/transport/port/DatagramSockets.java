package io.scrimplb.proxy.transport.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollDatagramChannelConfig;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.unix.UnixChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.internal.ThreadExecutorMap;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets of one UDP port. The threading rules of {@link BoundPort} apply unless a method says otherwise.
 *
 * <p>Each local address has its own sockets, because Netty cannot otherwise give replies the right source address. An
 * extra wildcard socket discovers new addresses, such as a virtual IP.
 *
 * <p>The sockets share the port through SO_REUSEPORT. The first bind omits this option, to detect other programs using
 * the port.
 */
public final class DatagramSockets implements BoundPort {
    /**
     * Maximum number of local addresses with dedicated sockets. For any other address, the kernel chooses the source
     * address of replies.
     */
    static final int MAX_ADDRESSES = 64;

    /**
     * Maximum number of loopback addresses with their own sockets. This stops a local user from exhausting {@code
     * MAX_ADDRESSES} by sending to 127.0.0.2, 127.0.0.3 and so on.
     */
    static final int MAX_LOOPBACK_ADDRESSES = 16;

    /** The send and receive buffer size requested from the kernel, which caps it at net.core.wmem_max and rmem_max. */
    private static final int KERNEL_BUFFER_BYTES = 2 << 20;

    /** Minimum interval between scans for new local addresses. */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Logger log = LoggerFactory.getLogger(DatagramSockets.class);

    /**
     * One socket of a UDP port.
     *
     * @param index the socket's position in the list that {@link DatagramSockets#at} returns for its local address
     */
    public record Socket(DatagramSockets port, Loop loop, DatagramChannel channel, int index) {}

    private final SocketApi api;
    private final DatagramService service;
    private final Map<InetAddress, List<Socket>> byAddress = new ConcurrentHashMap<>();
    private volatile InetSocketAddress address;
    private volatile boolean reading;
    private volatile boolean closed;
    private boolean shared;

    private DatagramSockets(SocketApi api, InetSocketAddress address, DatagramService service) {
        this.api = api;
        this.address = address;
        this.service = service;
    }

    /**
     * Binds a port. Datagrams wait in the kernel until {@link #accept}.
     *
     * @param joins whether our own sockets are already bound to an {@linkplain ListenAddress#overlaps overlapping} address
     * @throws IOException if the address cannot be bound
     */
    public static DatagramSockets bind(SocketApi api, InetSocketAddress wanted, DatagramService service, boolean joins)
            throws IOException {
        DatagramSockets port = new DatagramSockets(api, wanted, service);
        try {
            Socket first = port.add(wanted.getAddress(), api.newDatagram());
            if (joins) {
                ListeningSockets.sharePort(first.channel());
            }
            ListeningSockets.await(port.open(first, wanted));
            port.address = new InetSocketAddress(
                    wanted.getAddress(), first.channel().localAddress().getPort());
            ListeningSockets.sharePort(first.channel());
        } catch (IOException | ChannelException e) {
            port.closeSockets();
            throw e instanceof IOException known ? known : new IOException(ListeningSockets.reason(e), e);
        }
        for (InetAddress local :
                wanted.getAddress().isAnyLocalAddress() ? hostAddresses() : List.of(wanted.getAddress())) {
            port.bindAddress(local).forEach(bound -> EventLoops.await(bound, ListeningSockets.TIMEOUT_MILLIS));
        }
        return port;
    }

    /**
     * Adopts the sockets of the previous process, which keeps reading from them until the {@linkplain #handOver
     * handover}. Requires epoll.
     *
     * @param descriptors one or more file descriptors. Ownership passes to this method even on failure
     */
    public static DatagramSockets inherit(InetSocketAddress address, List<Integer> descriptors, DatagramService service)
            throws IOException {
        DatagramSockets port = new DatagramSockets(SocketApi.EPOLL, address, service);
        port.shared = true;
        List<ChannelFuture> opened = new ArrayList<>();
        for (int descriptor : descriptors) {
            DatagramChannel channel = new EpollDatagramChannel(descriptor);
            InetAddress local = channel.localAddress().getAddress();
            opened.add(port.open(port.add(local.isAnyLocalAddress() ? address.getAddress() : local, channel), null));
        }
        try {
            for (ChannelFuture future : opened) {
                ListeningSockets.await(future);
            }
        } catch (IOException e) {
            port.closeSockets();
            throw e;
        }
        return port;
    }

    /**
     * Returns the sockets of a local address, falling back to the wildcard socket. The list may be empty. May be called
     * from any thread.
     */
    public List<Socket> at(InetAddress local) {
        List<Socket> own = byAddress.get(local);
        return own != null ? own : byAddress.getOrDefault(address.getAddress(), List.of());
    }

    /** Returns the service that handles this port's datagrams. May be called from any thread. */
    public DatagramService service() {
        return service;
    }

    /** Returns all sockets of this port. May be called from any thread. */
    public List<Socket> all() {
        return byAddress.values().stream().flatMap(List::stream).toList();
    }

    private Socket add(InetAddress local, DatagramChannel channel) {
        List<Socket> sockets = new ArrayList<>(byAddress.getOrDefault(local, List.of()));
        Loop loop = service.loops().get(sockets.size() % service.loops().size());
        Socket socket = new Socket(this, loop, channel, sockets.size());
        sockets.add(socket);
        byAddress.put(local, List.copyOf(sockets));
        return socket;
    }

    /**
     * Opens any missing sockets for a local address, without blocking. Each event loop opens its own socket. If the
     * caller runs on loop 0, that loop's socket is opened synchronously.
     */
    private List<ChannelFuture> bindAddress(InetAddress local) {
        List<ChannelFuture> binding = new ArrayList<>();
        int wanted = api.sharesPorts() ? service.loops().size() : 1;
        long loopbacks = byAddress.keySet().stream()
                .filter(InetAddress::isLoopbackAddress)
                .count();
        if (closed
                || byAddress.size() > MAX_ADDRESSES
                || (local.isLoopbackAddress() && loopbacks >= MAX_LOOPBACK_ADDRESSES)) {
            return binding;
        }
        try {
            for (int i = byAddress.getOrDefault(local, List.of()).size(); i < wanted; i++) {
                Socket socket = add(local, api.newDatagram());
                ListeningSockets.sharePort(socket.channel());
                binding.add(open(socket, new InetSocketAddress(local, address.getPort()))
                        .addListener(bound -> {
                            if (!bound.isSuccess()) {
                                // Discard the socket, so that the next datagram for this address triggers a retry. The
                                // failure may be temporary: a new IPv6 address cannot be bound during its first second.
                                log.debug(
                                        "cannot bind {}: {}",
                                        local,
                                        bound.cause().toString());
                                forget(local, socket);
                            }
                        }));
            }
        } catch (ChannelException e) {
            log.debug("there is no socket for {}: {}", local, ListeningSockets.reason(e));
        }
        return binding;
    }

    private void forget(InetAddress local, Socket failed) {
        var unused = failed.channel().close();
        byAddress.computeIfPresent(local, (key, sockets) -> {
            List<Socket> others =
                    sockets.stream().filter(socket -> socket != failed).toList();
            return others.isEmpty() ? null : others;
        });
    }

    /**
     * Configures a socket, registers it with its event loop and binds it.
     *
     * @param local the address to bind, or null if the socket is already bound
     */
    private ChannelFuture open(Socket socket, @Nullable InetSocketAddress local) {
        DatagramChannel channel = socket.channel();
        channel.config().setAutoRead(false);
        channel.config().setReceiveBufferSize(KERNEL_BUFFER_BYTES).setSendBufferSize(KERNEL_BUFFER_BYTES);
        EventLoops.limitBuffers(channel);
        if (local != null) {
            ListeningSockets.allowLateAddress(channel, address);
        }
        ChannelPromise done = new DefaultChannelPromise(channel, socket.loop().executor());
        done.addListener(opened -> channel.config().setAutoRead(reading && opened.isSuccess()));
        boolean forAll =
                (local == null ? channel.localAddress() : local).getAddress().isAnyLocalAddress();
        socket.loop().executor().register(channel).addListener(registered -> {
            if (!registered.isSuccess()) {
                done.setFailure(registered.cause());
                return;
            }
            service.attach(socket);
            if (forAll) {
                channel.pipeline().addFirst(new NewAddresses());
            }
            if (local == null) {
                done.setSuccess();
            } else {
                var unused = channel.bind(local, done);
            }
        });
        return done;
    }

    private static List<InetAddress> hostAddresses() {
        try {
            return NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(local -> !local.isLinkLocalAddress())
                    .distinct()
                    .toList();
        } catch (SocketException e) {
            log.debug("cannot determine the addresses of this host: {}", e.getMessage());
            return List.of();
        }
    }

    /** Returns the bound address. May be called from any thread. */
    @Override
    public InetSocketAddress address() {
        return address;
    }

    @Override
    public List<Integer> descriptors() {
        return all().stream()
                .map(socket -> ((UnixChannel) socket.channel()).fd().intValue())
                .toList();
    }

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
        read(true);
    }

    private void read(boolean on) {
        reading = on;
        for (Loop loop : service.loops()) {
            Future<?> changed = loop.executor()
                    .submit(() -> all().stream()
                            .filter(socket ->
                                    socket.loop() == loop && socket.channel().isActive())
                            .forEach(socket -> socket.channel().config().setAutoRead(on)));
            EventLoops.await(changed, ListeningSockets.TIMEOUT_MILLIS);
        }
    }

    /** Stops reading, so that datagrams wait in the kernel for another process. See {@link DatagramService#handOver}. */
    public DatagramState handOver() {
        read(false);
        return service.handOver();
    }

    /**
     * Passes the previous process's state to {@link DatagramService#takeOver}. Must be called before {@link #accept}.
     */
    public void takeOver(DatagramState before) {
        service.takeOver(before);
    }

    @Override
    public boolean refuseNew() {
        return false;
    }

    /**
     * Shuts down the service that handles this port's datagrams, and closes the sockets once that service has finished.
     */
    @Override
    public void close() {
        service.close(this::closeSockets);
    }

    private void closeSockets() {
        closed = true;
        boolean mayBlock = ThreadExecutorMap.currentExecutor() == null;
        for (Socket socket : all()) {
            if (!socket.channel().isRegistered()) {
                socket.channel().unsafe().closeForcibly();
                continue;
            }
            ChannelFuture closing = socket.channel().close();
            if (mayBlock) {
                EventLoops.await(closing, ListeningSockets.TIMEOUT_MILLIS);
            }
        }
        if (mayBlock && api == SocketApi.NIO) {
            service.loops().forEach(loop -> ListeningSockets.awaitSelector(loop.executor()));
        }
    }

    /**
     * Watches the wildcard socket for datagrams sent to a new local address, such as a virtual IP, and opens dedicated
     * sockets for that address.
     */
    private final class NewAddresses extends ChannelInboundHandlerAdapter {
        private long searchedNanos = System.nanoTime() - SEARCH_NANOS;

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            if (ctx.channel().config() instanceof EpollDatagramChannelConfig epoll) {
                // Make Netty report which local address each datagram was sent to (IPv4 only). This does not work with
                // batched reads, so turn those off by setting the payload size to 0.
                try {
                    epoll.setIpRecvOrigDestAddr(true).setMaxDatagramPayloadSize(0);
                } catch (ChannelException e) {
                    // Emulators such as QEMU lack this option. New addresses are then found by scanning, as for IPv6.
                    log.debug("cannot learn the destination addresses of datagrams: {}", e.getMessage());
                }
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            InetAddress local = ((DatagramPacket) message).recipient().getAddress();
            long now = System.nanoTime();
            boolean mayTry = now - searchedNanos >= SEARCH_NANOS;
            if (local.isAnyLocalAddress() && mayTry) {
                searchedNanos = now;
                hostAddresses().stream()
                        .filter(found -> !byAddress.containsKey(found))
                        .forEach(DatagramSockets.this::bindAddress);
            } else if (!local.isAnyLocalAddress() && !byAddress.containsKey(local) && mayTry) {
                bindAddress(local);
                // If binding failed, delay the next attempt. Otherwise an attacker could keep the loop busy by sending
                // to an address that cannot be bound.
                searchedNanos = byAddress.containsKey(local) ? searchedNanos : now;
            }
            List<Socket> own = at(local);
            Channel better = own.isEmpty() ? ctx.channel() : own.get(0).channel();
            if (better != ctx.channel()
                    && better.isActive()
                    && better.eventLoop().inEventLoop()) {
                better.pipeline().fireChannelRead(message).fireChannelReadComplete();
            } else {
                ctx.fireChannelRead(message);
            }
        }
    }
}
