package io.scrimplb.app.main.warmup;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.api.LogLevel;
import io.scrimplb.app.core.certificates.Pem;
import io.scrimplb.app.core.certificates.SelfSignedCertificate;
import io.scrimplb.app.core.config.ConfigException;
import io.scrimplb.app.core.config.ConfigLoader;
import io.scrimplb.app.core.config.LoadRequest;
import io.scrimplb.app.core.config.LoadedConfig;
import io.scrimplb.app.core.config.Overrides;
import io.scrimplb.app.core.process.StartException;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.routing.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Makes the JVM load and compile the code of a load balancer, so that its first clients do not wait for that. A first start has time only
 * for the {@linkplain #requestPath request path}. Where there is more time, an instance runs a whole load balancer on loopback addresses.
 */
public final class WarmUp implements AutoCloseable {
    /** A slow machine has to be ready before it is warm. Most of the gain comes early, when the classes are loaded. */
    private static final long REQUEST_PATH_MILLIS = 1_000;

    /** Name of a system property for another limit. 0 for no warm-up, which saves time in tests. */
    private static final String REQUEST_PATH_PROPERTY = "scrimp.warm-up.limit-millis";

    private static final int REQUESTS = 1_200;
    /** Fewer requests on a slow machine, where the running load balancer needs the processor. */
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int TIMEOUT_MILLIS = 5_000;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final Duration QUIET = Duration.ofMinutes(1);
    private static final String HOST = "localhost";
    private static final byte[] RESPONSE =
            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(StandardCharsets.US_ASCII);

    private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

    private final boolean tls;
    private final Path directory;
    private final ServerSocket application;

    private WarmUp(boolean tls) throws IOException {
        this.tls = tls;
        this.directory = Files.createTempDirectory("scrimp-warm-up");
        this.application = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    }

    /**
     * Warms up the request path, after the ports have opened and before the load balancer is ready. Blocks at most for the limit and one
     * garbage collection. A failure has no consequences.
     */
    public static void requestPath(ProxyEngine proxy) {
        long limitMillis = Long.getLong(REQUEST_PATH_PROPERTY, REQUEST_PATH_MILLIS);
        if (limitMillis <= 0) {
            return;
        }
        long begun = System.nanoTime();
        try {
            int answered = Worker.callOnce("warm-up", () -> proxy.warmUp(Duration.ofMillis(limitMillis)))
                    .get(limitMillis, TimeUnit.MILLISECONDS);
            log.debug(
                    "warmed up with {} requests in {} ms",
                    answered,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // The machine is slow, or the heap is too small for two proxies.
            log.debug("the warm-up is incomplete: {}", e.toString());
        }
        // What the start has left behind. Otherwise the first collections would copy it while clients wait.
        System.gc();
    }

    /**
     * Runs a whole load balancer quietly, while the process to be replaced still serves. Blocks for some seconds. A failure has no
     * consequences.
     *
     * <p>{@link #requestPath} is not enough here. While the new process starts its real load balancer, the old one has already left the
     * cluster and closed the admin address, so it cannot follow changes of the backends. On a busy machine, that start was measured at
     * 0.8 seconds after this warm-up, and at 5.5 seconds without it.
     */
    public static void beforeReplacing(boolean tls) {
        LogLevel level = new LogLevel();
        level.set(Level.ERROR, QUIET);
        try (WarmUp warmUp = new WarmUp(tls)) {
            warmUp.run(REQUESTS, false);
        } catch (IOException | GeneralSecurityException | ConfigException | StartException | RuntimeException e) {
            log.debug("the warm-up failed", e);
        } finally {
            level.restore();
        }
    }

    /**
     * Only loads the classes, for an archive of them. Also those of a cluster with a secret, of a backend in it, and of the status.
     *
     * @throws IOException also if another program took a port first
     */
    public static void loadClasses() throws IOException, GeneralSecurityException, ConfigException, StartException {
        try (WarmUp warmUp = new WarmUp(true)) {
            warmUp.run(2, true);
        }
    }

    private void run(int requests, boolean whole)
            throws IOException, GeneralSecurityException, ConfigException, StartException {
        var unused = Worker.runOnce("warm-up-application", this::answer);
        InetAddress loopback = InetAddress.getLoopbackAddress();
        int port = freePort(loopback);
        ObjectNode cluster = cluster(whole);
        try (LoadBalancer loadBalancer = LoadBalancer.start(
                loadBalancer(cluster.deepCopy(), port),
                new ListenDefaults(loopback, tls ? freePort(loopback) : port, port))) {
            SocketFactory sockets = tls ? trustingAll().getSocketFactory() : SocketFactory.getDefault();
            long end = System.nanoTime() + LIMIT_NANOS;
            for (int i = 0; i < requests && System.nanoTime() - end < 0; i++) {
                ask(sockets.createSocket(loopback, port), "/");
            }
            if (whole) {
                loadBalancer.proxy().warmUp(Duration.ofMillis(100));
                join(loadBalancer, cluster, port);
            }
            loadBalancer.release();
        }
    }

    /** Lets a backend join, and asks the load balancer what its monitoring would. */
    private void join(LoadBalancer loadBalancer, ObjectNode config, int port)
            throws IOException, ConfigException, StartException {
        config.putObject("backend-config")
                .putArray("applications")
                .addObject()
                .put("name", "announced")
                .put("listen-port", port)
                .put("domains", "announced." + HOST)
                .put("application-port", application.getLocalPort());
        try (Backend backend = Backend.start(load(config, Role.BACKEND))) {
            long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
            while (loadBalancer.status().registry().served() < 2 && System.nanoTime() - end < 0) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            InetSocketAddress admin = loadBalancer.adminAddress().orElseThrow();
            for (String path : List.of("/readyz", "/api/v1/status")) {
                ask(new Socket(admin.getAddress(), admin.getPort()), path);
            }
        }
    }

    private static void ask(Socket server, String path) throws IOException {
        try (server) {
            server.setSoTimeout(TIMEOUT_MILLIS);
            String request = "GET " + path + " HTTP/1.1\r\nHost: " + HOST + "\r\nConnection: close\r\n\r\n";
            server.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            server.getInputStream().readAllBytes();
        }
    }

    private static int freePort(InetAddress address) throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, address)) {
            return probe.getLocalPort();
        }
    }

    /** The settings that all members share. */
    private ObjectNode cluster(boolean secured) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        config.put("bind-address", "127.0.0.1").put("port", 0).put("admin-address", "127.0.0.1:0");
        config.put("cluster-name", "scrimp-warm-up").put("provider", "file");
        config.putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        return secured ? config.put("cluster-secret", ClusterSecret.generate().reveal()) : config;
    }

    private LoadedConfig loadBalancer(ObjectNode config, int port) throws IOException, ConfigException {
        ObjectNode own = config.putObject("load-balancer-config");
        own.put("state-dir", directory.resolve("state").toString());
        own.putArray("static-backends")
                .addObject()
                .put("name", "warm-up")
                .put("addresses", "127.0.0.1:" + application.getLocalPort())
                .put("listen-port", port)
                .put("domains", HOST);
        if (tls) {
            CertificateSpec certificate = SelfSignedCertificate.make(
                    "warm-up", HOST, HOST, Instant.now(), Instant.now().plus(Duration.ofDays(1)), none -> {});
            own.put(
                    "tls-chain-location",
                    Files.writeString(directory.resolve("chain.pem"), Pem.of(certificate.chain()))
                            .toString());
            own.put(
                    "tls-key-location",
                    Files.writeString(directory.resolve("key.pem"), Pem.of(certificate.key()))
                            .toString());
        }
        return load(config, Role.LOAD_BALANCER);
    }

    private LoadedConfig load(ObjectNode config, Role role) throws IOException, ConfigException {
        Path file = Files.writeString(directory.resolve(role + ".json"), config.toString());
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }

    /** The only server is the one that this class starts. */
    private static SSLContext trustingAll() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                null,
                new TrustManager[] {
                    new X509TrustManager() {
                        @Override
                        public void checkClientTrusted(X509Certificate[] chain, String type) {}

                        @Override
                        public void checkServerTrusted(X509Certificate[] chain, String type) {}

                        @Override
                        public X509Certificate[] getAcceptedIssuers() {
                            return new X509Certificate[0];
                        }
                    }
                },
                null);
        return context;
    }

    /** Answers the load balancer, which keeps one connection. A second one is for a check whether the application accepts any. */
    private void answer() {
        while (!application.isClosed()) {
            try {
                Socket connection = application.accept();
                var unused = Worker.runOnce("warm-up-connection", () -> answer(connection));
            } catch (IOException e) {
                log.debug("the warm-up stopped: {}", e.getMessage());
            }
        }
    }

    private static void answer(Socket connection) {
        try (connection) {
            int blank = 0;
            for (int next = connection.getInputStream().read();
                    next >= 0;
                    next = connection.getInputStream().read()) {
                blank = next == '\n' ? blank + 1 : next == '\r' ? blank : 0;
                if (blank == 2) {
                    connection.getOutputStream().write(RESPONSE);
                    blank = 0;
                }
            }
        } catch (IOException e) {
            log.debug("a warm-up connection failed: {}", e.getMessage());
        }
    }

    @Override
    public void close() throws IOException {
        application.close();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
