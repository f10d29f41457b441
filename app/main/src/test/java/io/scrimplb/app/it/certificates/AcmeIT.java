package io.scrimplb.app.it.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Automatic certificates with processes of their own, each load balancer on its own host, a network namespace, and an authority
 * with all its faults on: slow to look, one nonce in twenty refused. Its certificates live for a minute, so that a renewal is
 * due within the test.
 */
@Tag(Part.PROGRAMS)
class AcmeIT {
    private static final String HOST = "shop.test";
    private static final Duration VALIDITY = Duration.ofSeconds(50);
    /** No time to repeat a refused order, which waits for a minute. */
    private static final Duration FIRST_ORDER = Duration.ofSeconds(60);

    /** The same for an order that is due after some 35 seconds. */
    private static final Duration RENEWAL = Duration.ofSeconds(90);

    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private Pebble pebble;
    private final String secret = ClusterSecret.generate().reveal();

    @BeforeEach
    void lay() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb1", 1);
        fabric.host("lb2", 2);
        fabric.host("lb3", 3);
        fabric.host("host1", 11);
        fabric.host("authority", 9);
        rig.applications(fabric, "host1", "shop=8081");
        // Every name leads to the second one, which is not the one that orders.
        pebble = rig.closing(Pebble.startOrSkip(
                directory,
                fabric.on("authority"),
                fabric.address(9),
                new Pebble.Validation(80, 443),
                VALIDITY,
                fabric.address(2)));
    }

    @Test
    void loadBalancersOrderShareAndRenewCertificatesAndOneThatJoinsServesThemAtOnce() throws Exception {
        Scrimp first = balancer("lb1", 1);
        Scrimp second = balancer("lb2", 2);
        member("backend", "host1", 11, "--app", "shop=8081," + HOST).awaitLog("joined the cluster");

        long start = System.nanoTime();
        Waiting.until(
                "both serve one certificate",
                FIRST_ORDER,
                () -> trusted("lb1") && trusted("lb2") && serial("lb1").equals(serial("lb2")));
        assertThat(serial("lb1")).isNotEmpty();
        Figures.tell("from an announced domain to a trusted certificate on two load balancers", Figures.since(start));
        first.awaitLog("this load balancer orders certificates");
        String before = serial("lb2");

        first.kill();
        long killed = System.nanoTime();
        Waiting.until(
                "the other one renews",
                RENEWAL,
                () -> trusted("lb2") && !serial("lb2").equals(before));
        Figures.tell("from the death of the one that orders to a renewed certificate", Figures.since(killed));
        second.awaitLog("this load balancer orders certificates");

        Scrimp third = balancer("lb3", 3);
        Waiting.until(
                "the third is ready",
                () -> curl("lb3", "-o", "/dev/null", "-w", "%{http_code}", "http://127.0.0.1:9494/readyz")
                        .equals("200"));
        assertThat(trusted("lb3"))
                .as("the third serves at once\n%s", third.report())
                .isTrue();
        // Not the same look, since a renewal may come between the two.
        Waiting.until("all serve one certificate", () -> serial("lb3").equals(serial("lb2")) && trusted("lb3"));
        assertThat(status("lb3").path("certificates").findValuesAsText("name")).contains(HOST);
        for (String keptBy : List.of("lb2", "lb3")) {
            // The walk fails if a load balancer replaces one of its files meanwhile.
            Waiting.promptly(keptBy + " has the certificate on disk", () -> {
                try (var files = Files.walk(directory.resolve("state-" + keptBy))) {
                    return files.anyMatch(file -> file.endsWith(HOST + ".pem"));
                }
            });
        }
        for (Scrimp process : List.of(first, second, third)) {
            assertThat(process.report()).doesNotContain("PRIVATE KEY");
        }
    }

    @Test
    void aNameThatLeadsElsewhereGetsItsCertificateOnceAProxyThereForwardsToTheLoadBalancer() throws Exception {
        Path socat = Rig.find("socat", "socat");
        // With a public address of its own, it can tell that the name's address is not its own.
        fabric.output("lb1", "ip", "address", "add", "203.0.113.1/32", "dev", "lo");
        Scrimp balancer = member("lb", "lb1", 1, "--app", "shop=8081," + HOST);
        balancer.awaitLog("which is not one of the load balancers");
        assertThat(pebble.log()).doesNotContain("orders in the db");

        List<String> cdn = new ArrayList<>(fabric.on("lb2"));
        cdn.addAll(List.of(socat.toString(), "TCP-LISTEN:80,fork", "TCP:" + fabric.address(1) + ":80"));
        rig.program(Path.of("/usr/bin/env"), cdn.toArray(String[]::new));

        Waiting.until("the certificate", () -> pebble.log().contains("Issued certificate"));
    }

    @Test
    void aNameBehindAProxyThatRedirectsGetsItsCertificateAndAnotherOneIfTheFileIsLost() throws Exception {
        Path python = Rig.find("python3", "python3");
        fabric.output("lb1", "ip", "address", "add", "203.0.113.1/32", "dev", "lo");
        List<String> cdn = new ArrayList<>(fabric.on("lb2"));
        cdn.addAll(List.of(python.toString(), "-c", """
                import http.server
                class Redirect(http.server.BaseHTTPRequestHandler):
                    def do_GET(self):
                        self.send_response(301)
                        self.send_header("Location", "http://%s" + self.path)
                        self.end_headers()
                http.server.socketserver.TCPServer(("", 80), Redirect).serve_forever()
                """.formatted(fabric.address(1))));
        rig.program(Path.of("/usr/bin/env"), cdn.toArray(String[]::new));
        Waiting.until(
                "the proxy listens",
                () -> curl("lb2", "-w", "%{http_code}", "http://127.0.0.1/").equals("301"));

        Scrimp balancer = member("lb", "lb1", 1, "--app", "shop=8081," + HOST);
        balancer.awaitLog(HOST + " has a certificate");
        assertThat(balancer.report()).doesNotContain("cannot order");

        balancer.term();
        balancer.awaitExit();
        try (var authorities = Files.newDirectoryStream(directory.resolve("state-lb1/acme"))) {
            Files.delete(authorities.iterator().next().resolve("certificates/" + HOST + ".pem"));
        }
        member("lb", "lb1", 1, "--app", "shop=8081," + HOST).awaitLog(HOST + " has a certificate");
    }

    @Test
    void anAutomaticCertificateTakesOverOnlyWhenAnUploadedOneIsAboutToExpire() throws Exception {
        TestCertificateAuthority authority = TestCertificateAuthority.root("Own CA");
        balancer("lb2", 2);
        upload(authority.issueFor(Duration.ofDays(40), HOST, "unused.example.com"));
        member("backend", "host1", 11, "--app", "shop=8081,other.test," + HOST);
        Waiting.until("ACME has seen the hosts", () -> certificates().contains("acme other.test"));
        assertThat(certificates()).contains("uploaded " + HOST).doesNotContain("acme " + HOST);

        upload(authority.issueFor(Duration.ofDays(10), HOST, "unused.example.com"));

        Waiting.until("the automatic certificate is served", () -> trusted("lb2"));
        Waiting.until("the upload is out of use", () -> !certificates().contains("uploaded " + HOST));
        assertThat(fabric.api("lb2", "/api/v1/uploaded-certificates")).contains("\"superseded\":true");
    }

    private void upload(TestCertificateAuthority.Issued issued) throws Exception {
        ObjectNode body = Site.object().put("certificate", issued.chainPem()).put("key", issued.keyPem());
        String socket = fabric.adminSocket("lb2", 9494);
        assertThat(curl(
                        "lb2",
                        "--unix-socket",
                        socket,
                        "-d",
                        body.toString(),
                        "localhost/api/v1/uploaded-certificates"))
                .contains("saved");
    }

    private List<String> certificates() throws Exception {
        return status("lb2")
                .path("certificates")
                .valueStream()
                .map(entry ->
                        entry.path("source").asText() + " " + entry.path("name").asText())
                .toList();
    }

    private Scrimp balancer(String host, int number) throws IOException {
        Scrimp process = member("lb", host, number);
        process.awaitLog("load balancer ready");
        return process;
    }

    private Scrimp member(String role, String host, int number, String... flags) throws IOException {
        ObjectNode config = Site.object();
        config.put("bind-address", fabric.address(number));
        config.put("cluster-secret", secret);
        config.put("provider", "file");
        config.putObject("provider-config")
                .put("path", directory.resolve("seeds.json").toString());
        if (role.equals("backend")) {
            config.put("admin-address", "off");
        } else {
            ObjectNode balancer = config.putObject("load-balancer-config");
            balancer.put("state-dir", directory.resolve("state-" + host).toString());
            balancer.putObject("acme")
                    .put("email", "me@example.com")
                    .put("agree-to-terms", true)
                    .put("directory", pebble.directoryUrl().toString())
                    .put("ca", pebble.roots().toString());
        }
        Path file = directory.resolve(host + ".json");
        JSON.writeValue(file.toFile(), config);
        // For the look at where the name leads, which asks this machine's names rather than the authority's.
        Path hosts = Files.writeString(directory.resolve("hosts"), fabric.address(2) + " " + HOST + "\n");
        List<String> arguments = new ArrayList<>(List.of(role, "-c", file.toString()));
        arguments.addAll(List.of(flags));
        return rig.scrimp(arguments.toArray(String[]::new))
                .jvm(Rig.smallJvmWith("-Djdk.net.hosts.file=" + hosts))
                .under(fabric.on(host))
                .start();
    }

    /** Whether a client that trusts only the authority's root gets the application's answer from a load balancer. */
    private boolean trusted(String host) throws Exception {
        Path root = directory.resolve("root.pem");
        if (!Files.exists(root)) {
            Path fetched = directory.resolve("root.fetched");
            fabric.output(
                    "authority",
                    "curl",
                    "-s",
                    "-m",
                    "5",
                    "--cacert",
                    pebble.roots().toString(),
                    "-o",
                    fetched.toString(),
                    pebble.rootUrl().toString());
            Files.move(fetched, root);
        }
        return curl(
                        host,
                        "--cacert",
                        root.toString(),
                        "--connect-to",
                        HOST + ":443:127.0.0.1:443",
                        "https://" + HOST + "/")
                .equals("shop");
    }

    /** Empty when it fails. */
    private String curl(String host, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(fabric.on(host));
        command.addAll(List.of("curl", "-s", "-m", "10"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).start();
        process.getOutputStream().close();
        String said = new String(process.getInputStream().readAllBytes());
        assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
        return process.exitValue() == 0 ? said : "";
    }

    /** The serial number of the certificate that clients get from a load balancer; empty when they trust it not. */
    private String serial(String host) throws Exception {
        String shown = curl(
                host,
                "--cacert",
                directory.resolve("root.pem").toString(),
                "--connect-to",
                HOST + ":443:127.0.0.1:443",
                "-o",
                "/dev/null",
                "-w",
                "%{certs}",
                "https://" + HOST + "/");
        return shown.lines()
                .filter(line -> line.startsWith("Serial Number:"))
                .findFirst()
                .orElse("");
    }

    private JsonNode status(String host) throws Exception {
        return JSON.readTree(fabric.api(host, "/api/v1/status"));
    }
}
