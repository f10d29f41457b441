package io.scrimplb.app.it.rig;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.platform.admin.AdminSocket;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.URLDecoder;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Asks the admin address of a process on this machine. Like a command, it repeats a refused request at the Unix socket. */
public final class Admin {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SOCKET_HEADER = "scrimp-socket";

    private final int port;

    public Admin(int port) {
        this.port = port;
    }

    public int port() {
        return port;
    }

    /**
     * Waits until the load balancer behind this address has started all its features. It may still be unready, for example
     * because the load balancer of another test holds the default listen port.
     */
    public void awaitStarted(Scrimp process) {
        Waiting.until(
                "the load balancer has started",
                () -> !process.isAlive() || !get("/readyz").body().strip().equals("starting"));
        assertThat(process.isAlive()).as(process::report).isTrue();
    }

    public double metric(String name) throws IOException {
        String line = get("/metrics")
                .body()
                .lines()
                .filter(sample -> sample.startsWith(name))
                .findFirst()
                .orElseThrow();
        return Double.parseDouble(line.substring(name.length()));
    }

    public JsonNode status() throws IOException {
        return JSON.readTree(get("/api/v1/status").body());
    }

    public HttpClientConnection.Reply get(String path) throws IOException {
        HttpClientConnection.Reply reply = getAnonymously(path);
        // Only a client that may read learns why the process is not ready.
        HttpClientConnection.Reply refusal = reply.status() == 503 ? getAnonymously("/metrics") : reply;
        if (!refusal.headers().containsKey(SOCKET_HEADER)) {
            return reply;
        }
        return assertTimeoutPreemptively(PATIENCE, () -> {
            try (InputStream response = getAtSocket(refusal, path, "*/*")) {
                return HttpClientConnection.receive(response);
            }
        });
    }

    public HttpClientConnection.Reply getAnonymously(String path) throws IOException {
        return HttpClientConnection.get(port, "127.0.0.1:" + port, path);
    }

    private static InputStream getAtSocket(HttpClientConnection.Reply refusal, String path, String accept)
            throws IOException {
        Path socket = Path.of(URLDecoder.decode(refusal.headers().get(SOCKET_HEADER), StandardCharsets.UTF_8));
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        AdminSocket.useShortPath(socket, shortPath -> channel.connect(UnixDomainSocketAddress.of(shortPath)));
        channel.write(
                StandardCharsets.ISO_8859_1.encode("GET " + path + " HTTP/1.1\r\nAccept: " + accept + "\r\n\r\n"));
        return new BufferedInputStream(Channels.newInputStream(channel));
    }

    /** Addresses of an application's endpoints, those of suspected members included. */
    public List<String> endpoints(String application) throws IOException {
        return endpoints(status(), application, false);
    }

    /** The endpoints that are used, those of suspected members left out. */
    public List<String> usedEndpoints(String application) throws IOException {
        return endpoints(status(), application, true);
    }

    public static List<String> endpoints(JsonNode status, String application, boolean onlyUsed) {
        List<String> endpoints = new ArrayList<>();
        for (JsonNode candidate : status.path("applications")) {
            if (candidate.path("name").asText().equals(application)) {
                for (JsonNode endpoint : candidate.path("endpoints")) {
                    if (!onlyUsed || !endpoint.path("suspected").asBoolean()) {
                        endpoints.add(endpoint.path("address").asText());
                    }
                }
            }
        }
        return endpoints;
    }
}
