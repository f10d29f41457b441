package io.scrimplb.app.main.balancer;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.platform.cluster.ClusterBootstrap;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** A load balancer in this JVM with a secret and an admin-token, and clients for its ports. JSON is written with single quotes. */
public final class InProcessBalancer implements AutoCloseable {
    public static final String ADMIN_TOKEN = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";
    public static final String SECRET = ClusterSecret.generate().reveal();
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    /** A whole response. */
    public record Response(int status, String head, String body) {
        public JsonNode json() throws IOException {
            assertThat(status).as(body).isBetween(200, 202);
            return Json.parse(body);
        }

        public List<String> headers(String name) {
            return head.lines()
                    .filter(line -> line.regionMatches(true, 0, name + ":", 0, name.length() + 1))
                    .map(line -> line.substring(name.length() + 1).strip())
                    .toList();
        }
    }

    /** Sorted, because routes are ordered by port, and 80 comes before 443. */
    private final int[] ports =
            IntStream.generate(RefusingAddress::portForLater).limit(2).sorted().toArray();

    public final int http = ports[0];
    public final int https = ports[1];
    private final Path directory;
    private String top = "";
    private String credential = "cluster-secret: " + SECRET;
    private SSLContext trust;
    private LoadBalancer running;

    public InProcessBalancer(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
    }

    /** Makes it join another one at its start. */
    public InProcessBalancer joining(InProcessBalancer other) {
        return with(other.seedKeys());
    }

    /** Makes it join with nothing but an invitation that the other one creates now. */
    public InProcessBalancer invitedBy(InProcessBalancer other, String name) throws IOException {
        JsonNode invited = other.admin("POST /api/v1/invitations", "{'role': 'lb', 'name': '" + name + "'}")
                .json();
        credential = "invitation: " + invited.path("invitation").asText();
        return this;
    }

    /** Returns the keys with which another member finds this one. */
    public String seedKeys() {
        return "provider: manual\nprovider-config: {addresses: '127.0.0.1:%d'}\n"
                .formatted(running.clusterAddress().getPort());
    }

    public String clusterAddress() {
        return "127.0.0.1:" + running.clusterAddress().getPort();
    }

    /** Adds top-level keys to its configuration file. */
    public InProcessBalancer with(String lines) {
        top += lines + "\n";
        return this;
    }

    /** Sets the authority that the client for HTTPS trusts. */
    public InProcessBalancer trusting(X509Certificate root) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry("root", root);
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        trust = SSLContext.getInstance("TLS");
        trust.init(null, factory.getTrustManagers(), null);
        return this;
    }

    /** Starts it, and waits until it is ready. @param keys of {@code load-balancer-config}, in YAML's flow style */
    public InProcessBalancer start(String keys) throws Exception {
        launch(Optional.of(write(keys)), Map.of());
        await().until(() -> running.notReady().isEmpty());
        return this;
    }

    /** Starts it with the file as it is, or without one. Does not wait. */
    public void launch(Optional<Path> file, Map<String, String> variables) throws Exception {
        Map<String, String> environment = new HashMap<>(TestTimeouts.ENVIRONMENT);
        environment.putAll(variables);
        LoadedConfig loaded = new ConfigLoader(ScrimpModules.schema(), environment, List.of())
                .load(new LoadRequest(file, Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
        running = LoadBalancer.start(
                ClusterBootstrap.complete(loaded, Role.LOAD_BALANCER), new ListenDefaults(HERE, http, https));
    }

    /** Routes follow a moment later. */
    public void reload(String keys) throws IOException {
        write(keys);
        Response answer = admin("POST /api/v1/reload", "");
        assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    }

    /** Writes the configuration file without reloading it. */
    public Path write(String keys) throws IOException {
        return Files.writeString(directory.resolve("lb.yaml"), """
                %sbind-address: 127.0.0.1
                port: 0
                %s
                admin-address: 127.0.0.1:0
                admin-token: %s
                load-balancer-config: {state-dir: %s, %s}
                """.formatted(
                        top, credential, ADMIN_TOKEN, directory.resolve("state"), keys));
    }

    /** Asks the admin address with the admin-token. @param line such as {@code GET /} */
    public Response admin(String line, String body) throws IOException {
        return admin(line, body, ADMIN_TOKEN);
    }

    public Response admin(String line, String body, String token) throws IOException {
        int port = running.adminAddress().orElseThrow().getPort();
        return LoginTimeouts.repeatIfExpired(
                () -> send(new Socket(HERE, port), "localhost", line, body, bearer(token)), Response::body);
    }

    public Response plain(String host, String line, String... headers) throws IOException {
        return send(new Socket(HERE, http), host, line, "", headers);
    }

    /** Fails unless the certificate is trusted for that host. */
    public Response secure(String host, String line, String body, String... headers) throws IOException {
        return LoginTimeouts.repeatIfExpired(() -> send(connect(host), host, line, body, headers), Response::body);
    }

    public SSLSocket connect(String host) throws IOException {
        SSLSocket socket =
                (SSLSocket) trust.getSocketFactory().createSocket(new Socket(HERE, https), host, https, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(host)));
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(PATIENCE_MILLIS);
        return socket;
    }

    public static String bearer(String token) {
        return "Authorization: Bearer " + token;
    }

    private static Response send(Socket socket, String host, String line, String body, String... headers)
            throws IOException {
        try (socket) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            List<String> lines =
                    new ArrayList<>(List.of(line + " HTTP/1.0", "Host: " + host, "Content-Length: " + body.length()));
            lines.addAll(List.of(headers));
            socket.getOutputStream()
                    .write((String.join("\r\n", lines) + "\r\n\r\n" + body.replace('\'', '"'))
                            .getBytes(StandardCharsets.UTF_8));
            String[] message =
                    new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\r\n\r\n", 2);
            if (message.length < 2) {
                throw new IOException("the connection was closed without a response");
            }
            return new Response(Integer.parseInt(message[0].substring(9, 12)), message[0], message[1]);
        }
    }

    @Override
    public void close() {
        if (running != null) {
            running.close();
        }
    }
}
