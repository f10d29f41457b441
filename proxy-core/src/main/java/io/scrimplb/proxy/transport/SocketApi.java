package io.scrimplb.proxy.transport;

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
import io.netty.channel.uring.IoUring;
import io.netty.channel.uring.IoUringDatagramChannel;
import io.netty.channel.uring.IoUringIoHandler;
import io.netty.channel.uring.IoUringServerSocketChannel;
import io.netty.channel.uring.IoUringSocketChannel;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The interface to the operating system's sockets. */
public enum SocketApi {
    /** Readiness events of Linux. */
    EPOLL("epoll"),
    /** Completion rings of Linux. Many containers and some hosts forbid them. */
    IO_URING("io_uring"),
    /** The JDK's selectors, available everywhere. */
    NIO("NIO");

    /**
     * Disables Netty's multishot poll (IORING_POLL_ADD_MULTI), which in 4.2.21 can miss a reset. A reset that arrives while
     * data is unread is reported together with the data. The read then takes the data, and the reset is never reported again,
     * so the connection stays open for ever. A separate poll for each read checks the state again. Netty reads the property
     * when its class is loaded. A value set by the user is kept.
     */
    private static final String POLL_ONCE_FOR_ALL = "io.netty.iouring.pollAddMultishotEnabled";

    static {
        if (System.getProperty(POLL_ONCE_FOR_ALL) == null) {
            System.setProperty(POLL_ONCE_FOR_ALL, "false");
        }
    }

    private final String text;

    SocketApi(String text) {
        this.text = text;
    }

    /** Why this machine does not support it, in one line; null if it does. */
    public @Nullable String missing() {
        return switch (this) {
            case EPOLL -> Epoll.isAvailable() ? null : reason(Epoll.unavailabilityCause());
            case IO_URING -> IoUring.isAvailable() ? null : reason(IoUring.unavailabilityCause());
            case NIO -> null;
        };
    }

    /** The system's error message, with the usual cause if the message is cryptic. */
    public static String reason(Throwable failure) {
        Throwable innermost = failure;
        while (innermost.getCause() != null && innermost.getCause() != innermost) {
            innermost = innermost.getCause();
        }
        String message = innermost.getMessage();
        String said = message == null
                ? innermost.getClass().getSimpleName()
                : message.lines().findFirst().orElse("");
        String lower = said.toLowerCase(Locale.ROOT);
        if (lower.contains("not permitted") || lower.contains("permission denied")) {
            return said + "; the container's seccomp profile or the sysctl kernel.io_uring_disabled forbids it";
        }
        if (lower.contains("not implemented")) {
            return said + "; the kernel has none or the container's seccomp profile hides it";
        }
        if (lower.contains("cannot allocate memory")) {
            return said + "; raise the limit of locked memory (ulimit -l)";
        }
        return said;
    }

    IoHandlerFactory ioHandlers() {
        return switch (this) {
            case EPOLL -> PatchedEpoll.factory();
            case IO_URING -> loop -> new PatchedUring(IoUringIoHandler.newFactory(), loop);
            case NIO -> NioIoHandler.newFactory();
        };
    }

    /** The pipes for splicing its sockets. */
    KernelPipes pipes() {
        return this == EPOLL ? KernelPipes.forThisProcess() : new KernelPipes(0);
    }

    ServerSocketChannel newServer() {
        return switch (this) {
            case EPOLL -> new EpollServerSocketChannel();
            case IO_URING -> new IoUringServerSocketChannel();
            case NIO -> new NioServerSocketChannel();
        };
    }

    /** A UDP socket for IPv4 and IPv6. */
    public DatagramChannel newDatagram() {
        return switch (this) {
            case EPOLL -> new EpollDatagramChannel();
            case IO_URING -> new IoUringDatagramChannel();
            case NIO -> new NioDatagramChannel();
        };
    }

    SocketChannel client() {
        return switch (this) {
            case EPOLL -> new EpollSocketChannel();
            case IO_URING -> new IoUringSocketChannel();
            case NIO -> new NioSocketChannel();
        };
    }

    /** Whether a read happens during the call that asks for it, so that all reads of a loop can share a buffer. */
    boolean readsAtOnce() {
        return this != IO_URING;
    }

    /** Whether several sockets can listen on one port, with the kernel distributing the connections. */
    boolean sharesPorts() {
        return this != NIO;
    }

    @Override
    public String toString() {
        return text;
    }
}
