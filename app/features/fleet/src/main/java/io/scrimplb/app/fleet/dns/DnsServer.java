package io.scrimplb.app.fleet.dns;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.scrimplb.app.platform.process.PortOwner;
import io.scrimplb.app.platform.process.SocketTable;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.transport.loop.FailFastLoops;
import io.scrimplb.seed.address.HostAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the name server's sockets and its single thread. Thread-safe.
 *
 * <p>Clients ignore a reply unless it comes from the address that they queried. A socket bound to the wildcard address
 * cannot guarantee that, so each local address gets its own UDP socket. The sockets normally use SO_REUSEPORT, so that a new
 * process can start before the old one exits.
 */
final class DnsServer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(DnsServer.class);

    private static final ChannelOption<Boolean> SHARED = NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
    private static final int MAX_UDP_SOCKETS = 256;
    /** Limits the unsent data per socket. No further responses are sent while the limit is exceeded. */
    private static final WriteBufferWaterMark UNSENT_BYTES = new WriteBufferWaterMark(8 << 10, 16 << 10);

    private final EventLoopGroup loop =
            new FailFastLoops(1, new DefaultThreadFactory("scrimp-dns", true), NioIoHandler.newFactory());
    private final InetSocketAddress address;
    private final List<InetAddress> virtual;
    private final boolean shared;
    private final Zone zone;
    private final DnsQueryHandler handler;
    private final DnsTcpHandler connections;

    private final Map<InetAddress, Channel> udp = new HashMap<>();
    private @Nullable Channel tcp;
    private boolean closed;

    /**
     * Creates the server without opening any sockets.
     *
     * @param virtual virtual IP addresses, which move between hosts and may currently be assigned to another host
     */
    DnsServer(InetSocketAddress address, List<InetAddress> virtual, Zone zone, DnsQueryHandler handler) {
        this(address, virtual, true, zone, handler);
    }

    /** Creates a server that refuses to share its port, so that it never takes the queries of another program. */
    static DnsServer exclusive(InetSocketAddress address, Zone zone, DnsQueryHandler handler) {
        return new DnsServer(address, List.of(), false, zone, handler);
    }

    private DnsServer(
            InetSocketAddress address, List<InetAddress> virtual, boolean shared, Zone zone, DnsQueryHandler handler) {
        this.shared = shared;
        this.address = address;
        this.virtual = virtual;
        this.zone = zone;
        this.handler = handler;
        this.connections = new DnsTcpHandler(handler, DnsTcpHandler.IDLE);
    }

    /** Sets the addresses of the load balancers, with their weights, for the whole cluster and for each region. */
    synchronized void use(Map<InetAddress, Integer> addresses, Map<String, Map<InetAddress, Integer>> byRegion) {
        if (!closed) {
            loop.execute(() -> zone.use(addresses, byRegion));
        }
    }

    /** Sets the ACME challenge records; see {@link Zone#useChallenges}. */
    synchronized void useChallenges(Map<String, String> names) {
        if (!closed) {
            loop.execute(() -> zone.useChallenges(names));
        }
    }

    /** Checks that the port can be bound, and releases it again. */
    synchronized void probe() throws IOException {
        if (!isAway()) {
            bindUdp(address.getAddress()).close().awaitUninterruptibly();
        }
    }

    /** Returns whether the machine lacks the address, because another one holds the virtual IP or a VPN is not up yet. */
    private boolean isAway() {
        InetAddress own = address.getAddress();
        return virtual.contains(own)
                ? !HostAddresses.has(own)
                : !own.isAnyLocalAddress() && !HostAddresses.canBind(own);
    }

    /** Opens any missing sockets, and closes the sockets for addresses that the host no longer has. Blocks briefly. */
    synchronized void listen() throws IOException {
        if (closed || isAway()) {
            return;
        }
        if (tcp == null) {
            tcp = bound(new ServerBootstrap()
                    .group(loop)
                    .channelFactory((ChannelFactory<NioServerSocketChannel>) NioServerSocketChannel::new)
                    .option(SHARED, shared)
                    .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNSENT_BYTES)
                    .childOption(ChannelOption.SO_SNDBUF, UNSENT_BYTES.high())
                    .childHandler(connections)
                    .bind(address));
            log.info("listening on {} for DNS", AddressText.of(address));
        }
        if (!udp.containsKey(address.getAddress())) {
            udp.put(address.getAddress(), bindUdp(address.getAddress()));
        }
        if (address.getAddress().isAnyLocalAddress()) {
            followAddresses();
        }
    }

    /**
     * Describes another program that receives some of the queries. SO_REUSEPORT lets any program of the same user bind
     * the port without an error.
     */
    synchronized Optional<String> otherListener() {
        List<SocketTable.Entry> sockets = SocketTable.udpListenersAt(address);
        return sockets.size() > udp.size() ? PortOwner.otherProgram(sockets) : Optional.empty();
    }

    private void followAddresses() {
        Set<InetAddress> present = new HashSet<>(HostAddresses.all());
        present.add(address.getAddress());
        Map.copyOf(udp).forEach((known, socket) -> {
            if (!present.contains(known) && !virtual.contains(known)) {
                udp.remove(known);
                var unused = socket.close();
            }
        });
        for (InetAddress address : present) {
            boolean wanted =
                    virtual.contains(address) || (!address.isLinkLocalAddress() && udp.size() < MAX_UDP_SOCKETS);
            if (wanted && !udp.containsKey(address)) {
                try {
                    udp.put(address, bindUdp(address));
                } catch (IOException e) {
                    // This failure is expected for a newly added IPv6 address, which cannot be bound for about a
                    // second. The next call to listen() tries again.
                    log.debug("{}", e.getMessage());
                }
            }
        }
    }

    private Channel bindUdp(InetAddress local) throws IOException {
        return bound(new Bootstrap()
                .group(loop)
                .channelFactory((ChannelFactory<NioDatagramChannel>) NioDatagramChannel::new)
                .option(SHARED, shared)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, UNSENT_BYTES)
                // Read one extra byte to detect oversized queries.
                .option(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new FixedRecvByteBufAllocator(DnsQueryHandler.MAX_BYTES + 1).maxMessagesPerRead(64))
                .handler(new UdpQueries())
                .bind(local, address.getPort()));
    }

    private Channel bound(ChannelFuture binding) throws IOException {
        if (!binding.awaitUninterruptibly().isSuccess()) {
            throw new IOException(
                    "dns.address " + AddressText.of(address) + " cannot be bound ("
                            + IoErrorText.text(binding.cause())
                            + ")",
                    binding.cause());
        }
        return binding.channel();
    }

    @Override
    public synchronized void close() {
        closed = true;
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }

    private final class UdpQueries extends SimpleChannelInboundHandler<DatagramPacket> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, DatagramPacket query) {
            if (query.sender().getPort() == 0 || !context.channel().isWritable()) {
                return;
            }
            byte[] response = handler.udp(ByteBufUtil.getBytes(query.content()), query.sender(), System.nanoTime());
            if (response != null) {
                var unused = context.writeAndFlush(
                        new DatagramPacket(
                                context.alloc().directBuffer(response.length).writeBytes(response), query.sender()),
                        context.voidPromise());
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            // Only log the error, and keep the socket open. Anyone can make a send fail by forging an unreachable
            // source address.
            log.debug("a DNS query got no response: {}", cause.toString());
        }
    }
}
