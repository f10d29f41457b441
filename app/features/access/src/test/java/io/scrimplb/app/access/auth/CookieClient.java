package io.scrimplb.app.access.auth;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Keeps cookies for each host as a browser does, and follows no redirect. It connects as a trusted proxy that has ended TLS. */
public final class CookieClient {

    static final String PAGE = "Accept: text/html,*/*";

    public record Reply(int status, String head, String body) {

        List<String> headers(String name) {
            return head.lines()
                    .filter(line -> line.regionMatches(true, 0, name + ":", 0, name.length() + 1))
                    .map(line -> line.substring(name.length() + 1).strip())
                    .toList();
        }

        public String header(String name) {
            return String.join(",", headers(name));
        }
    }

    private final int port;
    private final Map<String, Map<String, String>> cookies = new HashMap<>();

    public CookieClient(int port) {
        this.port = port;
    }

    Map<String, String> cookies(String host) {
        return cookies.computeIfAbsent(host, first -> new LinkedHashMap<>());
    }

    public Reply open(String url) throws IOException {
        return send("GET", url, PAGE);
    }

    Reply send(String method, String url, String... headers) throws IOException {
        // Scheme, nothing, host and the rest. URI would refuse the targets of attackers.
        String[] parts = url.split("/", 4);
        Map<String, String> jar = cookies(parts[2]);
        List<String> lines = new ArrayList<>(
                List.of(method + " /" + parts[3] + " HTTP/1.1", "Host: " + parts[2], "Connection: close"));
        lines.add("X-Forwarded-Proto: " + parts[0].replace(":", ""));
        if (!jar.isEmpty()) {
            lines.add(jar.entrySet().stream().map(Object::toString).collect(Collectors.joining("; ", "Cookie: ", "")));
        }
        lines.addAll(List.of(headers));
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.getOutputStream().write((String.join("\r\n", lines) + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            String[] message =
                    new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\r\n\r\n", 2);
            Reply reply = new Reply(Integer.parseInt(message[0].substring(9, 12)), message[0], message[1]);
            for (String cookie : reply.headers("Set-Cookie")) {
                String[] pair = cookie.split(";", 2)[0].split("=", 2);
                jar.compute(pair[0], (name, before) -> cookie.contains("Max-Age=0") ? null : pair[1]);
            }
            return reply;
        }
    }
}
