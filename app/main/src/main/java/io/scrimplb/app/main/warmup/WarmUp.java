package io.scrimplb.app.main.warmup;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.api.LogLevel;
import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.app.platform.certificates.SelfSignedCertificate;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import java.io.DataInputStream;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Makes the JVM load and compile code before the first clients arrive. A normal startup warms up only the {@linkplain
 * #requestPath request handling code}. A process that will replace a running load balancer has more time, because the
 * old process is still serving. It runs a complete throwaway load balancer on loopback addresses first.
 */
public final class WarmUp implements AutoCloseable {
    /**
     * Time limit for warming up the request path, so that a slow machine still becomes ready quickly. Most of the
     * benefit comes early, from class loading.
     */
    private static final long REQUEST_PATH_MILLIS = 1_000;

    /** The system property that overrides the time limit. 0 disables the warm-up, which speeds up tests. */
    private static final String REQUEST_PATH_PROPERTY = "scrimp.warm-up.limit-millis";

    private static final int REQUESTS = 1_200;
    /**
     * Time limit for sending warm-up requests before this process takes over from a running load balancer. On a slow
     * machine, a longer warm-up would take too much CPU time from the old process, which is still serving clients.
     */
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int REPLACING_TIMEOUT_MILLIS = 5_000;

    /** A throttled machine needs many seconds for its first response, and would be left without a class archive. */
    private static final int TRAINING_TIMEOUT_MILLIS = 60_000;

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final Duration QUIET = Duration.ofMinutes(1);
    private static final String HOST = "localhost";
    private static final byte[] RESPONSE =
            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(StandardCharsets.US_ASCII);

    /** The connection preface, an empty SETTINGS frame, and a HEADERS frame for {@code GET https://localhost/}. */
    private static final String HTTP2_REQUEST =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\0\0\0\4\0\0\0\0\0" + "\0\0\16\1\5\0\0\0\1\202\207\204\1\11localhost";

    private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

    private final boolean tls;
    private final int timeoutMillis;
    private final Path directory;
    private final ServerSocket application;

    private WarmUp(boolean tls, int timeoutMillis) throws IOException {
        this.tls = tls;
        this.timeoutMillis = timeoutMillis;
        this.directory = Files.createTempDirectory("scrimp-warm-up");
        this.application = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    }

    /**
     * Warms up the request path after the routes are applied and before the load balancer becomes ready. Blocks for at
     * most the time limit plus one garbage collection. Failures are ignored.
     *
     * <p>The warm-up ends as soon as a client arrives, because it would take the processor from that client.
     */
    public static void requestPath(ProxyEngine proxy) {
        long limitMillis = Long.getLong(REQUEST_PATH_PROPERTY, REQUEST_PATH_MILLIS);
        if (limitMillis <= 0 || hasClients(proxy)) {
            return;
        }
        long begun = System.nanoTime();
        try {
            int answered = Worker.callOnce(
                            "warm-up", () -> proxy.warmUp(Duration.ofMillis(limitMillis), () -> hasClients(proxy)))
                    .get(limitMillis, TimeUnit.MILLISECONDS);
            log.debug(
                    "warmed up with {} requests in {} ms",
                    answered,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // Continue without a full warm-up. It can time out on a slow machine, or fail if the heap is too small for
            // both the real proxy and the warm-up proxy.
            log.debug("the warm-up is incomplete: {}", e.toString());
        }
        // Run the garbage collector before clients arrive. Otherwise its first runs would delay requests while copying
        // the objects created during startup.
        if (!hasClients(proxy)) {
            System.gc();
        }
    }

    private static boolean hasClients(ProxyEngine proxy) {
        for (ListenerCounters listener : proxy.traffic().listeners()) {
            if (listener.connections() > 0 || listener.bytesIn() > 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * Warms up the JVM before this process replaces a running one. Blocks for several seconds and ignores failures.
     *
     * <p>While the replacement is in progress, neither process notices changes to the backends. Running a throwaway
     * load balancer beforehand shortens that period from 5.5 to 0.8 seconds on a busy machine.
     */
    public static void runBeforeReplacing(boolean tls) {
        LogLevel level = new LogLevel();
        level.set(Level.ERROR, QUIET);
        try (WarmUp warmUp = new WarmUp(tls, REPLACING_TIMEOUT_MILLIS)) {
            warmUp.run(REQUESTS, Optional.empty());
        } catch (IOException | GeneralSecurityException | ConfigException | StartException | RuntimeException e) {
            log.debug("the warm-up failed", e);
        } finally {
            level.restore();
        }
    }

    /**
     * Briefly runs a secured cluster with a backend and calls the status API, so that the JVM loads the classes
     * involved and can store them in a class data sharing (CDS) archive.
     *
     * @param commands is called with the configuration file of the load balancer while the cluster is running
     * @throws IOException on an I/O error, such as a port conflict
     */
    public static void loadClasses(Consumer<Path> commands)
            throws IOException, GeneralSecurityException, ConfigException, StartException {
        try (WarmUp warmUp = new WarmUp(true, TRAINING_TIMEOUT_MILLIS)) {
            warmUp.run(2, Optional.of(commands));
        }
    }

    private void run(int requests, Optional<Consumer<Path>> commands)
            throws IOException, GeneralSecurityException, ConfigException, StartException {
        var unused = Worker.runOnce("warm-up-application", this::answer);
        InetAddress loopback = InetAddress.getLoopbackAddress();
        int port = freePort(loopback);
        ObjectNode cluster = cluster(commands.isPresent());
        ObjectNode config = cluster.deepCopy();
        if (commands.isPresent()) {
            Path applications = Files.createDirectory(directory.resolve("apps.d"));
            config.put("application-config-dir", applications.toString());
        }
        try (LoadBalancer loadBalancer = LoadBalancer.start(
                loadBalancer(config, port), new ListenDefaults(loopback, tls ? freePort(loopback) : port, port))) {
            SocketFactory sockets = tls ? trustingAll().getSocketFactory() : SocketFactory.getDefault();
            long end = System.nanoTime() + LIMIT_NANOS;
            for (int i = 0; i < requests && System.nanoTime() - end < 0; i++) {
                ask(sockets.createSocket(loopback, port), "/");
            }
            if (commands.isPresent()) {
                loadBalancer.proxy().warmUp(Duration.ofMillis(100), () -> false);
                askByHttp2((SSLSocket) sockets.createSocket(loopback, port));
                join(loadBalancer, cluster, port, commands.get());
            }
            loadBalancer.release();
        }
    }

    /** Starts a backend that joins the cluster, and sends typical monitoring requests to the load balancer. */
    private void join(LoadBalancer loadBalancer, ObjectNode config, int port, Consumer<Path> commands)
            throws IOException, ConfigException, StartException {
        config.putArray("applications")
                .addObject()
                .put("name", "announced")
                .put("listen-port", port)
                .put("domains", "announced." + HOST)
                .put("port", application.getLocalPort());
        try (Backend backend = Backend.start(load(config, Role.BACKEND))) {
            long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
            while (loadBalancer.status().registry().served() < 2 && System.nanoTime() - end < 0) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            InetSocketAddress admin = loadBalancer.adminAddress().orElseThrow();
            for (String path : List.of("/readyz", "/api/v1/status")) {
                ask(new Socket(admin.getAddress(), admin.getPort()), path);
            }
            commands.accept(configFile(Role.LOAD_BALANCER));
        }
    }

    private void ask(Socket server, String path) throws IOException {
        try (server) {
            server.setSoTimeout(timeoutMillis);
            String request = "GET " + path + " HTTP/1.1\r\nHost: " + HOST + "\r\nConnection: close\r\n\r\n";
            server.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            server.getInputStream().readAllBytes();
        }
    }

    private void askByHttp2(SSLSocket server) throws IOException {
        try (server) {
            SSLParameters parameters = server.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            server.setSSLParameters(parameters);
            server.setSoTimeout(timeoutMillis);
            server.getOutputStream().write(HTTP2_REQUEST.getBytes(StandardCharsets.ISO_8859_1));
            DataInputStream frames = new DataInputStream(server.getInputStream());
            for (int stream = 0; stream == 0; ) {
                int lengthAndType = frames.readInt();
                frames.skipNBytes(1);
                stream = frames.readInt();
                frames.skipNBytes(lengthAndType >>> Byte.SIZE);
            }
        }
    }

    private static int freePort(InetAddress address) throws IOException {
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(address, 0));
            return probe.getLocalPort();
        }
    }

    /** Returns the configuration that all members share. */
    private ObjectNode cluster(boolean secured) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        config.put("bind-address", "127.0.0.1").put("port", 0).put("admin-address", "127.0.0.1:0");
        config.put("cluster-name", "scrimp-warm-up").put("provider", "file");
        config.putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        return secured
                ? config.put("cluster-secret", ClusterSecret.generate().reveal())
                : config.put("open-cluster", true);
    }

    private LoadedConfig loadBalancer(ObjectNode config, int port) throws IOException, ConfigException {
        config.put("state-dir", directory.resolve("state").toString());
        config.putArray("static-backends")
                .addObject()
                .put("name", "warm-up")
                .put("address", "127.0.0.1:" + application.getLocalPort())
                .put("listen-port", port)
                .put("domains", HOST);
        if (tls) {
            CertificateSpec certificate = SelfSignedCertificate.make(
                    "warm-up", HOST, HOST, Instant.now(), Instant.now().plus(Duration.ofDays(1)), none -> {});
            config.put(
                    "tls-chain-location",
                    Files.writeString(directory.resolve("chain.pem"), Pem.of(certificate.chain()))
                            .toString());
            config.put(
                    "tls-key-location",
                    Files.writeString(directory.resolve("key.pem"), Pem.of(certificate.key()))
                            .toString());
        }
        return load(config, Role.LOAD_BALANCER);
    }

    private Path configFile(Role role) {
        return directory.resolve(role + ".json");
    }

    private LoadedConfig load(ObjectNode config, Role role) throws IOException, ConfigException {
        Path file = Files.writeString(configFile(role), config.toString());
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }

    /** Returns a TLS context that trusts any certificate. It is only used to connect to the warm-up load balancer. */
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

    /**
     * Runs the dummy application that answers warm-up requests. Uses one thread per connection, so that probes and
     * requests can run concurrently.
     */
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
        StateDirectory.deleteTree(directory);
    }
}
