package io.scrimplb.proxy.transport.socket;

import io.netty.channel.IoHandlerFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import org.jspecify.annotations.Nullable;

/** The interface to the operating system's sockets. */
public enum SocketApi {
    /** Linux epoll. */
    EPOLL("epoll"),
    /** The JDK's selectors, available everywhere. */
    NIO("NIO");

    private final String text;

    SocketApi(String text) {
        this.text = text;
    }

    /** Returns the fastest API that is available on this machine. */
    public static SocketApi best() {
        return Epoll.isAvailable() ? EPOLL : NIO;
    }

    /** Returns a one-line reason why this API is unavailable on this machine, or null if it is available. */
    public @Nullable String missing() {
        return switch (this) {
            case EPOLL -> Epoll.isAvailable() ? null : reason(Epoll.unavailabilityCause());
            case NIO -> null;
        };
    }

    /** Returns the first line of the message of a failure's root cause. */
    public static String reason(Throwable failure) {
        Throwable innermost = failure;
        while (innermost.getCause() != null && innermost.getCause() != innermost) {
            innermost = innermost.getCause();
        }
        String message = innermost.getMessage();
        return message == null
                ? innermost.getClass().getSimpleName()
                : message.lines().findFirst().orElse("");
    }

    public IoHandlerFactory ioHandlers() {
        return switch (this) {
            case EPOLL -> PatchedEpoll.factory();
            case NIO -> NioIoHandler.newFactory();
        };
    }

    /** Creates the pipe allocator for splicing, which only epoll supports. */
    public KernelPipes pipes() {
        return this == EPOLL ? KernelPipes.forThisProcess() : new KernelPipes(0);
    }

    public ServerSocketChannel newServer() {
        return switch (this) {
            case EPOLL -> new EpollServerSocketChannel();
            case NIO -> new NioServerSocketChannel();
        };
    }

    /** A UDP socket for IPv4 and IPv6. */
    public DatagramChannel newDatagram() {
        return switch (this) {
            case EPOLL -> new EpollDatagramChannel();
            case NIO -> new NioDatagramChannel();
        };
    }

    /** Creates an unconnected TCP channel. */
    public SocketChannel client() {
        return switch (this) {
            case EPOLL -> new EpollSocketChannel();
            case NIO -> new NioSocketChannel();
        };
    }

    /** Whether several sockets can listen on one port, with the kernel distributing the connections. */
    public boolean sharesPorts() {
        return this != NIO;
    }

    @Override
    public String toString() {
        return text;
    }
}
