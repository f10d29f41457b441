package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * Lets a proxy use HTTP/2 with an HTTP/1.1 endpoint: each stream becomes a request. So tests that are written for one version
 * also run for the other. The reverse of {@link H2Gateway}. A connection that ends early resets the stream, and the other way
 * round.
 */
public final class H2EndpointGateway implements AutoCloseable {
    private static final Set<String> HOP_BY_HOP =
            Set.of("connection", "keep-alive", "transfer-encoding", "upgrade", "proxy-connection");

    private final InetSocketAddress endpoint;
    private final H2Endpoint accepting;
    private final Deque<Way> idle = new ConcurrentLinkedDeque<>();

    private H2EndpointGateway(InetSocketAddress endpoint) {
        this.endpoint = endpoint;
        this.accepting = H2Endpoint.startWithSmallBuffers(this::relay);
    }

    public static H2EndpointGateway to(InetSocketAddress endpoint) {
        return new H2EndpointGateway(endpoint);
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    @Override
    public void close() throws IOException {
        accepting.close();
        for (Way way = idle.poll(); way != null; way = idle.poll()) {
            way.socket.close();
        }
    }

    /** A connection to the endpoint. */
    private record Way(Socket socket, WireReader reader) {
        static Way to(InetSocketAddress address) throws IOException {
            Socket socket = new Socket();
            socket.setReceiveBufferSize(BodyBytes.SMALL_SOCKET_BUFFER);
            socket.setSendBufferSize(BodyBytes.SMALL_SOCKET_BUFFER);
            socket.connect(address, PATIENCE_MILLIS);
            socket.setTcpNoDelay(true);
            return new Way(socket, new WireReader(socket.getInputStream()));
        }
    }

    private void relay(H2EndpointExchange exchange) throws IOException {
        Way kept = idle.poll();
        Way way = kept == null ? Way.to(endpoint) : kept;
        exchange.onReset(() -> closeQuietly(way.socket));
        boolean whole = false;
        try {
            Thread request = sendRequest(exchange, way);
            whole = answer(exchange, way);
            request.join(whole ? 1_000 : 0);
            whole &= !request.isAlive();
        } catch (IOException | RuntimeException cut) {
            exchange.reset(H2Frame.INTERNAL_ERROR);
        } catch (InterruptedException e) {
            throw new IOException(e);
        } finally {
            exchange.onReset(() -> {});
            // A reset may have closed the socket after the whole response had been read from it.
            if (whole && exchange.isAlive()) {
                idle.push(way);
            } else {
                way.socket.close();
            }
        }
    }

    private static Thread sendRequest(H2EndpointExchange exchange, Way way) throws IOException {
        StringBuilder head = new StringBuilder(exchange.method() + " " + exchange.path() + " HTTP/1.1\r\n");
        head.append("Host: ").append(exchange.value(":authority")).append("\r\n");
        boolean length = false;
        for (String field : exchange.fields()) {
            if (!field.startsWith(":")) {
                head.append(field).append("\r\n");
                length |= field.startsWith("content-length: ");
            }
        }
        boolean chunked = !length && !exchange.bodiless();
        if (chunked) {
            head.append("Transfer-Encoding: chunked\r\n");
        }
        OutputStream out = way.socket.getOutputStream();
        out.write(head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
        Thread body = new Thread(() -> sendBody(exchange, way, out, chunked), "H2EndpointGateway body");
        body.setDaemon(true);
        body.start();
        return body;
    }

    private static void sendBody(H2EndpointExchange exchange, Way way, OutputStream out, boolean chunked) {
        try {
            InputStream body = exchange.body();
            if (chunked) {
                ChunkedOutput chunks = new ChunkedOutput(out);
                body.transferTo(chunks);
                chunks.finish(exchange.trailers().toArray(String[]::new));
            } else {
                body.transferTo(out);
            }
        } catch (IOException reset) {
            closeQuietly(way.socket);
        }
    }

    /** @return whether the connection can take another request */
    private static boolean answer(H2EndpointExchange exchange, Way way) throws IOException {
        MessageHead head = next(way);
        while (head.status() < 200) {
            exchange.headers(false, fields(head));
            head = next(way);
        }
        ReceivedBody body = ReceivedBody.ofResponse(exchange.method(), head, way.reader);
        if (body.framing() == ReceivedBody.Framing.NONE) {
            exchange.headers(true, fields(head));
            return !head.lists("Connection", "close");
        }
        exchange.headers(false, fields(head));
        byte[] part = new byte[16_384];
        for (int count = body.read(part); count >= 0; count = body.read(part)) {
            exchange.data(java.util.Arrays.copyOf(part, count), false);
        }
        if (body.trailers().isEmpty()) {
            exchange.data(new byte[0], true);
        } else {
            exchange.headers(
                    true, body.trailers().stream().map(H2EndpointGateway::lower).toArray(String[]::new));
        }
        return body.framing() != ReceivedBody.Framing.UNTIL_CLOSE && !head.lists("Connection", "close");
    }

    private static MessageHead next(Way way) throws IOException {
        return way.reader.head().orElseThrow(() -> new IOException("closed without an answer"));
    }

    private static String[] fields(MessageHead head) {
        List<String> fields = new ArrayList<>(List.of(":status: " + head.status()));
        for (MessageHead.Field field : head.fields()) {
            if (!HOP_BY_HOP.contains(field.name().toLowerCase(Locale.ROOT))) {
                fields.add(lower(field.toString()));
            }
        }
        return fields.toArray(String[]::new);
    }

    private static String lower(String field) {
        int colon = field.indexOf(':');
        return field.substring(0, colon).toLowerCase(Locale.ROOT) + field.substring(colon);
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // There is nothing else to do.
        }
    }
}
