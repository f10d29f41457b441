package io.scrimplb.app.routing.local;

import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Load balancers identify an endpoint by its port, but a directory or Unix socket has none. This class reserves a TCP
 * port for such an endpoint. If all traffic arrives through a tunnel, nothing listens on the port. Thread-safe.
 */
final class LocalPort {
    private static final String LOOPBACK = "127.0.0.1";

    /** The kernel caps the backlog at net.core.somaxconn. */
    private static final int BACKLOG = 4096;

    private final String application;
    private final @Nullable PortServer server;
    private final InetSocketAddress address;

    /** A socket that is bound to the port but never listens. */
    private final Socket reservation = new Socket();

    private @Nullable Channel listening;

    /** @param server serves the port's connections; null if the port never listens */
    LocalPort(String application, @Nullable PortServer server) throws IOException {
        this.application = application;
        this.server = server;
        try {
            reservation.bind(server == null ? new InetSocketAddress(LOOPBACK, 0) : new InetSocketAddress(0));
        } catch (IOException e) {
            reservation.close();
            throw e;
        }
        address = new InetSocketAddress(LOOPBACK, reservation.getLocalPort());
    }

    /** Returns the address that identifies the endpoint within this process. */
    InetSocketAddress address() {
        return address;
    }

    /**
     * Starts or stops listening, without closing established connections. Stop listening while the application is down,
     * so that load balancers can safely retry elsewhere.
     *
     * @param failed called if an error prevents the port from accepting connections
     */
    synchronized void setListening(boolean wanted, Consumer<Throwable> failed) {
        if (!wanted) {
            stopListening();
        } else if (server != null && listening == null && !reservation.isClosed()) {
            try {
                listening = server.accept(listen(), application, address, failed);
            } catch (IOException e) {
                failed.accept(e);
            }
        }
    }

    private ServerSocketChannel listen() throws IOException {
        ServerSocketChannel socket = ServerSocketChannel.open();
        try {
            // Enable SO_REUSEADDR just long enough for our listener to bind to the reserved port. Leaving it on could
            // let another process steal the port.
            reservation.setReuseAddress(true);
            try {
                return socket.setOption(StandardSocketOptions.SO_REUSEADDR, true)
                        .bind(reservation.getLocalSocketAddress(), BACKLOG);
            } finally {
                reservation.setReuseAddress(false);
            }
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private void stopListening() {
        if (listening != null) {
            var unused = listening.close();
            listening = null;
        }
    }

    synchronized void close() {
        stopListening();
        try {
            reservation.close();
        } catch (IOException ignored) {
            // The file descriptor is released even if close() fails.
        }
    }
}
