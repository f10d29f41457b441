package io.scrimplb.app.acme.order;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** An HTTP server whose {@code Date} header follows a test's clock, which the JDK's server does not allow. */
final class DatedHttpServer implements AutoCloseable {
    interface Handler {
        void answer(Exchange exchange) throws IOException;
    }

    /** A request, and the headers of its response. */
    record Exchange(String path, String body, Map<String, String> responseHeaders, Socket socket) {
        void send(int status, String type, String text) throws IOException {
            var response = new StringBuilder("HTTP/1.1 " + status + " \r\nConnection: close\r\n");
            responseHeaders.put("Content-Type", type);
            responseHeaders.put("Content-Length", Integer.toString(text.length()));
            responseHeaders.forEach((name, value) -> response.append(name + ": " + value + "\r\n"));
            socket.getOutputStream().write((response + "\r\n" + text).getBytes(StandardCharsets.US_ASCII));
        }
    }

    private final ServerSocket server = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());

    DatedHttpServer() throws IOException {}

    void start(InstantSource clock, Handler handler) {
        var thread = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket socket = server.accept()) {
                    Exchange exchange = read(socket);
                    exchange.responseHeaders().put("Date", format(clock.instant()));
                    handler.answer(exchange);
                } catch (IOException e) {
                    // The client left, or the test ended.
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    int port() {
        return server.getLocalPort();
    }

    static String format(Instant time) {
        return DateTimeFormatter.RFC_1123_DATE_TIME.format(time.atZone(ZoneOffset.UTC));
    }

    private static Exchange read(Socket socket) throws IOException {
        var input = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
        String path = readLine(input).split(" ", -1)[1];
        int length = 0;
        for (String line = readLine(input); !line.isEmpty(); line = readLine(input)) {
            if (line.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
                length = Integer.parseInt(line.substring(line.indexOf(':') + 1).strip());
            }
        }
        var body = new StringBuilder();
        while (body.length() < length) {
            body.append((char) input.read());
        }
        return new Exchange(path, body.toString(), new LinkedHashMap<>(), socket);
    }

    private static String readLine(BufferedReader input) throws IOException {
        String line = input.readLine();
        if (line == null) {
            throw new IOException("the request is incomplete");
        }
        return line;
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
