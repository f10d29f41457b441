package io.scrimplb.proxy;

import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.ListeningSockets;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Shedding;
import io.scrimplb.proxy.transport.SocketApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Closes a few connections on an event loop and loopback ports of its own, in the ways in which a proxy closes them. The JVM
 * loads a class when it is first needed, which takes memory. If the heap is full, a connection could not be closed for lack of
 * a class, and the heap would stay full.
 */
final class SheddingWarmUp implements AutoCloseable {
    /** For each answer. Normally it comes immediately. */
    private static final int PATIENCE_MILLIS = 10_000;

    /** For a host that nobody serves, so that the proxy answers at once. */
    private static final byte[] REQUEST = "GET / HTTP/1.1\r\nHost: unknown\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** Accepts log records, because creating them needs classes too, and drops them. */
    private static final AccessLog FORGETFUL = new AccessLog() {
        @Override
        public boolean enabled() {
            return true;
        }

        @Override
        public void write(AccessRecord accessRecord) {}
    };

    private final Loop loop;
    private final ServerSocket application;
    private final PrivateProxy proxy;
    private final List<ListeningSockets> opened = new ArrayList<>();

    private SheddingWarmUp(SocketApi api, TlsContextFactory tls) throws IOException {
        application = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        application.setSoTimeout(PATIENCE_MILLIS);
        EventLoops loops = EventLoops.single(api);
        loop = loops.loops().get(0);
        proxy = new PrivateProxy(
                loops, tls, new InetSocketAddress(application.getInetAddress(), application.getLocalPort()), FORGETFUL);
    }

    private ListeningSockets opened(ListeningSockets sockets) {
        opened.add(sockets);
        return sockets;
    }

    /** Blocks for a fraction of a second. */
    static void run(SocketApi api, TlsContextFactory tls) throws IOException {
        try (SheddingWarmUp rehearsal = new SheddingWarmUp(api, tls)) {
            rehearsal.sessions();
            rehearsal.idleConnection();
        }
    }

    /**
     * One session whose sides end one after the other, and one that is reset. Then the same by clients that end before their
     * endpoint is connected: their sockets are read in another way.
     */
    private void sessions() throws IOException {
        ListeningSockets sockets = opened(proxy.openTcp());
        try (Socket client = connect(sockets);
                Socket endpoint = application.accept()) {
            talk(client, endpoint);
            client.shutdownOutput();
            end(endpoint);
            endpoint.close();
            end(client);
        }
        try (Socket client = connect(sockets);
                Socket endpoint = application.accept()) {
            talk(client, endpoint);
            client.setSoLinger(true, 0);
            client.close();
            end(endpoint);
        }
        try (Socket client = endEarly(sockets, false);
                Socket endpoint = application.accept()) {
            end(endpoint);
            endpoint.close();
            end(client);
        }
        endEarly(sockets, true);
    }

    /** A connection that is closed after its request to save memory. */
    private void idleConnection() throws IOException {
        try (Socket client = connect(opened(proxy.openHttp()))) {
            client.getOutputStream().write(REQUEST);
            client.getInputStream().read();
            loop.executor().execute(() -> {
                // The first look notes that the connection is still, and the second one that it has stayed so.
                long now = System.nanoTime();
                loop.shedAt(Shedding.ALL, now);
                loop.shedAt(Shedding.ALL, now + 2 * Shedding.IDLE_NANOS);
                // In case the answer was not out yet.
                loop.shed(Shedding.ALL);
            });
            end(client);
        }
    }

    private static Socket connect(ListeningSockets to) throws IOException {
        Socket socket = new Socket();
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.connect(to.address(), PATIENCE_MILLIS);
        return socket;
    }

    /**
     * Connects a client that sends one byte and then ends its output or resets the connection. The event loop itself does it, so
     * it cannot serve the client before.
     */
    private Socket endEarly(ListeningSockets to, boolean reset) {
        return loop.executor()
                .submit(() -> {
                    Socket client = connect(to);
                    client.getOutputStream().write(1);
                    if (reset) {
                        client.setSoLinger(true, 0);
                        client.close();
                    } else {
                        client.shutdownOutput();
                    }
                    return client;
                })
                .syncUninterruptibly()
                .getNow();
    }

    /** Sends one byte through the proxy, after which both sides are connected. */
    private static void talk(Socket client, Socket endpoint) throws IOException {
        endpoint.setSoTimeout(PATIENCE_MILLIS);
        client.getOutputStream().write(1);
        endpoint.getInputStream().read();
    }

    /** Waits until the other side has closed or reset the connection. */
    private static void end(Socket socket) throws IOException {
        socket.setSoTimeout(PATIENCE_MILLIS);
        try {
            socket.getInputStream().readAllBytes();
        } catch (SocketException reset) {
            // A reset ends it, too.
            socket.close();
        }
    }

    @Override
    public void close() throws IOException {
        opened.forEach(ListeningSockets::close);
        proxy.close();
        application.close();
    }
}
