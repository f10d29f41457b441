package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The way of one UDP flow to its endpoint: a connected socket, or a stream of a tunnel. {@link Dialer} opens it. Used once, on one event
 * loop.
 */
public final class DatagramLink extends ChannelInboundHandlerAdapter {
    /** What happens to a link. Each may be called before the method returns that causes it. None follows after the link has ended. */
    public interface Events {
        /** Datagrams can be sent from now on. */
        void opened();

        /** @param datagram valid until this method returns */
        void received(ByteBuf datagram);

        /** The link has ended, because it could not be opened or because nothing listens at the endpoint. */
        void failed(Throwable cause);

        /** The link has ended for a reason that says nothing about the endpoint, such as a lost tunnel. */
        void lost();
    }

    /** The first handler of a tunnel's stream that carries datagrams. It passes on one buffer for each. */
    public interface Carrier {
        /** As {@link DatagramLink#send}. */
        boolean send(ByteBuf datagram);
    }

    /** An event of such a stream: the address of the backend's socket, which is on this host. */
    public record Source(InetSocketAddress address) {}

    private static final String CLOSED = "its UDP port is closed";

    private final Events events;
    private Map<InetSocketAddress, DatagramLink> bySource = Map.of();
    private @Nullable InetSocketAddress source;
    private @Nullable Channel channel;
    private boolean open;
    private boolean ended;

    public DatagramLink(Events events) {
        this.events = events;
    }

    /** @param links lists this one while it is open and has a socket on this host */
    void use(Channel carrying, Map<InetSocketAddress, DatagramLink> links) {
        channel = carrying;
        bySource = links;
        carrying.pipeline().addLast(this);
    }

    void opened() {
        if (channel instanceof DatagramChannel socket && !ended) {
            if (socket.localAddress().equals(socket.remoteAddress())) {
                // Nothing listens there, so the kernel was free to choose that port. The socket would get its own
                // datagrams.
                fail(new ConnectException(CLOSED));
                return;
            }
            list(socket.localAddress());
        }
        if (!ended) {
            open = true;
            events.opened();
        }
    }

    private void list(@Nullable InetSocketAddress own) {
        if (source != null) {
            bySource.remove(source, this);
        }
        source = own;
        if (own != null) {
            bySource.put(own, this);
        }
    }

    /** Its socket or stream, once it is listed. Any thread. */
    Channel channel() {
        return Objects.requireNonNull(channel);
    }

    void fail(Throwable cause) {
        if (!ended) {
            close(false);
            events.failed(cause);
        }
    }

    public boolean isOpen() {
        return open;
    }

    /** Sends a datagram, which still belongs to the caller. Returns false if it is dropped; the link may have failed then. */
    public boolean send(ByteBuf datagram) {
        Channel to = channel;
        if (to == null || !open) {
            return false;
        }
        if (!(to instanceof DatagramChannel)) {
            return ((Carrier) to.pipeline().first()).send(datagram);
        }
        try {
            return DatagramIo.send(to, datagram, null);
        } catch (IOException e) {
            judge(e);
            return false;
        }
    }

    /** The same for a datagram that has waited in the heap. */
    public boolean send(byte[] datagram) {
        ByteBuf direct = TightAllocator.INSTANCE
                .directBuffer(Math.max(1, datagram.length))
                .writeBytes(datagram);
        try {
            return send(direct);
        } finally {
            direct.release();
        }
    }

    /** Sets whether a socket is read. If not, datagrams wait in the kernel. A stream is always read. */
    public void read(boolean on) {
        if (open && channel instanceof DatagramChannel socket) {
            socket.config().setAutoRead(on);
        }
    }

    /** The address that the endpoint sees; null unless that is an open socket on this host. */
    public @Nullable InetSocketAddress source() {
        return source;
    }

    /** The file descriptor, to pass it to another process; -1 if there is none that can be passed. */
    public int descriptor() {
        return open && channel instanceof EpollDatagramChannel socket && socket.isOpen()
                ? socket.fd().intValue()
                : -1;
    }

    /** @param goesOn whether another link may continue the flow. A backend behind a tunnel then keeps its socket for a while */
    public void close(boolean goesOn) {
        Channel closing = ended ? null : channel;
        ended = true;
        open = false;
        list(null);
        if (closing != null && closing.isRegistered()) {
            if (goesOn && !(closing instanceof DatagramChannel)) {
                closing.config().setOption(ChannelOption.SO_LINGER, 0);
            }
            closing.close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf datagram = message instanceof DatagramPacket packet ? packet.content() : (ByteBuf) message;
        try {
            if (open) {
                events.received(datagram);
            }
        } finally {
            datagram.release();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof TunnelException) {
            lose();
        } else {
            judge(cause);
        }
    }

    /** Other faults, such as a datagram that is too large for the way, cost only that datagram. */
    private void judge(Throwable cause) {
        String said = String.valueOf(cause.getMessage());
        if (cause instanceof ConnectException) {
            fail(cause);
        } else if (cause instanceof PortUnreachableException || said.contains("refused")) {
            fail(new ConnectException(CLOSED));
        } else if (said.contains("unreachable") || said.contains("No route to host")) {
            fail(new NoRouteToHostException());
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event == Dialer.Event.GOING_AWAY) {
            lose();
        } else if (event instanceof Source own && open) {
            list(own.address());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        lose();
    }

    private void lose() {
        if (open) {
            close(true);
            events.lost();
        }
    }
}
