package io.scrimplb.testing;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** An HTTP server on loopback. The test writes the responses; the server records the requests. */
public final class LocalHttp implements AutoCloseable {
    /** Writes the responses. */
    public interface Answers {
        /** Answers one request, usually with {@link LocalHttp#text}. */
        void answer(HttpExchange exchange) throws IOException;
    }

    private static final AtomicBoolean COLD = new AtomicBoolean(true);

    private final HttpServer server;
    /** Method and path of each request so far. */
    public final List<String> requests = new CopyOnWriteArrayList<>();

    public LocalHttp(Answers answers) throws IOException {
        if (COLD.getAndSet(false)) {
            warmUp();
        }
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), RefusingAddress.portForLater());
        server = HttpServer.create(address, 0);
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
            try (exchange) {
                answers.answer(exchange);
            }
        });
        server.start();
    }

    /** The first request of a JVM loads hundreds of classes. On a busy machine that takes longer than the limit of some clients. */
    private static void warmUp() throws IOException {
        try (LocalHttp first = new LocalHttp(exchange -> text(exchange, 200, "warm"))) {
            BoundedHttpClient.direct(Patience.PATIENCE)
                    .send(HttpRequest.newBuilder(URI.create(first.url())).build());
        }
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    public static void text(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
