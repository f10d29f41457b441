package io.scrimplb.app.main.demo;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.lease.LeaseRequest;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.proxy.spec.Capacity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Simulates the policy {@code drf}. Three servers of different shapes register by leases, and receive random jobs that
 * only pretend to use CPU and memory.
 */
final class DemoJobs implements AutoCloseable {
    /** The last segment of each path that has a cost. */
    private static final List<String> JOBS = List.of("render", "report", "resize");

    private static final String DEFINITION = """
            {"port": %d, "listen-port": %d, "paths": ["/jobs"], "cpu": %d, "memory": "%dg",
             "balance": {"policy": "drf", "costs": [
               {"path": "/jobs/render", "cpu": 1, "memory": "64m"},
               {"path": "/jobs/report", "cpu": 0.1, "memory": "1g"},
               {"path": "/jobs/resize", "cpu": 0.5, "memory": "512m"}]}}
            """;

    private static final Duration PAUSE = Duration.ofMillis(250);

    /** The query that marks the demo's own jobs. */
    private static final String BACKGROUND = "background";

    /** Nine of these jobs overlap. With fewer, there is too little load to level across three servers. */
    private static final Duration BACKGROUND_JOB = PAUSE.multipliedBy(9);

    /** A job that the user sends is short, because the user waits for it. */
    private static final Duration USER_JOB = Duration.ofMillis(250);

    private final Worker worker = Worker.named("demo-jobs");
    private final BoundedHttpClient client = BoundedHttpClient.direct(BoundedHttpClient.REQUEST_TIMEOUT);
    private final List<HttpServer> servers = new ArrayList<>();

    /** The name of the server of each unfinished job. */
    private final Map<HttpExchange, String> running = new ConcurrentHashMap<>();

    void start(LeaseService leases, URI url) throws IOException, ConfigException {
        addServer(leases, url, 8, 2);
        addServer(leases, url, 2, 8);
        addServer(leases, url, 4, 4);
        worker.repeat(PAUSE, () -> {
            var unused = Worker.callOnce("demo-job", () -> client.send(randomJob(url)));
        });
    }

    private static HttpRequest randomJob(URI url) {
        String job = JOBS.get(ThreadLocalRandom.current().nextInt(JOBS.size()));
        return HttpRequest.newBuilder(url.resolve("/jobs/" + job + "?" + BACKGROUND))
                .build();
    }

    private void addServer(LeaseService leases, URI url, int cores, int gigabytes) throws IOException, ConfigException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        String name = cores + "-cores-" + gigabytes + "-GB";
        HttpServer server = HttpServer.create(new InetSocketAddress(loopback, 0), 0);
        server.createContext("/", exchange -> {
            running.put(exchange, name);
            boolean isBackground = BACKGROUND.equals(exchange.getRequestURI().getQuery());
            worker.after(isBackground ? BACKGROUND_JOB : USER_JOB, () -> finish(exchange));
        });
        server.start();
        servers.add(server);

        int port = server.getAddress().getPort();
        Application jobs = AnnouncementRequest.read("jobs", DEFINITION.formatted(port, url.getPort(), cores, gigabytes))
                .application();
        Capacity capacity = Objects.requireNonNull(jobs.endpoint()).capacity();
        var request = new LeaseRequest(
                jobs.at(port, NamedEndpoint.of(name, null).withCapacity(capacity)),
                loopback,
                loopback,
                Claims.UNLIMITED,
                CredentialRef.NONE,
                "the demo",
                LeaseService.MAX_LENGTH);
        leases.announce(request).join();
        worker.repeat(LeaseService.MAX_LENGTH.dividedBy(2), () -> {
            var unused = leases.announce(request);
        });
    }

    private void finish(HttpExchange exchange) {
        String server = running.remove(exchange);
        if (server == null) {
            return;
        }
        try (exchange) {
            byte[] body = ("Done by the server " + server + ".\n").getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        } catch (IOException e) {
            // The client has left.
        }
    }

    @Override
    public void close() {
        worker.close();
        // The load balancer would retry an unanswered job, and warn that the servers are gone.
        running.keySet().forEach(this::finish);
        servers.forEach(server -> server.stop(0));
    }
}
