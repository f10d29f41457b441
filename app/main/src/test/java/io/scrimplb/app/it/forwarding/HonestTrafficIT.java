package io.scrimplb.app.it.forwarding;

import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends ordinary traffic that defences tend to harm through the jar, with the defaults for {@code 192m}, and through
 * Caddy. Each visitor has a host of its own behind a line of 20 Mbit/s. {@code honest-traffic.mjs} plays the visitors and
 * the application. {@code -Dscrimp.test.rows=REGEX} selects rows by their titles.
 */
@Tag(Part.BROWSERS)
class HonestTrafficIT {
    private enum Proxy {
        SCRIMP(8080, 8443),
        CADDY(9080, 9443);

        final int httpPort;
        final int httpsPort;

        Proxy(int httpPort, int httpsPort) {
            this.httpPort = httpPort;
            this.httpsPort = httpsPort;
        }
    }

    /** @param visit the name of the visit in the script */
    private record Row(String title, String visit, String site, List<Proxy> proxies) {
        Row(String title, String visit, String site) {
            this(title, visit, site, List.of(Proxy.values()));
        }
    }

    /**
     * The rows of each inner list run at the same time. Some leave out Caddy 2.6, which has no tunnels, lets a script wait
     * for its client, and answers Chromium's small requests only after the pictures. Only nginx corrects a redirect.
     */
    private static final List<List<Row>> TABLE = List.of(
            List.of(
                    new Row("a URL within a path, beside a path rule", "path", "rules.test"),
                    new Row("the port behind a trusted proxy", "port", "app.test"),
                    new Row("an application at localhost that listens on ::1", "request", "six.test"),
                    new Row("a session ID after the only route's path", "session", "shop.test"),
                    new Row("a device with only ECDHE-RSA-AES128-SHA", "request", "device.test"),
                    new Row(
                            "a redirect to the application's own address",
                            "redirect",
                            "app.test",
                            List.of(Proxy.SCRIMP)),
                    new Row("an IPv6 client behind a trusted proxy", "ipv6", "app.test"),
                    new Row("an upload to a server that never sends 100 Continue", "expectation", "app.test"),
                    new Row("Chromium's WebSocket to a device that minds capitals", "webSocket", "app.test"),
                    new Row("a user in 201 groups, with forward auth", "groups", "login.test")),
            List.of(
                    new Row("no body, and an empty DATA frame", "emptyData", "app.test"),
                    new Row("no body, and an empty DATA frame, with forward auth", "emptyData", "login.test"),
                    new Row("no body, and an empty DATA frame, to HTTP/2", "emptyData", "h2c.test"),
                    new Row(
                            "no body, and an empty DATA frame, to PHP",
                            "emptyDataToPhp",
                            "php.test",
                            List.of(Proxy.SCRIMP)),
                    new Row("an empty POST whose end has arrived", "emptyPost", "app.test", List.of(Proxy.SCRIMP)),
                    new Row("a GET with a body of unknown length", "getWithBody", "app.test"),
                    new Row("streams that wait for the server to speak first", "openStreams", "h2c.test"),
                    new Row("two lines of each forwarding header", "twoLines", "app.test")),
            List.of(
                    new Row("an application with an Ed25519 key", "request", "ed25519.test"),
                    new Row("an application with a P-521 key", "request", "p521.test"),
                    new Row(
                            "the reason for refusing a client's key",
                            "clientKeys",
                            "staff.test",
                            List.of(Proxy.SCRIMP))),
            List.of(
                    new Row("small requests after 100 pictures", "gallery", "app.test"),
                    new Row("the gallery in Chromium", "chromium", "app.test", List.of(Proxy.SCRIMP)),
                    new Row("30 pictures and an outage of 8 s", "outage", "app.test"),
                    new Row("30 listeners and their neighbour", "listeners", "app.test"),
                    new Row("a pause of 100 s beside long polls", "pause", "video.test"),
                    new Row("an answer that begins after 90 s", "lateAnswer", "app.test")),
            List.of(
                    new Row("the gallery over HTTP/3", "chromiumHttp3", "app.test", List.of(Proxy.SCRIMP)),
                    new Row("the gallery through a tunnel", "gallery", "tunnel.test", List.of(Proxy.SCRIMP))),
            List.of(new Row("five slow downloads from a PHP pool of five", "php", "php.test", List.of(Proxy.SCRIMP))),
            List.of(new Row(
                    "five downloads from PHP that exceed the disk",
                    "phpBeyondDisk",
                    "php.test",
                    List.of(Proxy.SCRIMP))),
            List.of(new Row("ten times as much from PHP", "phpFarBeyondDisk", "php.test", List.of(Proxy.SCRIMP))),
            List.of(new Row("scrolling that cancels 17 requests in 100 ms", "scroll", "app.test")),
            List.of(new Row("scrolling that cancels 120 requests in 100 ms", "fling", "app.test")),
            List.of(new Row("100 requests of 0.6 s", "burst", "app.test")));

    private static final String SCRIMP = """
            bind-address: 127.0.0.1
            load-balancer-config:
              tls-chain-location: chain.pem
              tls-key-location: key.pem
              plain-ports: [8080]
              https-redirect-port: "off"
              http3: true
              access-log: {format: "off"}
              trusted-proxies: [198.51.100.128/25]
              logins: [{name: sso, url: "http://127.0.0.1:3000/auth", domains: [login.test]}]
              static-backends:
                - {name: app, domains: app.test, listen-port: 8080, address: ["127.0.0.1:3000"]}
                - {name: secure, domains: app.test, listen-port: 8443, address: ["127.0.0.1:3000"]}
                - {name: video, domains: video.test, listen-port: 8080, address: ["127.0.0.1:3001"]}
                - {name: six, domains: six.test, listen-port: 8080, address: ["localhost:3006"]}
                - {name: shop, domains: shop.test, paths: /shop, listen-port: 8080, address: ["127.0.0.1:3000"]}
                - name: device
                  domains: device.test
                  listen-port: 8080
                  address: ["127.0.0.1:3443"]
                  protocol: https
                  backend-tls: {insecure: true}
                - name: ed25519
                  domains: ed25519.test
                  listen-port: 8080
                  address: ["127.0.0.1:3444"]
                  protocol: https
                  backend-tls: {insecure: true}
                  health: {path: /echo}
                - name: p521
                  domains: p521.test
                  listen-port: 8080
                  address: ["127.0.0.1:3445"]
                  protocol: https
                  backend-tls: {insecure: true}
                - name: staff
                  domains: staff.test
                  listen-port: 8443
                  address: ["127.0.0.1:3000"]
                  filters: [{auth: {client-ca: staff.pem}}]
                - {name: h2c, domains: h2c.test, listen-port: 8443, address: ["127.0.0.1:3002"], protocol: h2c}
                - {name: secure-php, domains: php.test, listen-port: 8443, files: {dir: "%1$s", php: "%2$s"}}
                - name: login
                  domains: login.test
                  listen-port: 8443
                  address: ["127.0.0.1:3000"]
                  filters: [{auth: {login: sso}}]
                - {name: php, domains: php.test, listen-port: 8080, files: {dir: "%1$s", php: "%2$s"}}
                - {name: neighbour, domains: neighbour.test, listen-port: 8080, files: {dir: "%1$s", php: "%2$s"}}
                - name: rules
                  domains: rules.test
                  listen-port: 8080
                  address: ["127.0.0.1:3000"]
                  filters: [{when: {paths: [/admin]}, respond: 403}]
            """;

    private static final String CADDYFILE = """
            {
                admin off
                auto_https off
            }
            http://app.test:9080 {
                reverse_proxy 127.0.0.1:3000 {
                    trusted_proxies 198.51.100.128/25
                }
            }
            https://app.test:9443 {
                tls chain.pem key.pem
                reverse_proxy 127.0.0.1:3000
            }
            http://video.test:9080 {
                reverse_proxy 127.0.0.1:3001
            }
            http://six.test:9080 {
                reverse_proxy localhost:3006
            }
            https://login.test:9443 {
                tls chain.pem key.pem
                forward_auth 127.0.0.1:3000 {
                    uri /auth
                    copy_headers Remote-Groups
                }
                reverse_proxy 127.0.0.1:3000
            }
            http://shop.test:9080 {
                reverse_proxy /shop* 127.0.0.1:3000
            }
            http://device.test:9080 {
                reverse_proxy https://127.0.0.1:3443 {
                    transport http {
                        tls_insecure_skip_verify
                    }
                }
            }
            http://ed25519.test:9080 {
                reverse_proxy https://127.0.0.1:3444 {
                    transport http {
                        tls_insecure_skip_verify
                    }
                }
            }
            http://p521.test:9080 {
                reverse_proxy https://127.0.0.1:3445 {
                    transport http {
                        tls_insecure_skip_verify
                    }
                }
            }
            https://h2c.test:9443 {
                tls chain.pem key.pem
                reverse_proxy h2c://127.0.0.1:3002
            }
            http://rules.test:9080 {
                respond /admin* 403
                reverse_proxy 127.0.0.1:3000
            }
            """;

    /** Gives a proxy both addresses of localhost and a disk of 5 GB. Each command on a host has its own mounts. */
    private static final String MOUNTS =
            "mount --bind hosts /etc/hosts && mount -t tmpfs -o size=5g disk disk && exec \"$@\"";

    private static final String SCRIPT = Path.of("main/src/test/resources/honest-traffic.mjs")
            .toAbsolutePath()
            .toString();
    private static final Duration LONGEST_VISIT = Duration.ofMinutes(3);
    private static final int FIRST_TRUSTED_HOST = 128;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private String keyHash;
    private int hosts = 1;

    @Test
    void nothingIsDelayedAlteredOrRefused() throws Exception {
        assumeModules("files");
        List.of("caddy", "chromium", "node", "openssl").forEach(Prerequisite::program);
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        startServer();

        List<Executable> outcomes = new ArrayList<>();
        for (List<Row> together : TABLE) {
            Map<String, Scrimp> visitors = new LinkedHashMap<>();
            for (Row row : together) {
                for (Proxy proxy : row.proxies()) {
                    if (row.title().matches(System.getProperty("scrimp.test.rows", ".*"))) {
                        visitors.put(proxy + ": " + row.title(), visit(row, proxy));
                    }
                }
            }
            for (var visitor : visitors.entrySet()) {
                Scrimp process = visitor.getValue();
                int exit = process.awaitExit(LONGEST_VISIT);
                Figures.tell(
                        visitor.getKey(), (exit == 0 ? "passed " : "FAILED ") + String.join(", ", process.stdout()));
                outcomes.add(() -> assertThat(exit)
                        .as("%s%n%s", visitor.getKey(), process.report())
                        .isZero());
            }
        }
        assertAll(outcomes);
    }

    private Scrimp visit(Row row, Proxy proxy) throws Exception {
        String host = "visitor" + ++hosts;
        fabric.server(
                host, hosts + (List.of("port", "ipv6", "twoLines").contains(row.visit()) ? FIRST_TRUSTED_HOST : 0));
        fabric.limitDownloads(host, "20mbit");
        return run(
                fabric.on(host),
                "node",
                SCRIPT,
                row.visit(),
                fabric.address(1),
                "" + proxy.httpPort,
                "" + proxy.httpsPort,
                row.site());
    }

    private Scrimp run(List<String> prefix, String... command) throws IOException {
        Map<String, String> environment = Map.of("HOME", directory.toString(), "KEY_HASH", keyHash);
        return rig.installed(
                "env",
                "coreutils",
                directory,
                environment,
                Stream.concat(prefix.stream(), Stream.of(command)).toArray(String[]::new));
    }

    private void startServer() throws Exception {
        writeFiles();
        fabric.server("server", 1);
        List<String> server = new ArrayList<>(fabric.on("server"));
        server.addAll(List.of("sh", "-c", MOUNTS, "sh"));
        String secret = ClusterSecret.generate().reveal();

        run(server, "node", SCRIPT, "application").awaitStdout("listening"::equals, "that it listens");
        run(server, "caddy", "run").awaitLog("serving initial configuration");
        rig.scrimp("lb", "-c", "lb.yaml")
                .under(server)
                .in(directory)
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .environment("STATE_DIRECTORY", directory.resolve("disk/state").toString())
                .jvm(Rig.operatorsJvm(MemoryPlan.of(Role.LOAD_BALANCER, OptionalLong.of(192L << 20), 0)
                        .withHttp3()))
                .start()
                .awaitLog("event loops");
        rig.scrimp("backend", "--join", "127.0.0.1:9999", "--tunnel=on", "--app", "tunnel=3000,tunnel.test@8443")
                .under(server)
                .in(directory)
                .environment("SCRIMP_CLUSTER_SECRET", secret)
                .jvm(Rig.operatorsJvm(Role.BACKEND, OptionalLong.empty()))
                .start();
        String probe = "curl -sfk --noproxy * --resolve tunnel.test:8443:127.0.0.1 https://tunnel.test:8443/echo";
        Waiting.until(
                "the tunnel is open",
                () -> fabric.output("server", probe.split(" ")).contains("arrived"));
    }

    private void writeFiles() throws Exception {
        Path chain = directory.resolve("chain.pem");
        TestCertificateAuthority.root("visitors")
                .issue("app.test", "login.test", "tunnel.test", "staff.test", "h2c.test", "php.test")
                .write(chain, directory.resolve("key.pem"));
        try (InputStream pem = Files.newInputStream(chain)) {
            byte[] key = CertificateFactory.getInstance("X.509")
                    .generateCertificate(pem)
                    .getPublicKey()
                    .getEncoded();
            keyHash = Base64.getEncoder()
                    .encodeToString(MessageDigest.getInstance("SHA-256").digest(key));
        }
        Path www = Files.createDirectory(directory.resolve("www"));
        Files.writeString(www.resolve("small.php"), "<?php echo 'small';");
        Files.writeString(www.resolve("length.php"), "<?php echo json_encode($_SERVER['CONTENT_LENGTH'] ?? '');");
        Files.writeString(www.resolve("large.php"), """
                <?php header('Content-Type: video/mp4');
                for ($i = 0; $i < $_GET['mb']; $i++) {
                    touch(__DIR__ . '/progress');
                    echo str_repeat('x', 1000000);
                }""");
        Files.createDirectory(directory.resolve("disk"));
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n::1 localhost\n");
        Files.writeString(directory.resolve("lb.yaml"), SCRIMP.formatted(www, PhpFpm.start(rig, directory)));
        Files.writeString(directory.resolve("Caddyfile"), CADDYFILE);
    }
}
