package io.scrimplb.app.access.auth;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.scrimplb.app.access.AccessModule;
import io.scrimplb.app.access.AuthFeature;
import io.scrimplb.app.access.auth.oidc.Logouts;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.LocalHttp;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A registry, the filters for auth and a proxy, without a cluster. All applications are one server, which records what it gets. JSON is
 * written with single quotes, and requests with a bar for each line end.
 */
final class AuthSite implements AutoCloseable {

    /** Of the password "secret", made by libxcrypt. */
    static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";

    static final String ANNA = basic("anna", "secret");

    final TestCluster cluster = new TestCluster();
    final List<InetAddress> failedLogins = new CopyOnWriteArrayList<>();
    final List<Seen> served = new CopyOnWriteArrayList<>();
    final Metrics metrics = new Metrics();

    private final Path directory;
    private final LocalHttp applications = new LocalHttp(exchange -> {
        Seen seen = Seen.of(exchange);
        // The proxy itself asks an application that has been slow.
        if (!seen.values("User-Agent").contains("scrimp-health-check")) {
            served.add(seen);
        }
        exchange.getResponseHeaders().add("Cache-Control", "public, max-age=60");
        LocalHttp.text(exchange, 200, "served " + seen.body());
    });
    private final ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults());
    private final FeatureContext features = new FeatureContext();
    private final Worker control = Worker.named("test-control");
    private final AuthFeature auth = new AuthFeature(() -> new AuthContext(
            name -> new PatientWorker(name, () -> 0),
            List::of,
            this::openLogouts,
            metrics,
            failedLogins::add,
            () -> control.execute(this::apply),
            proxy::reviewAccess,
            NEVER));

    /** A request that a server got. */
    record Seen(String method, String target, Headers headers, String body) {
        static Seen of(HttpExchange exchange) throws IOException {
            return new Seen(
                    exchange.getRequestMethod(),
                    exchange.getRequestURI().toString(),
                    exchange.getRequestHeaders(),
                    new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        }

        List<String> values(String name) {
            return headers.getOrDefault(name, List.of());
        }

        String all() {
            return headers.entrySet().toString();
        }
    }

    /** A whole response as text. */
    record Response(String text) {
        int status() {
            return Integer.parseInt(
                    text.replaceFirst("^HTTP/1.1 100 .*\r\n(.+\r\n)*\r\n", "").substring(9, 12));
        }

        List<String> values(String name) {
            return text.lines()
                    .filter(line -> line.regionMatches(true, 0, name + ": ", 0, name.length() + 2))
                    .map(line -> line.substring(name.length() + 2))
                    .toList();
        }
    }

    AuthSite(Path directory) throws IOException {
        this.directory = directory;
        auth.open(features);
    }

    static String basic(String user, String password) {
        return "Authorization: Basic "
                + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    static LoadedConfig load(Path directory, String keys) throws IOException, ConfigException {
        Path file = Files.writeString(
                directory.resolve("lb.json"), ("{'load-balancer-config': {" + keys + "}}").replace('\'', '"'));
        return new ConfigLoader(new ConfigSchema(new AccessModule().sections()), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
    }

    /** Sets the keys of {@code load-balancer-config}. */
    AuthSite configure(String keys) throws IOException, ConfigException {
        return configure(keys, ListenerTlsPolicy.OFF);
    }

    synchronized AuthSite configure(String keys, ListenerTlsPolicy tls) throws IOException, ConfigException {
        LoadBalancerConfig config = load(directory, keys).config().loadBalancer();
        cluster.registry.setPolicy(new RegistryPolicy(
                new ClaimPolicy(
                        config.allowedListenPorts(),
                        List.of(),
                        tls.on() ? tls.httpsPort() : TestCluster.DEFAULT_PORT,
                        config.defaults(),
                        tls,
                        Optional.empty()),
                RegistryPolicy.Retention.defaults(),
                new RegistryPolicy.Forwarding(
                        List.of(InetAddress.getLoopbackAddress()),
                        LimitSpec.defaults(),
                        TestTimeouts.SPEC,
                        config.trustedProxies().stream().map(Object::toString).toList(),
                        config.identityProxies().stream().map(Object::toString).toList(),
                        config.logins(),
                        Optional.empty()),
                Set.of(),
                SharedConfig.EMPTY));
        return apply();
    }

    /** Adds an application of the operator. Its place is a host with a path, such as {@code a.test/}. */
    AuthSite operator(String name, String place, String settings) {
        return announce(Claims.UNLIMITED, name, place, settings, port(applications));
    }

    AuthSite limited(String name, String place, String settings) {
        return announce(
                TestCluster.token(place.substring(0, place.indexOf('/'))), name, place, settings, port(applications));
    }

    synchronized AuthSite announce(Claims claims, String name, String place, String settings, int port) {
        int slash = place.indexOf('/');
        var options = ApplicationOptions.NONE.withSettings(TestSettings.of(("{" + settings + "}").replace('\'', '"')));
        cluster.limited(
                name + String.join(",", claims.domains()).length(),
                claims,
                Application.named(name)
                        .withDomains(List.of(place.substring(0, slash)))
                        .withPaths(List.of(place.substring(slash)))
                        .withPort(port)
                        .withOptions(options));
        return apply();
    }

    static int port(LocalHttp server) {
        return URI.create(server.url()).getPort();
    }

    /** Returns a spec for a further proxy, whose timeouts never expire. */
    static ProxySpec spec(List<ListenerSpec> listeners, List<RouteSpec> routes, List<UpstreamSpec> upstreams) {
        return new ProxySpec(1, listeners, routes, upstreams, LimitSpec.defaults(), TestTimeouts.SPEC, List.of());
    }

    /** Applies the registry's spec, with any free port for its listener and with all endpoints on loopback. */
    private synchronized AuthSite apply() {
        ProxySpec spec = cluster.registry.spec();
        InetAddress here = InetAddress.getLoopbackAddress();
        var unused = proxy.apply(auth.bind(new ProxySpec(
                spec.revision(),
                List.of(new HttpListenerSpec("" + TestCluster.DEFAULT_PORT, new InetSocketAddress(here, 0))),
                spec.routes(),
                spec.upstreams().stream()
                        .map(upstream -> new UpstreamSpec(
                                        upstream.name(),
                                        upstream.policy(),
                                        upstream.endpoints().stream()
                                                .map(endpoint -> new EndpointSpec(
                                                        endpoint.member(),
                                                        new InetSocketAddress(
                                                                here,
                                                                endpoint.address()
                                                                        .getPort()),
                                                        1,
                                                        false))
                                                .toList())
                                .withOnly(upstream.filters()))
                        .toList(),
                spec.tls(),
                spec.limits(),
                TestTimeouts.SPEC,
                spec.trustedProxies(),
                spec.identity())));
        return this;
    }

    int port() {
        return proxy.boundListeners().values().iterator().next().getPort();
    }

    ProxyEngine proxy() {
        return proxy;
    }

    /** A GET for a host with a path. */
    Response get(String place, String... headers) throws IOException {
        int slash = place.indexOf('/');
        return send("GET " + place.substring(slash) + " HTTP/1.1|Host: " + place.substring(0, slash) + "|"
                + Stream.of(headers).map(line -> line + "|").collect(Collectors.joining()) + "Connection: close||");
    }

    Response send(String request) throws IOException {
        return send(port(), request);
    }

    static Response send(int port, String request) throws IOException {
        try (Socket socket = open(port, request)) {
            return new Response(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1));
        }
    }

    Socket open(String request) throws IOException {
        return open(port(), request);
    }

    static Socket open(int port, String request) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.getOutputStream().write(request.replace("|", "\r\n").getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    /** What the applications got last. */
    Seen last() {
        return served.get(served.size() - 1);
    }

    synchronized List<String> problems() {
        return Stream.concat(cluster.registry.status().problems().stream(), features.problems().stream())
                .map(problem -> problem.subject() + ": " + problem.details())
                .toList();
    }

    @Override
    public void close() {
        control.close(PATIENCE);
        proxy.close();
        auth.close();
        applications.close();
    }

    private Logouts openLogouts() {
        Peers peers = new Peers();
        Worker worker = new PatientWorker("logouts");
        var files = new SavedStates(new StateDirectory(directory), name -> worker);
        var roster = new Roster(peers, files, worker, Clock.systemUTC());
        return Logouts.open(peers, roster, files, worker);
    }
}
