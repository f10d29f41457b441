package io.scrimplb.app.it.fleet;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/** The network between one load balancer and PostgreSQL. It can lose data without a reset, as a firewall does. Not for TLS. */
final class DatabaseRelay implements AutoCloseable {
    /** Which connections lose their data. One that has lost something stays dead. */
    enum Loses {
        NOTHING,
        NOTIFICATIONS,
        EVERYTHING
    }

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final int target;
    private volatile Loses loses = Loses.NOTHING;

    DatabaseRelay(int target) throws IOException {
        this.target = target;
        daemon(this::accept);
    }

    int port() {
        return server.getLocalPort();
    }

    void lose(Loses what) {
        loses = what;
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                relay(server.accept());
            } catch (IOException e) {
                // The relay is closed, or the database is down.
            }
        }
    }

    private void relay(Socket client) throws IOException {
        Socket database;
        try {
            database = new Socket(InetAddress.getLoopbackAddress(), target);
        } catch (IOException e) {
            client.close();
            throw e;
        }
        sockets.add(client);
        sockets.add(database);
        AtomicBoolean listens = new AtomicBoolean();
        AtomicBoolean dead = new AtomicBoolean();
        daemon(() -> copy(client, database, listens, dead));
        daemon(() -> copy(database, client, listens, dead));
    }

    private void copy(Socket from, Socket to, AtomicBoolean listens, AtomicBoolean dead) {
        byte[] buffer = new byte[16 * 1024];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                if (loses == Loses.EVERYTHING || (loses == Loses.NOTIFICATIONS && listens.get())) {
                    dead.set(true);
                }
                if (new String(buffer, 0, count, StandardCharsets.ISO_8859_1).contains("LISTEN scrimp_changes")) {
                    listens.set(true);
                }
                if (!dead.get()) {
                    to.getOutputStream().write(buffer, 0, count);
                }
            }
        } catch (IOException e) {
            // One side has closed its connection.
        } finally {
            sockets.remove(from);
        }
    }

    private static void daemon(Runnable task) {
        Thread thread = new Thread(task, "database-relay");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
