package io.scrimplb.app.routing.local;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A client that sends its bytes as they are, which libraries do not. Each character stands for one byte. */
public final class RawHttp implements AutoCloseable {

    private final Socket socket;
    private final InputStream in;

    /** @param headers names in lower case; several lines are joined by a bar */
    public record Reply(int status, Map<String, String> headers, String body) {
        /** Empty if it is missing. */
        public String header(String name) {
            return headers.getOrDefault(name, "");
        }
    }

    public RawHttp(int port) throws IOException {
        this(new Socket(), port);
    }

    /** Connects the given socket, which may use TLS. */
    public RawHttp(Socket socket, int port) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(PATIENCE_MILLIS);
        // Small, so that a client that does not read soon holds up the server.
        socket.setReceiveBufferSize(16 * 1024);
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        in = new BufferedInputStream(socket.getInputStream(), 1024);
    }

    /**
     * One request on a connection of its own.
     *
     * @param request method and target
     */
    public static Reply ask(int port, String request, String... headers) throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            return client.ask(request, headers);
        }
    }

    public Reply ask(String request, String... headers) throws IOException {
        begin(request, headers);
        return request.startsWith("HEAD ") ? head() : reply();
    }

    /** Sends the head of a request, with the host site.test unless it has another one. */
    public void begin(String request, String... headers) throws IOException {
        String lines = Stream.of(headers)
                .filter(line -> !line.isEmpty())
                .map(line -> line + "\r\n")
                .collect(Collectors.joining());
        send(request + " HTTP/1.1\r\n" + (lines.startsWith("Host:") ? "" : "Host: site.test\r\n") + lines + "\r\n");
    }

    public void send(String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    public Reply head() throws IOException {
        int status = Integer.parseInt(line().substring(9, 12));
        Map<String, String> headers = new HashMap<>();
        for (String line = line(); !line.isEmpty(); line = line()) {
            String[] parts = line.split(":", 2);
            headers.merge(parts[0].toLowerCase(Locale.ROOT), parts[1].strip(), (first, other) -> first + "|" + other);
        }
        return new Reply(status, headers, "");
    }

    public Reply reply() throws IOException {
        Reply head = head();
        StringBuilder body = new StringBuilder();
        if (head.header("transfer-encoding").equals("chunked")) {
            for (String chunk = chunk(); !chunk.isEmpty(); chunk = chunk()) {
                body.append(chunk);
            }
        } else if (!head.header("content-length").isEmpty()) {
            body.append(bytes(Integer.parseInt(head.header("content-length"))));
        }
        return new Reply(head.status(), head.headers(), body.toString());
    }

    /** Empty for the last one. */
    public String chunk() throws IOException {
        String chunk = bytes(Integer.parseInt(line(), 16));
        line();
        return chunk;
    }

    public String bytes(int count) throws IOException {
        byte[] bytes = in.readNBytes(count);
        if (bytes.length < count) {
            throw new EOFException("the connection has ended");
        }
        return new String(bytes, ISO_8859_1);
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (String next = bytes(1); !next.equals("\n"); next = bytes(1)) {
            line.append(next);
        }
        return line.toString().strip();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
