package io.scrimplb.proxy.h3;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollDatagramChannelConfig;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.quic.QuicChannel;
import io.netty.handler.codec.quic.QuicChannelOption;
import io.netty.handler.codec.quic.QuicServerCodecBuilder;
import io.netty.handler.codec.quic.QuicSslContext;
import io.scrimplb.proxy.h2.H2Limits;
import io.scrimplb.proxy.h2.H2Resources;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.tls.QuicContexts;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.address.ProxyHeader;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget.Area;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.port.DatagramSockets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Filters the datagrams between a UDP socket and Netty's QUIC codec, and decides which clients may open a connection.
 * The codec is installed when the first client arrives. Runs on the socket's event loop.
 */
final class QuicSocket extends ChannelInboundHandlerAdapter {
    /** The largest datagram that clients may send. */
    static final int MAX_DATAGRAM_BYTES = 1_500;

    /**
     * Maximum number of concurrent handshakes with unvalidated addresses. Further clients must validate their address
     * first, which costs a round trip.
     */
    static final int MAX_UNPROVED = 16;

    /**
     * Maximum number of handshakes per second from unvalidated addresses. The concurrency limit alone would not stop a
     * flood of handshakes that fail immediately.
     */
    static final int MAX_UNPROVED_PER_SECOND = 50;

    /**
     * New QUIC connections are refused once this fraction of the memory budget is in use. Browsers then fall back to
     * TCP, which needs a tenth of the memory.
     */
    static final double MAX_UTILIZATION = 0.5;

    /**
     * The guaranteed flow-control window of a connection, large enough that one stalled upload cannot block other
     * streams. We configure double this size, because the QUIC library lets the window shrink by half before refilling
     * it.
     */
    static final int GUARANTEED_WINDOW_BYTES = 1024 * 1024;

    /** Maximum size of outgoing datagrams. It fits the minimum IPv6 MTU, which avoids fragmentation (RFC 9000, 14). */
    static final int SENT_DATAGRAM_BYTES = 1_232;

    /** The QUIC idle timeout, which also applies during a request. A client may negotiate a shorter timeout. */
    private static final long SILENCE_SECONDS = 60;

    private static final int UNIDIRECTIONAL_STREAMS = 8;
    private static final int UNIDIRECTIONAL_WINDOW_BYTES = 8 * 1024;

    // From RFC 9000, 7.2, 14.1 and 17.
    private static final int MIN_INITIAL_BYTES = 1_200;
    private static final int MIN_PACKET_BYTES = 21;
    private static final int MIN_FIRST_ID_BYTES = 8;
    private static final int MAX_ID_BYTES = 20;
    private static final int LONG_HEADER = 0x80;
    private static final int TYPE_BITS = 0x30;
    private static final int ID_LENGTH_OFFSET = 5;

    private final Http3Port port;
    private final H2Resources resources;
    private final Loop loop;
    private final DatagramSockets.Socket socket;
    private final DatagramOutput output;
    private final NativeMemoryGuard guard;
    private final UploadBrake brake;
    private final UnfinishedHandshakes handshakes;
    private final AmplificationLimit amplification = new AmplificationLimit();

    /**
     * The source address of each unvalidated handshake, by connection ID. A handshake must stay on this address.
     * Otherwise, an attacker could pass an {@code allow} filter by starting from a spoofed address and finishing from
     * the real one.
     */
    private final Map<ByteBuffer, InetAddress> unproved = new HashMap<>();

    /**
     * Validates the address of an unfinished handshake, by the connection ID that we chose. The ID is sent only to that
     * address, so a client that uses it has received our answer (RFC 9000, 8.1).
     */
    private final Map<ByteBuffer, Runnable> proofs = new HashMap<>();

    private @Nullable ChannelHandlerContext context;
    private @Nullable ConnectionIds ids;
    private long secondNanos;
    private int unprovedThisSecond;

    // State of the datagram that the codec is currently reading.
    private @Nullable DatagramPacket reading;
    private boolean withoutToken;

    QuicSocket(Http3Port port, H2Resources resources, DatagramSockets.Socket socket) {
        this.port = port;
        this.resources = resources;
        this.loop = resources.loop();
        this.socket = socket;
        this.guard = new NativeMemoryGuard(NativeMemoryGuard::residentBytes, port.memoryCeiling());
        this.brake = new UploadBrake(this::backloggedSenders, System.nanoTime());
        this.handshakes = new UnfinishedHandshakes(loop);
        this.output = new DatagramOutput(amplification, this::drop);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        secondNanos = loop.tick();
        loop.share(ctx.channel());
        if (ctx.channel().config() instanceof EpollDatagramChannelConfig epoll) {
            // Read several datagrams per system call.
            epoll.setMaxDatagramPayloadSize(MAX_DATAGRAM_BYTES);
        }
    }

    /** Returns whether a non-empty datagram starts with a long-header (handshake) packet. */
    static boolean hasLongHeader(ByteBuf datagram) {
        return (datagram.getByte(datagram.readerIndex()) & LONG_HEADER) != 0;
    }

    /**
     * Returns the offset of the destination connection ID in a datagram. Returns -1 if the ID's length shows that this
     * proxy did not issue it.
     */
    private static int ownIdOffset(ByteBuf datagram) {
        int start = datagram.readerIndex();
        if (datagram.readableBytes() <= ID_LENGTH_OFFSET + ConnectionIds.LENGTH) {
            return -1;
        }
        if ((datagram.getByte(start) & LONG_HEADER) == 0) {
            return start + 1;
        }
        return datagram.getByte(start + ID_LENGTH_OFFSET) == ConnectionIds.LENGTH ? start + ID_LENGTH_OFFSET + 1 : -1;
    }

    /** Returns a view of the datagram's destination connection ID, or null if the header is invalid. */
    private static @Nullable ByteBuffer destination(ByteBuf datagram) {
        int start = datagram.readerIndex();
        if (datagram.readableBytes() < MIN_PACKET_BYTES) {
            return null;
        }
        if ((datagram.getByte(start) & LONG_HEADER) == 0) {
            return datagram.nioBuffer(start + 1, ConnectionIds.LENGTH);
        }
        int length = datagram.getUnsignedByte(start + ID_LENGTH_OFFSET);
        boolean valid = length >= MIN_FIRST_ID_BYTES
                && length <= MAX_ID_BYTES
                && ID_LENGTH_OFFSET + length < datagram.readableBytes();
        return valid ? datagram.nioBuffer(start + ID_LENGTH_OFFSET + 1, length) : null;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        loop.tick();
        DatagramPacket packet = (DatagramPacket) message;
        try {
            ByteBuf datagram = packet.content();
            InetAddress local = socket.channel().localAddress().getAddress();
            int at = ownIdOffset(datagram);
            boolean own = at >= 0 && ConnectionIds.tag(datagram, at) == port.tag();
            if (own && ConnectionIds.index(datagram, at) != socket.index()) {
                port.pass(local, ConnectionIds.index(datagram, at), packet.sender(), datagram, loop);
            } else {
                read(ctx, packet, own);
            }
        } finally {
            packet.release();
        }
        loop.memory().enforce();
    }

    /**
     * Processes a datagram that belongs to this socket, but was received and forwarded by another socket.
     */
    void passed(InetSocketAddress client, byte[] datagram) {
        loop.tick();
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        ByteBuf copy = ctx.alloc().directBuffer(datagram.length).writeBytes(datagram);
        try {
            read(ctx, new DatagramPacket(copy, socket.channel().localAddress(), client), true);
            ctx.fireChannelReadComplete();
        } finally {
            copy.release();
        }
        loop.memory().enforce();
    }

    /**
     * Checks a datagram, and either drops it or passes it to the QUIC codec.
     *
     * @param own whether its destination connection ID appears to have been issued by this socket
     */
    private void read(ChannelHandlerContext ctx, DatagramPacket packet, boolean own) {
        ByteBuf datagram = packet.content();
        int size = datagram.readableBytes();
        boolean initial =
                size > 0 && (datagram.getByte(datagram.readerIndex()) & (LONG_HEADER | TYPE_BITS)) == LONG_HEADER;
        DropReason refusal = own && !initial && unproved.isEmpty() ? null : refusal(packet, own, initial);
        if (refusal != null) {
            drop(refusal);
            return;
        }
        if (brake.drops(packet.sender(), size, loop.memory().budget().utilization(Area.BUFFERS), loop.now())) {
            drop(DropReason.LIMIT);
            return;
        }
        if (ids == null) {
            ids = new ConnectionIds(
                    port.tag(), socket.index(), port.key(), this::wantsToken, System::currentTimeMillis);
            ctx.pipeline().addLast(output, codec(ids));
        }
        ids.setSender(packet.sender().getAddress());
        amplification.received(packet.sender().getAddress(), size);
        boolean ofHandshake = hasLongHeader(datagram);
        if (ofHandshake) {
            proofs.getOrDefault(destination(datagram), () -> {}).run();
            QuicContexts.setCurrentClient(
                    ClientAddresses.clientKey(packet.sender().getAddress()));
        }
        loop.memory().passedToLibrary(size);
        long written = output.written();
        reading = packet;
        withoutToken = false;
        try {
            ctx.fireChannelRead(packet.retain());
        } finally {
            reading = null;
        }
        // Count the datagram as dropped if the codec neither read from it nor sent a reply. Netty does not report drops
        // itself.
        if (datagram.readableBytes() == size && output.written() == written) {
            drop(initial ? DropReason.MALFORMED : DropReason.NO_CONNECTION);
        } else {
            guard.received(size, this::connections);
            if (ofHandshake && datagram.readableBytes() < size) {
                handshakes.received(size);
            }
        }
    }

    private Set<SocketAddress> backloggedSenders() {
        return connections().stream()
                .flatMap(connection -> connection.backloggedSender().stream())
                .collect(Collectors.toSet());
    }

    private List<H3ClientConnection> connections() {
        return H3ClientConnection.allOn(loop);
    }

    private @Nullable DropReason refusal(DatagramPacket packet, boolean own, boolean initial) {
        ByteBuffer id = destination(packet.content());
        if (id == null
                || packet.sender().getPort() == 0
                || (initial && packet.content().readableBytes() < MIN_INITIAL_BYTES)) {
            return DropReason.MALFORMED;
        }
        InetAddress sender = packet.sender().getAddress();
        InetAddress began = unproved.get(id);
        if (began != null) {
            return began.equals(sender) ? null : DropReason.REFUSED;
        }
        if (!initial) {
            return own || ids != null ? null : DropReason.NO_CONNECTION;
        }
        var proxy = resources.exchanges().context();
        if (proxy.bans().contains(proxy.clientAt(packet.sender()).getAddress())) {
            return DropReason.REFUSED;
        }
        // Start new handshakes only if we can accept more connections. A handshake in progress may continue; the limits
        // are checked again later.
        return own || (!port.drains() && hasRoom(loop) && firstContext() != null) ? null : DropReason.LIMIT;
    }

    private @Nullable QuicSslContext firstContext() {
        return port.tls().first(socket.channel().localAddress().getAddress());
    }

    static boolean hasRoom(Loop loop) {
        return loop.memory().budget().processUtilization() < MAX_UTILIZATION;
    }

    /**
     * Returns whether to validate a client's address by sending a QUIC Retry packet. Called for each Initial packet
     * that has no token.
     */
    private boolean wantsToken() {
        if (loop.now() - secondNanos >= TimeUnit.SECONDS.toNanos(1)) {
            secondNanos = loop.now();
            unprovedThisSecond = 0;
        }
        withoutToken = unproved.size() < MAX_UNPROVED && unprovedThisSecond < MAX_UNPROVED_PER_SECOND;
        unprovedThisSecond += withoutToken ? 1 : 0;
        return !withoutToken;
    }

    private void drop(DropReason reason) {
        port.listener().counters().dropped(loop.index(), reason);
    }

    private ChannelHandler codec(ConnectionIds own) {
        return new QuicServerCodecBuilder()
                .sslEngineProvider(
                        connection -> Objects.requireNonNull(firstContext()).newEngine(connection.alloc()))
                .localConnectionIdLength(ConnectionIds.LENGTH)
                .connectionIdAddressGenerator(own)
                .tokenHandler(own)
                .maxIdleTimeout(SILENCE_SECONDS, TimeUnit.SECONDS)
                .maxRecvUdpPayloadSize(MAX_DATAGRAM_BYTES)
                .maxSendUdpPayloadSize(SENT_DATAGRAM_BYTES)
                .initialMaxData(2 * GUARANTEED_WINDOW_BYTES)
                .initialMaxStreamsBidirectional(H2Limits.MAX_STREAMS)
                .initialMaxStreamDataBidirectionalRemote(H2Limits.STREAM_WINDOW_BYTES)
                .initialMaxStreamsUnidirectional(UNIDIRECTIONAL_STREAMS)
                .initialMaxStreamDataUnidirectional(UNIDIRECTIONAL_WINDOW_BYTES)
                .activeMigration(false)
                .activeConnectionIdLimit(H3ClientConnection.MAX_PATHS)
                .option(ChannelOption.ALLOCATOR, TightAllocator.INSTANCE)
                .option(QuicChannelOption.SEGMENTED_DATAGRAM_PACKET_ALLOCATOR, output)
                .streamOption(ChannelOption.ALLOCATOR, TightAllocator.INSTANCE)
                .streamOption(ChannelOption.RECVBUF_ALLOCATOR, H3StreamInput.READS)
                .streamHandler(H3ClientConnection.LAST)
                .handler(new ChannelInitializer<QuicChannel>() {
                    @Override
                    protected void initChannel(QuicChannel connection) {
                        begin(connection);
                    }
                })
                .build();
    }

    /** Sets up a new connection. Netty triggers this while it is reading the connection's first datagram. */
    private void begin(QuicChannel connection) {
        DatagramPacket first = Objects.requireNonNull(reading);
        InetAddress sender = first.sender().getAddress();
        var addresses = new ProvedAddresses(amplification, connection);
        Runnable proved = () -> {};
        if (withoutToken) {
            ByteBuffer shared = Objects.requireNonNull(destination(first.content()));
            ByteBuffer id = ByteBuffer.allocate(shared.remaining()).put(shared).flip();
            ByteBuffer ownId = Objects.requireNonNull(ids).firstOwn(id);
            unproved.put(id, sender);
            proofs.put(ownId, () -> addresses.add(sender));
            proved = () -> {
                unproved.remove(id);
                proofs.remove(ownId);
            };
        }
        ClientAddresses.store(
                connection,
                new ProxyHeader(resources.exchanges().context().clientAt(first.sender()), first.recipient(), false));
        if (hasRoom(loop) && handshakes.admits(sender) && port.admission().enter(connection, loop) && port.retain()) {
            if (!withoutToken) {
                addresses.add(sender);
            }
            connection.pipeline().addLast(new H3ClientConnection(port, resources, connection, addresses, proved));
        } else {
            proved.run();
            drop(DropReason.LIMIT);
            connection.pipeline().addLast(H3ClientConnection.LAST);
            var unused = connection.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            drop(DropReason.MALFORMED);
        } else {
            resources.exchanges().reportUnexpectedFailure(cause);
        }
    }
}
