package io.scrimplb.app.main.demo;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.access.ConsoleFeature;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.feature.RunningRole;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.app.routing.lease.LeaseService;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs a demo with one load balancer and two backends, all in this process and on the loopback address. The load
 * balancer publishes its address in a seed file. The backends read that file, join the cluster and announce one
 * application. {@link DemoJobs} adds a second application.
 */
public final class Demo implements RunningRole {
    private static final int ANY_PORT = 0;
    private static final int FIRST_PORT = 8080;
    private static final int LAST_PORT = 8099;
    private static final int ADMIN_PORT = 9494;
    private static final List<String> BACKENDS = List.of("backend-1", "backend-2");
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_NANOS = 10_000_000;

    private final List<AutoCloseable> parts = new ArrayList<>();
    private final ClusterSecret secret = ClusterSecret.generate();
    private final int port;
    private final int adminPort;
    private final Path directory;
    private final PrintWriter out;
    private String adminUrl = "";

    private Demo(int port, int adminPort, Path directory, PrintWriter out) {
        this.out = out;
        this.port = port;
        this.adminPort = adminPort;
        this.directory = directory;
    }

    /** Starts the demo, prints instructions and then reports events as they happen. */
    public static Demo start(PrintWriter out) throws StartException {
        return start(FIRST_PORT, ADMIN_PORT, out);
    }

    /** Like {@link #start(PrintWriter)}, but on other ports. Port 0 stands for any free port. */
    public static Demo start(int firstPort, int adminPort, PrintWriter out) throws StartException {
        try {
            Demo demo = new Demo(
                    freePort(firstPort, LAST_PORT),
                    freePort(adminPort, adminPort),
                    Files.createTempDirectory("scrimp-demo"),
                    out);
            try {
                demo.start();
            } catch (StartException e) {
                demo.close();
                if (e.kind() == StartException.Kind.PORT && firstPort != ANY_PORT && firstPort < LAST_PORT) {
                    // Retry with the next port. Another program, such as a second demo, has just taken this one.
                    return start(firstPort + 1, adminPort, out);
                }
                throw e;
            } catch (IOException | ConfigException | RuntimeException e) {
                demo.close();
                throw e;
            }
            demo.showBanner();
            demo.parts.add(new DemoTraffic(demo.url(), demo::narrate));
            return demo;
        } catch (IOException | ConfigException e) {
            throw new StartException(StartException.Kind.FAILED, "the demo cannot start: " + e.getMessage());
        }
    }

    private void start() throws StartException, IOException, ConfigException {
        InetAddress loopback = InetAddress.getLoopbackAddress();

        ObjectNode config = common(loopback);
        config.put("admin-address", loopback.getHostAddress() + ":" + adminPort);
        config.put("balance", "round-robin")
                // Use a fresh state directory, or the load balancer would look for the backends of the previous demo.
                .put("state-dir", directory.resolve("state").toString());
        LoadBalancer loadBalancer = LoadBalancer.start(
                load(config, "lb", Role.LOAD_BALANCER),
                new ListenDefaults(loopback, port, ListenerTlsPolicy.HTTPS_PORT));
        parts.add(loadBalancer);
        if (!loadBalancer.listeners().containsKey(Integer.toString(port))) {
            throw new StartException(
                    StartException.Kind.PORT, "port " + port + " was taken by another program just now; try again");
        }
        for (String name : BACKENDS) {
            DemoApplication application = DemoApplication.start(name, this::narrate);
            parts.add(application);
            ObjectNode backend = common(loopback);
            backend.put("admin-address", "off");
            backend.putArray("applications")
                    .addObject()
                    .put("name", "hello")
                    .put("listen-port", port)
                    .put("port", application.port());
            parts.add(Backend.start(load(backend, name, Role.BACKEND)));
        }
        awaitRouted(loadBalancer);
        DemoJobs jobs = new DemoJobs();
        parts.add(jobs);
        jobs.start(loadBalancer.feature(LeaseService.class).orElseThrow(), url());
        adminUrl = loadBalancer
                .feature(ConsoleFeature.class)
                .flatMap(ConsoleFeature::operatorLink)
                .map(CompletableFuture::join)
                .orElse("");
    }

    /** Waits until both backends are registered, so that the user's first request succeeds. */
    private static void awaitRouted(LoadBalancer loadBalancer) throws StartException {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (loadBalancer.status().registry().applications().stream()
                        .mapToInt(application -> application.endpoints().size())
                        .sum()
                < BACKENDS.size()) {
            if (System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted()) {
                throw new StartException(
                        StartException.Kind.FAILED,
                        "the backends of the demo did not join within " + START_TIMEOUT.toSeconds() + " s");
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private ObjectNode common(InetAddress loopback) {
        ObjectNode config = Json.object();
        config.put("bind-address", loopback.getHostAddress());
        config.put("port", 0);
        config.put("cluster-name", "scrimp-demo");
        config.put("cluster-secret", secret.reveal());
        config.put("provider", "file");
        config.putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        return config;
    }

    /** Writes the configuration to a file and loads it, as a user would. */
    private LoadedConfig load(ObjectNode config, String name, Role role) throws IOException, ConfigException {
        Path file = directory.resolve(name + ".json");
        Json.writer().writeValue(file.toFile(), config);
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }

    private URI url() {
        return URI.create("http://127.0.0.1:" + port + "/");
    }

    private void showBanner() {
        out.print("""

                  Scrimp LB demo: one load balancer, two backends, and no configured routes.

                    URL       %1$s
                    try       for i in 1 2 3 4; do curl -s %1$s; done
                    console   %2$s
                    break it  curl %3$s
                    drf       curl %1$sjobs/render   or jobs/report

                  The demo sends a few requests of its own. Crash one of the two applications,
                  and see whether a request fails. Random jobs go to three servers of different
                  shapes; open "jobs" in the console to see their load. Ctrl-C ends the demo.

                """.formatted(url(), adminUrl, url().resolve(DemoApplication.CRASH_PATH)));
        out.flush();
    }

    private void narrate(String sentence) {
        out.println("  " + sentence);
        out.flush();
    }

    /** The probes do not listen, because a child process that inherited one would occupy its port. */
    private static int freePort(int first, int last) throws IOException {
        for (int candidate = first; candidate != ANY_PORT && candidate <= last; candidate++) {
            try {
                return tryToBind(candidate);
            } catch (IOException taken) {
                // Try the next port.
            }
        }
        return tryToBind(ANY_PORT);
    }

    private static int tryToBind(int port) throws IOException {
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return probe.getLocalPort();
        }
    }

    @Override
    public void reload() {}

    @Override
    public boolean drain() {
        return true;
    }

    @Override
    public void close() {
        // Close in reverse order, so that the traffic stops before the backends do.
        for (int i = parts.size() - 1; i >= 0; i--) {
            try {
                parts.get(i).close();
            } catch (Exception e) {
                throw new IllegalStateException("the demo did not shut down cleanly", e);
            }
        }
        try {
            StateDirectory.deleteTree(directory);
        } catch (IOException e) {
            // Leftover files in the temporary directory are harmless.
        }
    }
}
