package io.scrimplb.proxy.partners;

import io.scrimplb.testing.RefusingAddress;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Listens on loopback and runs a handler for each connection, in its own thread. */
public final class AcceptingSocket implements AutoCloseable {
    /** Handles an accepted connection, which is closed afterwards. */
    @FunctionalInterface
    public interface ConnectionHandler {
        /**
         * @param socket the connection
         * @param number 1 for the first connection, and so on
         */
        void handle(Socket socket, int number) throws IOException;
    }

    private static final int BACKLOG = 1024;

    /** Nobody else gets the port while no connections are accepted. */
    private final RefusingAddress reserved;

    private volatile ServerSocket server;
    private volatile Thread acceptor;
    private final ConnectionHandler handler;
    private final int bufferBytes;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger accepted = new AtomicInteger();

    private AcceptingSocket(RefusingAddress reserved, ServerSocket server, int bufferBytes, ConnectionHandler handler) {
        this.reserved = reserved;
        this.server = server;
        this.bufferBytes = bufferBytes;
        this.handler = handler;
    }

    public static AcceptingSocket start(String name, ConnectionHandler handler) {
        return start(name, 0, handler);
    }

    /** @param bufferBytes size of the socket buffers of each connection, 0 for the system's default */
    public static AcceptingSocket start(String name, int bufferBytes, ConnectionHandler handler) {
        try {
            RefusingAddress reserved = RefusingAddress.open();
            ServerSocket server = listen(bufferBytes, reserved.address());
            AcceptingSocket accepting = new AcceptingSocket(reserved, server, bufferBytes, handler);
            accepting.acceptor = daemon(name + " accept", () -> accepting.accept(server));
            return accepting;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ServerSocket listen(int bufferBytes, InetSocketAddress address) throws IOException {
        ServerSocket server = new ServerSocket();
        if (bufferBytes > 0) {
            server.setReceiveBufferSize(bufferBytes);
        }
        server.bind(address, BACKLOG);
        return server;
    }

    public InetSocketAddress address() {
        return reserved.address();
    }

    /** Connections accepted so far. */
    public int accepted() {
        return accepted.get();
    }

    /** Connections that are open now, as far as this side knows. */
    public int open() {
        return open.size();
    }

    /** Closes all open connections and continues to accept. */
    public void closeConnections() {
        open.forEach(AcceptingSocket::closeQuietly);
    }

    /** Refuses new connections. Open ones stay open. */
    public void stopAccepting() {
        closeQuietly(server);
        try {
            // The kernel refuses connections only after the thread has left its call.
            acceptor.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Accepts connections at the same address again, after {@link #stopAccepting}. */
    public void acceptAgain() {
        try {
            ServerSocket next = listen(bufferBytes, reserved.address());
            server = next;
            acceptor = daemon("accept again", () -> accept(next));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept(ServerSocket from) {
        while (!from.isClosed()) {
            try {
                Socket socket = from.accept();
                socket.setTcpNoDelay(true);
                if (bufferBytes > 0) {
                    socket.setSendBufferSize(bufferBytes);
                }
                open.add(socket);
                int number = accepted.incrementAndGet();
                daemon("connection " + number + " of " + reserved.port(), () -> serve(socket, number));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void serve(Socket socket, int number) {
        try (socket) {
            handler.handle(socket, number);
        } catch (IOException ended) {
            // The peer left or the test is over. The test checks what was recorded.
        } finally {
            open.remove(socket);
        }
    }

    @Override
    public void close() {
        stopAccepting();
        closeConnections();
        reserved.close();
    }

    private static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // There is nothing else to do.
        }
    }
}
