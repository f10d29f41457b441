package io.scrimplb.app.it.rig;

import io.scrimplb.testing.RefusingAddress;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An application: a plain HTTP/1.1 server with a thread a connection. By itself it answers its name; a test hands in
 * something else.
 */
public final class TestEndpoint implements AutoCloseable {
    /** Answers one request; the body, if any, is still to be read from the stream. */
    public interface Application {
        void answer(Request request, InputStream in, OutputStream out) throws Exception;
    }

    public record Request(String method, String target, Map<String, String> headers) {}

    private final ServerSocket server;
    private final Application application;
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
    private final AtomicLong requests = new AtomicLong();
    private final Thread accepting = new Thread(this::accept, "origin");

    private TestEndpoint(ServerSocket server, Application application) {
        this.server = server;
        this.application = application;
    }

    /** Answers every request with its name. */
    public static TestEndpoint named(String name) throws IOException {
        return of((request, in, out) -> reply(out, name));
    }

    public static TestEndpoint of(Application application) throws IOException {
        // Nobody else gets the port after this endpoint has gone.
        return at(new InetSocketAddress(InetAddress.getLoopbackAddress(), RefusingAddress.portForLater()), application);
    }

    public static TestEndpoint at(InetSocketAddress address, Application application) throws IOException {
        return at(new ServerSocket(), address, application);
    }

    /** @param server a socket that is not bound yet, such as one for TLS */
    public static TestEndpoint at(ServerSocket server, InetSocketAddress address, Application application)
            throws IOException {
        server.setReuseAddress(true);
        server.bind(address, 4096);
        TestEndpoint origin = new TestEndpoint(server, application);
        origin.accepting.setDaemon(true);
        origin.accepting.start();
        return origin;
    }

    /** One write, so that no delayed acknowledgement slows it down. */
    public static void reply(OutputStream out, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        String head = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: " + bytes.length + "\r\n\r\n";
        out.write((head + body).getBytes(StandardCharsets.UTF_8));
    }

    public int port() {
        return server.getLocalPort();
    }

    /** Requests that came in so far. */
    public long requests() {
        return requests.get();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket socket = server.accept();
                connections.add(socket);
                if (server.isClosed()) {
                    // On a busy machine, a connection may still be accepted while another thread closes the server.
                    socket.close();
                    return;
                }
                daemon(() -> serve(socket), "origin-connection");
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);

            InputStream in = new BufferedInputStream(socket.getInputStream(), 64 * 1024);
            while (true) {
                String[] line = HttpClientConnection.line(in).split(" ", 3);
                Request request = new Request(line[0], line[1], HttpClientConnection.headers(in));
                requests.incrementAndGet();
                application.answer(request, in, socket.getOutputStream());
            }
        } catch (Exception ended) {
            // The proxy closes idle connections as it likes; what matters is asserted at the client.
        } finally {
            connections.remove(socket);
        }
    }

    private void daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
        try {
            // The port is free only after the thread has left its call.
            accepting.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (Socket socket : connections) {
            socket.close();
        }
    }
}
