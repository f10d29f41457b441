package io.scrimplb.app.fleet.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Answers queries over TCP (RFC 7766) and limits the resources that clients can tie up. Runs on the server's event
 * loop.
 */
final class DnsTcpHandler extends ChannelInitializer<SocketChannel> {
    /**
     * Maximum number of open TCP connections. At the limit, the oldest connection is closed to make room, so that idle
     * connections cannot lock out new clients.
     */
    static final int MAX_CONNECTIONS = 256;

    static final int MAX_CONNECTIONS_PER_NETWORK = 32;

    /** Timeout for receiving the next complete query. */
    static final Duration IDLE = Duration.ofSeconds(5);

    /**
     * Maximum number of bytes read from a connection before other sockets are served, so that pipelined queries do not
     * starve UDP.
     */
    static final int BYTES_PER_TURN = 128;

    private final DnsQueryHandler handler;
    private final Duration idle;
    /** The open connections, oldest first, each mapped to its client's network. */
    private final Map<Channel, Long> open = new LinkedHashMap<>();

    DnsTcpHandler(DnsQueryHandler handler, Duration idle) {
        this.handler = handler;
        this.idle = idle;
    }

    @Override
    protected void initChannel(SocketChannel channel) {
        InetSocketAddress client = channel.remoteAddress();
        if (client == null) {
            var unused = channel.close();
            return;
        }
        long network = ResponseRateLimit.network(client.getAddress());
        makeRoom(network);
        open.put(channel, network);
        var unused = channel.closeFuture().addListener(closed -> open.remove(channel));
        channel.config().setRecvByteBufAllocator(new FixedRecvByteBufAllocator(BYTES_PER_TURN).maxMessagesPerRead(1));
        channel.pipeline()
                .addLast(
                        new LengthFieldBasedFrameDecoder(
                                Short.BYTES + DnsQueryHandler.MAX_BYTES, 0, Short.BYTES, 0, Short.BYTES),
                        // Placed after the decoder, so that a partial query does not reset the timeout.
                        new ReadTimeoutHandler(idle.toMillis(), TimeUnit.MILLISECONDS),
                        new Connection(client.getAddress()));
    }

    private void makeRoom(long network) {
        List<Channel> same = open.entrySet().stream()
                .filter(entry -> entry.getValue() == network)
                .map(Map.Entry::getKey)
                .toList();
        if (same.size() >= MAX_CONNECTIONS_PER_NETWORK) {
            evict(same.get(0));
        } else if (open.size() >= MAX_CONNECTIONS) {
            evict(open.keySet().iterator().next());
        }
    }

    private void evict(Channel channel) {
        open.remove(channel);
        var unused = channel.close();
    }

    private final class Connection extends SimpleChannelInboundHandler<ByteBuf> {
        private final InetAddress sender;

        Connection(InetAddress sender) {
            this.sender = sender;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf query) {
            // Close the connection if the client keeps sending queries without reading the responses.
            byte[] response = context.channel().isWritable() ? handler.tcp(ByteBufUtil.getBytes(query), sender) : null;
            var unused = response == null
                    ? context.close()
                    : context.writeAndFlush(context.alloc()
                            .buffer(Short.BYTES + response.length)
                            .writeShort(response.length)
                            .writeBytes(response));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var unused = context.close();
        }
    }
}
