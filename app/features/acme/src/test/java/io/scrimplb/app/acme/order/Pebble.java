package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.certificates.Pem;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.testing.Prerequisite;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Runs Pebble, Let's Encrypt's authority for tests, from the Debian package. Pebble causes faults on purpose: it
 * refuses one nonce in twenty, waits before a validation, and reuses an earlier validation every other time.
 */
public final class Pebble implements AutoCloseable {

    /** A version with certificate profiles, which {@code .ci/install full} installs. */
    private static final Path RECENT = Path.of(
            System.getenv().getOrDefault("SCRIMP_TEST_TOOLS", System.getenv("HOME") + "/.cache/scrimp-test-tools"),
            "pebble-forky/usr/bin/pebble");

    private final List<Process> processes = new ArrayList<>();
    private final Path directory;
    private final String address;
    private final int port;
    private final int management;
    private final int dnsManagement;
    private final X509Certificate own;

    /**
     * The ports to which Pebble connects for validations.
     *
     * @param httpPort for HTTP-01
     * @param tlsPort for TLS-ALPN-01
     * @param dnsPort of the name server on loopback that it asks; 0 for one of its own
     */
    public record Validation(int httpPort, int tlsPort, int dnsPort) {
        public Validation(int httpPort, int tlsPort) {
            this(httpPort, tlsPort, 0);
        }
    }

    private Pebble(Path directory, String address, int port, int management, int dnsManagement, X509Certificate own) {
        this.directory = directory;
        this.address = address;
        this.port = port;
        this.management = management;
        this.dnsManagement = dnsManagement;
        this.own = own;
    }

    /**
     * Starts Pebble. If it is not installed, the test is skipped, or fails in CI.
     *
     * @param prefix command before the one to run, such as {@code ip netns exec}; may be empty
     * @param address to listen on
     * @param resolved address to which Pebble resolves every name
     */
    public static Pebble startOrSkip(
            Path directory,
            List<String> prefix,
            String address,
            Validation validation,
            Duration validity,
            String resolved)
            throws Exception {
        return startOrSkip(directory, prefix, address, validation, validity, resolved, "");
    }

    /** @param settings additional members of Pebble's JSON configuration, each followed by a comma */
    public static Pebble startOrSkip(
            Path directory,
            List<String> prefix,
            String address,
            Validation validation,
            Duration validity,
            String resolved,
            String settings)
            throws Exception {
        if (!Files.isExecutable(Path.of("/usr/bin/pebble"))) {
            String reason = "the authority for tests is not installed (Debian package pebble)";
            return Prerequisite.missing(reason);
        }
        Path program = settings.contains("\"profiles\"") ? RECENT : Path.of("/usr/bin/pebble");
        if (!Files.isExecutable(program)) {
            return Prerequisite.missing(program + " is not installed; run '.ci/install full'");
        }
        int port = RefusingAddress.portForLater();
        int management = RefusingAddress.portForLater();
        int dns = RefusingAddress.portForLater();
        int dnsManagement = RefusingAddress.portForLater();
        KeyPair pair = P256.generate();
        Instant now = Instant.now();
        X509Certificate own = new SampleAuthority()
                .selfSigned(
                        InetAddress.getByName(address).getAddress(),
                        pair,
                        now.minusSeconds(3_600),
                        now.plusSeconds(86_400));
        Files.writeString(directory.resolve("pebble-key.pem"), Pem.of(pair.getPrivate()));
        Files.writeString(directory.resolve("pebble-cert.pem"), Pem.of(List.of(own)));
        Files.writeString(directory.resolve("pebble.json"), """
                {"pebble": {%s "listenAddress": "%s:%d", "managementListenAddress": "%s:%d",
                  "certificate": "pebble-cert.pem", "privateKey": "pebble-key.pem",
                  "httpPort": %d, "tlsPort": %d, "certificateValidityPeriod": %d}}
                """.formatted(
                        settings,
                        address,
                        port,
                        address,
                        management,
                        validation.httpPort(),
                        validation.tlsPort(),
                        validity.toSeconds()));
        Pebble pebble = new Pebble(directory, address, port, management, dnsManagement, own);
        pebble.run(
                prefix,
                "/usr/bin/pebble-challtestsrv",
                "-dns01",
                "127.0.0.1:" + dns,
                "-management",
                "127.0.0.1:" + dnsManagement,
                "-http01",
                "",
                "-https01",
                "",
                "-tlsalpn01",
                "",
                "-defaultIPv4",
                resolved,
                "-defaultIPv6",
                "");
        pebble.run(
                prefix,
                program.toString(),
                "-config",
                "pebble.json",
                "-dnsserver",
                "127.0.0.1:" + (validation.dnsPort() == 0 ? dns : validation.dnsPort()));
        return pebble;
    }

    private void run(List<String> prefix, String... command) throws IOException {
        List<String> all = new ArrayList<>(prefix);
        all.addAll(List.of(command));
        ProcessBuilder builder =
                new ProcessBuilder(all).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.startsWith("PEBBLE_"));
        builder.redirectOutput(
                directory.resolve(Path.of(command[0]).getFileName() + ".log").toFile());
        processes.add(builder.start());
    }

    public URI directoryUrl() {
        return URI.create("https://" + address + ":" + port + "/dir");
    }

    /** File with the certificate of the HTTPS address. */
    public Path roots() {
        return directory.resolve("pebble-cert.pem");
    }

    /** URL of the root certificate for issued certificates, which is new at each start. */
    public URI rootUrl() {
        return URI.create("https://" + address + ":" + management + "/roots/0");
    }

    /** A DNS hook that changes the name server that Pebble uses. */
    public Path hook() throws IOException {
        Path hook = directory.resolve("hook");
        Files.writeString(hook, """
                #!/bin/sh
                case $1 in
                present) curl -sf -d "{\\"host\\":\\"$2.\\",\\"value\\":\\"$3\\"}" http://127.0.0.1:%1$d/set-txt ;;
                cleanup) curl -sf -d "{\\"host\\":\\"$2.\\"}" http://127.0.0.1:%1$d/clear-txt ;;
                esac
                """.formatted(dnsManagement));
        Files.setPosixFilePermissions(hook, PosixFilePermissions.fromString("rwx------"));
        return hook;
    }

    public String log() throws IOException {
        return Files.readString(directory.resolve("pebble.log"));
    }

    /** The root certificate for issued certificates, in PEM. Waits until Pebble answers. */
    public String root() throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(rootUrl()).timeout(PATIENCE).build();
        HttpClient client = HttpClient.newBuilder().sslContext(trust()).build();
        HttpResponse<String> response = await("pebble answers")
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> client.send(request, HttpResponse.BodyHandlers.ofString()), Objects::nonNull);
        assertThat(response.statusCode()).isEqualTo(200);
        return response.body();
    }

    private SSLContext trust() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry("pebble", own);
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, factory.getTrustManagers(), null);
        return context;
    }

    @Override
    public void close() {
        processes.forEach(process -> {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        });
    }
}
