package io.scrimplb.proxy.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.DatagramPacket;
import io.scrimplb.proxy.transport.loop.DatagramBurst;
import io.scrimplb.proxy.transport.loop.DatagramIo;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Connects one UDP flow to its endpoint, through either a connected socket or a tunnel stream. Links are opened by
 * {@link Dialer}, are not reusable, and are confined to one event loop.
 */
@ChannelHandler.Sharable
public final class DatagramLink extends ChannelInboundHandlerAdapter implements DatagramBurst.Losses {
    /**
     * Callbacks for a link. They may be invoked synchronously from the method that causes them, but never after the
     * link has ended.
     */
    public interface Events {
        /** Called when the link is ready to send datagrams. */
        void opened();

        /**
         * Called for each datagram from the endpoint.
         *
         * @param datagram valid only until this method returns
         */
        void received(ByteBuf datagram);

        /** Called when the link could not be opened, or nothing is listening at the endpoint. */
        void failed(Throwable cause);

        /** Called when the link ends through no fault of the endpoint, for example because a tunnel was lost. */
        void lost();

        /** Called when datagrams that {@link #send} had accepted could not be sent after all. */
        default void dropped(int datagrams) {}
    }

    /** The first handler of a tunnel stream that carries datagrams. It emits one buffer per datagram. */
    public interface Carrier {
        /** See {@link DatagramLink#send}. */
        boolean send(ByteBuf datagram);
    }

    /**
     * An event that reports the local address of the UDP socket that a tunnelled backend opened for this link. Fired
     * only if the backend is on this host.
     */
    public record Source(InetSocketAddress address) {}

    private static final String CLOSED = "its UDP port is closed";

    /**
     * The first datagrams of a link are sent singly. A closed port shows only in the send after the first, and the sender
     * must learn of it at once to try another endpoint.
     */
    private static final int TRIAL_DATAGRAMS = 2;

    private final Events events;
    private Map<InetSocketAddress, DatagramLink> bySource = Map.of();
    private @Nullable InetSocketAddress source;
    private volatile @Nullable Channel channel;
    private @Nullable InetSocketAddress endpoint;

    /** See {@link #addSecondSocket}. */
    private @Nullable Channel second;

    /** Null for a tunnel stream. */
    private @Nullable DatagramBurst burst;

    private int trials;
    private boolean open;
    private boolean ended;

    public DatagramLink(Events events) {
        this.events = events;
    }

    /**
     * Attaches this link to the socket or tunnel stream that will carry its datagrams.
     *
     * @param links a shared index for finding links by their local socket address. This link keeps its own entry up to
     *     date
     */
    void use(Channel carrying, InetSocketAddress to, Map<InetSocketAddress, DatagramLink> links) {
        endpoint = to;
        channel = carrying;
        bySource = links;
        carrying.pipeline().addLast(this);
    }

    void sendThrough(DatagramBurst shared) {
        burst = shared;
    }

    /**
     * A server on this machine that listens on all addresses replies from the address that it replies to, and a socket
     * that is connected to loopback drops such a reply. So a second socket with the same local address and port is
     * connected there. The socket that gets the first reply is kept. One unconnected socket would not notice a closed port.
     */
    void addSecondSocket(DatagramChannel socket) {
        Channel first = channel();
        InetSocketAddress peer = secondPeer();
        second = socket;
        socket.pipeline().addLast(this);
        // Only now that the first socket has its port, because the system may give two such sockets the same free port.
        first.config().setOption(ChannelOption.SO_REUSEADDR, true);
        socket.config().setReuseAddress(true);
        first.eventLoop().register(socket);
        socket.connect(peer, first.localAddress()).addListener(done -> {
            if (!done.isSuccess()) {
                keepOnly(first);
            }
        });
    }

    /** Returns the endpoint's port at the address from which this link sends. */
    InetSocketAddress secondPeer() {
        return new InetSocketAddress(
                ((InetSocketAddress) channel().localAddress()).getAddress(),
                endpoint().getPort());
    }

    private void keepOnly(Channel kept) {
        Channel other = kept.equals(second) ? channel : second;
        channel = kept;
        second = null;
        if (other != null) {
            other.pipeline().remove(this);
            other.close();
        }
    }

    InetSocketAddress endpoint() {
        return Objects.requireNonNull(endpoint);
    }

    void opened() {
        if (channel instanceof DatagramChannel socket && !ended) {
            if (socket.localAddress().equals(socket.remoteAddress())) {
                // The socket is connected to itself. This can only happen if nothing is listening on the endpoint's
                // port, so that the kernel could assign that port to us.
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

    /** Returns the socket or stream of a registered link. May be called from any thread. */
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

    /**
     * Sends a datagram. The caller retains ownership of the buffer. Returns false if the datagram was dropped, which
     * may mean that the link has failed.
     */
    public boolean send(ByteBuf datagram) {
        Channel to = channel;
        if (to == null || !open) {
            return false;
        }
        if (burst == null) {
            return ((Carrier) to.pipeline().first()).send(datagram);
        }
        try {
            if (trials < TRIAL_DATAGRAMS) {
                trials++;
                return DatagramIo.send(to, datagram, null);
            }
            return burst.send(to, datagram, null, this);
        } catch (IOException e) {
            failIfUnreachable(e);
            return false;
        }
    }

    @Override
    public void dropped(int datagrams, @Nullable Throwable cause) {
        if (!ended) {
            events.dropped(datagrams);
        }
        if (cause != null) {
            failIfUnreachable(cause);
        }
    }

    /** Sends a datagram that was queued on the heap. Returns false if it was dropped. */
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

    /**
     * Enables or disables reading from the socket. While disabled, the kernel queues datagrams. Tunnel streams are
     * always read.
     */
    public void read(boolean on) {
        if (open && channel instanceof DatagramChannel socket) {
            socket.config().setAutoRead(on);
        }
        if (second != null) {
            second.config().setAutoRead(on);
        }
    }

    /**
     * Returns the address of the socket that sends this link's datagrams to the endpoint, or null if that socket is
     * closed or on another host.
     */
    public @Nullable InetSocketAddress source() {
        return source;
    }

    /**
     * Returns the socket's file descriptor for handover to another process, or -1 if this link has no open epoll
     * socket.
     */
    public int descriptor() {
        return open && channel instanceof EpollDatagramChannel socket && socket.isOpen()
                ? socket.fd().intValue()
                : -1;
    }

    /**
     * Closes the link.
     *
     * @param goesOn whether the UDP flow may continue on a new link. If so, a backend behind a tunnel keeps the flow's
     *     socket open for a while
     */
    public void close(boolean goesOn) {
        if (burst != null) {
            burst.flush();
        }
        if (second != null) {
            keepOnly(channel());
        }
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
            if (second != null) {
                keepOnly(ctx.channel());
            }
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
            failIfUnreachable(cause);
        }
    }

    /**
     * Fails the link if the error shows that the endpoint is unreachable. Other errors, such as an oversized datagram,
     * only lose that datagram.
     */
    private void failIfUnreachable(Throwable cause) {
        if (cause instanceof ConnectException) {
            fail(cause);
        } else if (ConnectFailures.isRefused(cause)) {
            fail(new ConnectException(CLOSED));
        } else if (ConnectFailures.noRoute(cause)) {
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
