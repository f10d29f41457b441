package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The plain jar on a machine with other users, restrictive mounts and private CAs. */
@Tag(Part.SCENARIOS)
class HostSystemIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int adminPort = Ports.listen();
    private final int port = Ports.listen();
    private final int tlsPort = Ports.listen();

    /** Prepares a load balancer that serves HTTPS with a certificate of a private CA. */
    private Rig.Launch balancer() throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.root("private");
        authority.issue("localhost").write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        Files.writeString(
                directory.resolve("bundle.pem"),
                "# Damaged\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n# Főtanúsítvány\n"
                        + TestCertificateAuthority.pem(authority.certificate()));
        int origin = rig.closing(TestEndpoint.named("blog")).port();
        Path file =
                Files.writeString(directory.resolve("lb.yaml"), """
                bind-address: 127.0.0.1
                port: 0
                admin-address: 127.0.0.1:%2$d
                load-balancer-config:
                  state-dir: %1$s/state
                  compress: true
                  https-redirect-port: "off"
                  tls-chain-location: %1$s/chain.pem
                  tls-key-location: %1$s/key.pem
                  static-backends:
                    - {name: blog, listen-port: %3$d, address: "127.0.0.1:%4$d"}
                """.formatted(directory, adminPort, tlsPort, origin));
        return rig.scrimp("lb", "-c", file.toString());
    }

    private Scrimp shell(String command) throws Exception {
        return rig.installed("sh", "dash", directory, Map.of(), "-c", command);
    }

    private boolean answers(int userId, String path, int status) throws Exception {
        String command = "setpriv --reuid=%d curl -qsi --noproxy '*' http://127.0.0.1:%d%s | grep -q '^HTTP/1.1 %d'";
        return shell(command.formatted(userId, adminPort, path, status)).awaitExit() == 0;
    }

    @Test
    void localUsersGetHealthButCannotReadMetricsOrTheApi() throws Exception {
        assumeTrue(shell("setpriv --reuid=4711 curl -V").awaitExit() == 0, "needs root, setpriv and curl");
        balancer().start();
        Waiting.until("it is ready", () -> answers(4711, "/readyz", 200));

        for (String path : List.of("/api/v1/status", "/api/v1/applications", "/metrics")) {
            assertThat(answers(4711, path, 401)).as(path).isTrue();
        }
        for (String path : List.of("/", "/healthz")) {
            assertThat(answers(4711, path, 200)).as(path).isTrue();
        }
        assertThat(answers(0, "/api/v1/status", 401)).isTrue();
    }

    @Test
    void anAddressListIsReadBelowDirectoriesThatCannotBeListed() throws Exception {
        String withoutPrivileges = "setpriv --inh-caps=-all --bounding-set=-all";
        assumeTrue(shell(withoutPrivileges + " true").awaitExit() == 0, "needs root and setpriv");
        Path lists = Files.createDirectories(directory.resolve("srv/lists"));
        Files.writeString(lists.resolve("office"), "127.0.0.1\n");
        for (Path hidden : List.of(lists, lists.getParent())) {
            Files.setPosixFilePermissions(hidden, PosixFilePermissions.fromString("--x--x--x"));
        }
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                bind-address: 127.0.0.1
                port: 0
                admin-address: 127.0.0.1:0
                backend-config: {allowed-dirs: [%1$s/srv]}
                load-balancer-config:
                  state-dir: %1$s/state
                  static-backends:
                    - name: blog
                      listen-port: %2$d
                      address: "127.0.0.1:%3$d"
                      filters: [{allow: ["file:%1$s/srv/lists/office"]}]
                """.formatted(
                        directory, port, rig.closing(TestEndpoint.named("blog")).port()));
        rig.scrimp("lb", "-c", file.toString())
                .under(List.of(withoutPrivileges.split(" ")))
                .start();

        String request = "curl -qsf --noproxy '*' http://127.0.0.1:" + port;
        Waiting.until("the list admits the client", () -> shell(request).awaitExit() == 0);
    }

    @Test
    void nativeLibrariesLoadAlthoughTheTemporaryDirectoryIsNoexec() throws Exception {
        Path temporary = Files.createDirectory(directory.resolve("tmp"));
        String mount = "mount -t tmpfs -o noexec none " + temporary;
        assumeTrue(shell("unshare --mount " + mount).awaitExit() == 0, "needs the permission to mount");

        Scrimp balancer = balancer()
                .property("java.io.tmpdir", temporary)
                .under(List.of("unshare", "--mount", "sh", "-c", mount + " && exec \"$@\"", "sh"))
                .start();

        Path maps = Path.of("/proc/" + balancer.pid() + "/maps");
        for (String library : List.of("native_epoll", "tcnative", "zstd-jni")) {
            Waiting.until(library + " is loaded", () -> Files.readString(maps).contains(library));
        }
    }

    @Test
    @JarOnly
    void theCertificateAuthoritiesOfTheSystemAreTrusted() throws Exception {
        balancer().start();
        new Site(rig, Files.createDirectory(directory.resolve("front")))
                .balancer(
                        config -> config.putObject("load-balancer-config")
                                .putArray("static-backends")
                                .addObject()
                                .put("name", "front")
                                .put("listen-port", port)
                                .put("address", "127.0.0.1:" + tlsPort)
                                .put("protocol", "https")
                                .putObject("backend-tls")
                                .put("server-name", "localhost"),
                        Rig.smallJvmWith("-Dscrimp.ca-bundle=" + directory.resolve("bundle.pem")));

        Waiting.routed(port, "localhost", "blog");
    }

    @Test
    void aBackendUsesItsStateDirectoryAndCommandsFindItThere() throws Exception {
        Path state = directory.resolve("own");
        Path file = Files.writeString(
                directory.resolve("backend.yaml"),
                "{bind-address: 127.0.0.1, port: 0, admin-address: '127.0.0.1:0', cluster-secret: q7Vd0mXk3LrT9wZb5NcY2hFs8JpA4uEg, state-dir: "
                        + state + "}");
        rig.scrimp("backend", "-c", file.toString(), "--join", "127.0.0.1:" + port, "--app", "blog=" + tlsPort)
                .start();

        Waiting.until("it has state", () -> Files.exists(state));
        Waiting.until(
                "it is found",
                () -> rig.scrimp("reload", "-c", file.toString()).start().awaitExit() == 0);
    }

    @Test
    void adviceFitsAContainerThatWasStartedWithoutCompose() throws Exception {
        Scrimp command = rig.scrimp("add", "blog=3000", "--admin-address", "127.0.0.1:" + adminPort)
                .property("scrimp.installation", "image")
                .under(List.of("env", "SCRIMPLB_CONTAINER=edge"))
                .start();

        assertThat(command.awaitExit()).isNotZero();
        assertThat(String.join(" ", command.stderr()))
                .contains("docker exec edge scrimp")
                .doesNotContain("compose");
    }

    @Test
    void aContainerSaysHowToApplyAFileOfTheHost() throws Exception {
        Scrimp command = rig.scrimp("config", "apply", "sites.yaml", "--admin-address", "127.0.0.1:" + adminPort)
                .property("scrimp.installation", "image")
                .start();

        assertThat(command.awaitExit()).isNotZero();
        assertThat(command.stderr()).anyMatch(line -> line.endsWith("scrimp config apply - <FILE"));
    }
}
