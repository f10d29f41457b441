package io.scrimplb.app.main.cli;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.main.balancer.LoginTimeouts;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A load balancer in this JVM with an origin, which a test changes with commands and through the API. */
final class CommandedBalancer implements AutoCloseable {
    static final String ADMIN_TOKEN = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";

    private static final String SECRET = ClusterSecret.generate().reveal();

    private final Path directory;
    private final HttpServer origin;
    private final int port = RefusingAddress.portForLater();
    private final int secondPort = RefusingAddress.portForLater();
    private final String clusterKeys;
    private LoadBalancer balancer;

    /** Once the process no longer reads lb.yaml, commands find it by these variables. */
    private Map<String, String> locating = Map.of();

    CommandedBalancer(Path directory) throws Exception {
        this(directory, "", "");
    }

    /**
     * @param clusterKeys further lines of the configuration file, such as those that name seeds
     * @param keys see {@link #configure(String, String)}
     */
    CommandedBalancer(Path directory, String clusterKeys, String keys) throws Exception {
        this.directory = directory;
        this.clusterKeys = clusterKeys;
        origin = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        origin.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        origin.start();
        Files.createDirectories(directory.resolve("apps.d"));
        configure("", keys);
        start();
    }

    int port() {
        return port;
    }

    /** Returns another port that applications may have as their {@code listen-port}. */
    int secondPort() {
        return secondPort;
    }

    int originPort() {
        return origin.getAddress().getPort();
    }

    /** @param applications the entries of {@code backend-config.applications} */
    void configure(String applications) throws IOException {
        configure(applications, "");
    }

    /** @param keys further keys of {@code load-balancer-config}, separated by commas */
    void configure(String applications, String keys) throws IOException {
        Files.writeString(directory.resolve("lb.yaml"), """
                lb: true # Otherwise a backup would include this machine's default state directory, for a backend.
                bind-address: 127.0.0.1
                port: 0
                admin-address: 127.0.0.1:0
                admin-token: %s
                cluster-secret: %s
                load-balancer-config: {state-dir: %s, allowed-listen-ports: [%d, %d]%s}
                backend-config: {application-config-dir: %s, applications: [%s]}
                %s""".formatted(
                        ADMIN_TOKEN,
                        SECRET,
                        directory.resolve("state"),
                        port,
                        secondPort,
                        keys.isEmpty() ? "" : ", " + keys,
                        directory.resolve("apps.d"),
                        applications,
                        clusterKeys));
    }

    void start() throws Exception {
        launch();
        await().until(() -> balancer.notReady().isEmpty());
    }

    /** Starts without waiting for readiness, which a load balancer that refuses requests may not reach. */
    void launch() throws Exception {
        var request = new LoadRequest(
                Optional.of(directory.resolve("lb.yaml")), Optional.of(Role.LOAD_BALANCER), Overrides.NONE);
        balancer = LoadBalancer.start(
                new ConfigLoader(ScrimpModules.schema(), TestTimeouts.ENVIRONMENT, List.of()).load(request),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0));
    }

    /** Restarts as under Compose: variables supply the basic settings, and the file may be missing. May not become ready. */
    void restartWith(List<Path> searchPath, Map<String, String> variables) throws Exception {
        stop();
        locating = Map.of(
                "SCRIMP_LB",
                "true",
                "SCRIMP_STATE_DIR",
                directory.resolve("state").toString());
        Map<String, String> environment = new HashMap<>(TestTimeouts.ENVIRONMENT);
        environment.putAll(variables);
        environment.putAll(Map.of(
                "SCRIMP_BIND_ADDRESS",
                "127.0.0.1",
                "SCRIMP_PORT",
                "0",
                "SCRIMP_ADMIN_ADDRESS",
                "127.0.0.1:0",
                "SCRIMP_ADMIN_TOKEN",
                ADMIN_TOKEN,
                "SCRIMP_CLUSTER_SECRET",
                SECRET,
                "SCRIMP_STATE_DIR",
                directory.resolve("state").toString(),
                "SCRIMP_APPLICATION_CONFIG_DIR",
                directory.resolve("apps.d").toString()));
        var request = new LoadRequest(Optional.empty(), Optional.of(Role.LOAD_BALANCER), Overrides.NONE);
        balancer = LoadBalancer.start(
                new ConfigLoader(ScrimpModules.schema(), environment, searchPath).load(request),
                new ListenDefaults(InetAddress.getLoopbackAddress(), port, 0));
        await().until(() -> balancer.notReady().stream().allMatch(reason -> reason.contains("all applications with")));
    }

    LoadBalancer running() {
        return balancer;
    }

    boolean isReady() {
        return balancer.notReady().isEmpty();
    }

    void stop() {
        balancer.close();
    }

    /** Runs a command that must succeed, and returns its standard output. */
    String command(String... line) {
        return run(true, line);
    }

    /** Runs a command that must fail, and returns its error output. */
    String refusal(String... line) {
        return run(false, line);
    }

    private String run(boolean succeeds, String... line) {
        Outcome outcome = run(line);
        assertThat(outcome.code() == 0)
                .as("%s%s", outcome.output(), outcome.errors())
                .isEqualTo(succeeds);
        return succeeds ? outcome.output() : outcome.errors();
    }

    record Outcome(int code, String output, String errors) {}

    /** Runs a command that may succeed or fail. */
    Outcome run(String... line) {
        String[] flags = line[0].equals("restore") || !locating.isEmpty()
                ? new String[0]
                : new String[] {"-c", directory.resolve("lb.yaml").toString()};
        var text = new StringWriter();
        var errors = new StringWriter();
        var out = new PrintWriter(text, true);
        int code = new ScrimpProgram(
                        new DefaultRoleRunner(out),
                        locating,
                        List.of(),
                        out,
                        new PrintWriter(errors, true),
                        () -> false)
                .run(Stream.concat(Stream.of(line), Stream.of(flags)).toArray(String[]::new));
        return new Outcome(code, text.toString().strip(), errors.toString().strip());
    }

    AdminClient.Reply send(String token, String method, String path, String json) throws IOException {
        var address =
                new HostPort("127.0.0.1", balancer.adminAddress().orElseThrow().getPort());
        return AdminClient.named(address, Optional.of(token)).send(method, "/api/v1/" + path, json, PATIENCE);
    }

    /** Returns the status that a client gets for {@code a.test} with this {@code USER:PASSWORD}. */
    int status(String login) throws IOException {
        return status("/", login);
    }

    int status(String path, String login) throws IOException {
        return status(port, "a.test", path, login);
    }

    static int status(int port, String host, String path, String login) throws IOException {
        String response = LoginTimeouts.repeatIfExpired(() -> get(port, host, path, login), text -> text);
        return Integer.parseInt(response.split(" ", -1)[1]);
    }

    static String get(int port, String host, String path, String login) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            String encoded = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
            String head = "GET " + path + " HTTP/1.1\r\nHost: " + host
                    + "\r\nConnection: close\r\nAuthorization: Basic " + encoded;
            socket.getOutputStream().write((head + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public void close() {
        stop();
        origin.stop(0);
    }
}
