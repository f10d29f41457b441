package io.scrimplb.proxy.h3;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DatagramPacket;
import io.scrimplb.proxy.transport.DatagramService;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.SocketApi;
import io.scrimplb.proxy.transport.TightAllocator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps QUIC connections alive while their process is being replaced. Only the new process reads from the port. It
 * relays the datagrams of older connections to the old process over loopback UDP. The old process replies directly
 * through the port, which both processes have open.
 *
 * <p>A relayed message has the following format, with lengths in bytes:
 *
 * <pre>
 * message  secret (8) | local address | client address | client port (2) | datagram
 * address  length (1) | address bytes
 * </pre>
 *
 * <p>A process can be replaced while its predecessor is still draining, so each process gives its successor the list of
 * processes that it relays to. The threading rules of {@link DatagramService} apply unless a method states otherwise.
 */
final class HandoverRelay {
    /** Maximum number of old processes that can drain at once. The connections of any older process are lost. */
    static final int MAX_PREDECESSORS = 32;

    /** Maximum size of the relay header that is added to a datagram. */
    private static final int HEADER_BYTES = 44;

    private static final int RECEIVE_BUFFER_BYTES = 1 << 20;
    private static final Logger log = LoggerFactory.getLogger(HandoverRelay.class);

    /** Receives the datagrams relayed by a newer process. */
    interface Receiver {
        /**
         * Handles a datagram that {@code client} sent to the address {@code local}.
         *
         * @param datagram valid only during the call
         */
        void relayed(InetAddress local, InetSocketAddress client, ByteBuf datagram);
    }

    /**
     * The loopback socket on which an old process receives relayed datagrams.
     *
     * @param secret must accompany each datagram, so that other local users cannot impersonate clients
     */
    private record Inbox(int tag, long secret, int port, Channel channel) {
        String describe() {
            return tag + ":" + secret + ":" + port;
        }
    }

    private final Loop loop;
    private final Receiver receiver;
    private final Map<Integer, Inbox> predecessors = new ConcurrentHashMap<>();
    private volatile @Nullable Inbox own;

    HandoverRelay(Loop loop, Receiver receiver) {
        this.loop = loop;
        this.receiver = receiver;
    }

    /**
     * Keeps our HTTP/3 connections alive when a new process takes over the public UDP port. We open a loopback socket,
     * to which the new process forwards the datagrams of those connections.
     *
     * @return the forwarding targets to give to the new process, as strings without spaces. There is one for us and one
     *     for each older process that still has connections
     */
    List<String> open(int tag) {
        if (own == null) {
            long secret = new SecureRandom().nextLong();
            ChannelFuture bound = bootstrap(new Receiving(secret))
                    .option(ChannelOption.SO_RCVBUF, RECEIVE_BUFFER_BYTES)
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .awaitUninterruptibly();
            if (bound.isSuccess()) {
                own = new Inbox(
                        tag, secret, ((InetSocketAddress) bound.channel().localAddress()).getPort(), bound.channel());
            } else {
                log.warn(
                        "HTTP/3 connections will be closed when the process is replaced: {}",
                        bound.cause().toString());
            }
        }
        return Stream.concat(Stream.ofNullable(own), predecessors.values().stream())
                .limit(MAX_PREDECESSORS)
                .map(Inbox::describe)
                .toList();
    }

    /**
     * Starts relaying datagrams to an old process, and continues until that process closes its relay socket.
     *
     * @param word a descriptor of the relay socket, as returned by {@link #open}
     * @throws IllegalArgumentException if the descriptor is malformed
     */
    void relayTo(String word) {
        String[] parts = word.split(":", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("no inbox");
        }
        int tag = Integer.parseInt(parts[0]);
        long secret = Long.parseLong(parts[1]);
        int port = Integer.parseInt(parts[2]);
        ChannelFuture connected = bootstrap(new Sending())
                .connect(InetAddress.getLoopbackAddress(), port)
                .awaitUninterruptibly();
        if (connected.isSuccess()) {
            Channel channel = connected.channel();
            predecessors.put(tag, new Inbox(tag, secret, port, channel));
            // With UDP, we learn that the old process has exited only when a send fails. Send a byte every second, so
            // that we stop relaying before another program reuses its port.
            Future<?> probes = loop.executor()
                    .scheduleWithFixedDelay(
                            () -> send(channel, Unpooled.buffer(1).writeByte(0)), 0, 1, TimeUnit.SECONDS);
            channel.closeFuture().addListener(closed -> {
                predecessors.remove(tag);
                probes.cancel(false);
            });
        }
    }

    private Bootstrap bootstrap(ChannelHandler handler) {
        return new Bootstrap()
                .group(loop.executor())
                .channelFactory((ChannelFactory<Channel>) SocketApi.EPOLL::newDatagram)
                .option(ChannelOption.ALLOCATOR, TightAllocator.INSTANCE)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, new WriteBufferWaterMark(128 << 10, 256 << 10))
                .handler(handler);
    }

    /**
     * Relays a datagram to the old process that still serves its connection. May be called from any event loop.
     *
     * @param tag identifies that process, and is taken from the datagram's connection ID
     * @return false if there is no such process
     */
    boolean forward(int tag, InetAddress local, InetSocketAddress client, ByteBuf datagram) {
        Inbox to = predecessors.isEmpty() ? null : predecessors.get(tag);
        if (to != null && to.channel.isWritable()) {
            ByteBuf message = TightAllocator.INSTANCE
                    .directBuffer(HEADER_BYTES + datagram.readableBytes())
                    .writeLong(to.secret);
            for (InetAddress address : List.of(local, client.getAddress())) {
                message.writeByte(address.getAddress().length).writeBytes(address.getAddress());
            }
            send(to.channel, message.writeShort(client.getPort()).writeBytes(datagram));
        }
        return to != null;
    }

    private static void send(Channel channel, ByteBuf message) {
        var unused = channel.writeAndFlush(message, channel.voidPromise());
    }

    /** Closes all relay sockets. May be called from any thread. */
    void close() {
        Stream.concat(Stream.ofNullable(own), predecessors.values().stream()).forEach(inbox -> inbox.channel.close());
    }

    private static final class Sending extends SimpleChannelInboundHandler<DatagramPacket> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, DatagramPacket unexpected) {}

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (cause instanceof PortUnreachableException) {
                var unused = ctx.close();
            }
        }
    }

    private final class Receiving extends SimpleChannelInboundHandler<DatagramPacket> {
        private final long secret;

        Receiving(long secret) {
            this.secret = secret;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, DatagramPacket packet) throws UnknownHostException {
            ByteBuf message = packet.content();
            if (message.readableBytes() > Long.BYTES && message.readLong() == secret) {
                InetAddress local = address(message);
                receiver.relayed(local, new InetSocketAddress(address(message), message.readUnsignedShort()), message);
            }
        }

        private InetAddress address(ByteBuf message) throws UnknownHostException {
            return InetAddress.getByAddress(ByteBufUtil.getBytes(message.readSlice(message.readByte())));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            log.debug("a relayed datagram was lost: {}", cause.toString());
        }
    }
}
