package io.scrimplb.app.main.demo;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.platform.process.Worker;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A small web application that responds with its name. A request for {@link #CRASH_PATH} takes it down temporarily.
 * Thread-safe.
 */
final class DemoApplication implements AutoCloseable {
    static final String CRASH_PATH = "/crash";

    private static final Duration DOWNTIME = Duration.ofSeconds(10);

    private final String name;
    private final Consumer<String> narrator;
    private final Worker supervisor;
    private final AtomicLong answered = new AtomicLong();

    private @Nullable HttpServer server;
    private int port;
    private boolean closed;

    private DemoApplication(String name, Consumer<String> narrator) {
        this.name = name;
        this.narrator = narrator;
        this.supervisor = Worker.named(name);
    }

    /**
     * Starts the application on a free loopback port.
     *
     * @param narrator receives a message for the user at each crash and restart
     */
    static DemoApplication start(String name, Consumer<String> narrator) throws IOException {
        DemoApplication application = new DemoApplication(name, narrator);
        application.listen();
        return application;
    }

    synchronized int port() {
        return port;
    }

    private synchronized void listen() throws IOException {
        HttpServer started = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        started.setExecutor(request -> Worker.runOnce(name, request));
        started.createContext("/", this::answer);
        started.start();
        server = started;
        port = started.getAddress().getPort();
    }

    private synchronized void crash() {
        if (server != null) {
            server.stop(0);
            server = null;
            narrator.accept("The application on " + name + " has crashed.");
            supervisor.after(DOWNTIME, this::restart);
        }
    }

    private synchronized void restart() {
        try {
            if (!closed) {
                listen();
                narrator.accept("The application on " + name + " is running again.");
            }
        } catch (IOException portIsTaken) {
            supervisor.after(DOWNTIME, this::restart);
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        boolean crashes = exchange.getRequestURI().getPath().equals(CRASH_PATH);
        exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
        send(
                exchange,
                crashes
                        ? "The application on " + name + " will now crash, and will be back in " + DOWNTIME.toSeconds()
                                + " s.\n"
                        : "Hello from " + name + "! Answer " + answered.incrementAndGet() + ", request "
                                + exchange.getRequestHeaders().getFirst("X-Request-Id") + "\n");
        if (crashes) {
            supervisor.execute(this::crash);
        }
    }

    /**
     * Sends a response. Synchronized so that a simulated crash cannot cut the response short. After a partial response,
     * the load balancer could not retry, and the user would see an error.
     */
    private synchronized void send(HttpExchange exchange, String text) throws IOException {
        try (exchange) {
            byte[] body = text.getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.getResponseHeaders().set(DemoTraffic.NAME_HEADER, name);
            boolean head = exchange.getRequestMethod().equals("HEAD");
            exchange.sendResponseHeaders(200, head ? -1 : body.length);
            if (!head) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        supervisor.close();
        if (server != null) {
            server.stop(0);
            server = null;
        }
    }
}
