package io.scrimplb.app.it.certificates;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Knot;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.main.balancer.LoadBalancer;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority.Issued;
import io.scrimplb.app.platform.process.program.Program;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A Cloudflare origin certificate beside automatic certificates from Pebble, as OpenSSL sees them. */
@Tag(Part.PROGRAMS)
class OriginCertificateIT {
    /** Has an automatic certificate of its own, and is under a wildcard of the origin certificate. */
    private static final String SHOP = "shop.example.com";
    /** Is under an automatic wildcard, and is named in the origin certificate. */
    private static final String WIKI = "wiki.lab.example.com";
    /** Its order fails, because Knot does not have its zone. */
    private static final String PROXIED = "blog.example.org";

    private static final String ADMIN_TOKEN = "correct-horse-battery-staple";
    private static final String LABEL = "Only behind Cloudflare";

    private record Running(LoadBalancer balancer, Admin admin, int httpsPort) {}

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Issued origin =
            TestCertificateAuthority.cloudflareOrigin().issue("*.example.com", WIKI, "*.example.org");
    private final int firstPort = Ports.any();
    private Knot knot;
    private Pebble pebble;

    @BeforeEach
    void startAuthority() throws Exception {
        Rig.find("openssl", "openssl");
        knot = new Knot("127.0.0.1", Ports.any());
        knot.start(rig, List.of(), directory);
        var validation = new Pebble.Validation(Ports.any(), Ports.any(), knot.port());
        pebble = rig.closing(
                Pebble.startOrSkip(directory, List.of(), "127.0.0.1", validation, Duration.ofDays(90), "127.0.0.1"));
        pebble.root();
    }

    @Test
    void anUploadServesOnlyTheDomainWithoutAnAutomaticCertificateUntilItIsRemoved() throws Exception {
        Running first = start(firstPort, "");
        awaitAutomatic(first);
        Waiting.until("the failed order is a problem", () -> problems(first).contains(PROXIED));

        var upload = Site.object().put("certificate", origin.chainPem()).put("key", origin.keyPem());
        String warnings = send(first, "POST", "uploaded-certificates", upload.toString());
        assertThat(List.of(issuer(first, SHOP), issuer(first, WIKI))).allMatch(issuer -> issuer.contains("Pebble"));
        awaitOrigin(first);
        assertThat(warnings).contains("no other valid certificate").doesNotContain("instead of", "intermediate");

        Running second = start(Ports.any(), "");
        awaitOrigin(second);
        second.balancer().close();
        first.balancer().close();
        Running restarted = start(firstPort, "");
        awaitOrigin(restarted);

        assertThat(send(restarted, "DELETE", "uploaded-certificates/*.example.com", ""))
                .doesNotContain(SHOP);
        Waiting.until("it is a problem again", () -> problems(restarted).contains(PROXIED));
        assertThat(send(restarted, "GET", "status", "")).doesNotContain(LABEL);
        awaitAutomatic(restarted);
    }

    @Test
    void aConfiguredFileKeepsNoDomainFromItsAutomaticCertificateAndTheRowsSayWhatIsLeft() throws Exception {
        origin.write(directory.resolve("origin.pem"), directory.resolve("origin.key"));
        Running running =
                start(firstPort, "certificates: [{chain: %1$s/origin.pem, key: %1$s/origin.key}]".formatted(directory));

        awaitOrigin(running);

        Waiting.until("the rows", () -> state(running, "shop").equals("valid"));
        Waiting.until("the rows", () -> state(running, "wiki").equals("valid"));
        assertThat(state(running, "blog")).isEqualTo("only-behind-cloudflare");
        Waiting.until("the reason", () -> command(running, "certs").contains("could not be ordered"));
        assertThat(command(running, "certs").lines().filter(line -> line.contains(LABEL)))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).startsWith("*.example.com"),
                        line -> assertThat(line).startsWith(PROXIED));
        assertThat(command(running, "doctor")).contains(LABEL + ": " + PROXIED + ".");
        assertThat(problems(running)).doesNotContain(PROXIED);
    }

    private void awaitAutomatic(Running running) {
        for (String host : List.of(SHOP, WIKI)) {
            Waiting.until(
                    host + " has an automatic certificate",
                    () -> issuer(running, host).contains("Pebble"));
        }
    }

    private void awaitOrigin(Running running) {
        Waiting.until("the origin certificate", () -> issuer(running, PROXIED).contains("CloudFlare"));
        Waiting.until("no problem", () -> !problems(running).contains(PROXIED));
        awaitAutomatic(running);
    }

    /** Returns nothing for a host that has no certificate yet, and therefore gets that of another host. */
    private static String issuer(Running running, String host) throws IOException {
        String script = "openssl s_client -connect 127.0.0.1:$0 -servername $1 </dev/null 2>/dev/null"
                + " | openssl x509 -noout -issuer -checkhost $1 2>&1 | grep -z 'does match' | grep -a ^issuer; true";
        return Program.outputOf(List.of("sh", "-c", script, "" + running.httpsPort(), host), PATIENCE);
    }

    private static String problems(Running running) throws Exception {
        return Json.parse(send(running, "GET", "status", "")).path("problems").toString();
    }

    private static String state(Running running, String application) throws Exception {
        JsonNode rows = Json.parse(send(running, "GET", "overview?filter=" + application, ""));
        return rows.at("/applications/0/certificate/state").asText();
    }

    private String command(Running running, String name) throws Exception {
        Rig.Launch launch = rig.scrimp(
                name, "--admin-address", "127.0.0.1:" + running.admin().port());
        return String.join(
                "\n",
                launch.environment("SCRIMP_ADMIN_TOKEN", ADMIN_TOKEN).run().stdout());
    }

    private static String send(Running running, String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + running.admin().port() + "/api/v1/" + path))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + ADMIN_TOKEN)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 202);
        return response.body();
    }

    private Running start(int port, String key) throws Exception {
        Path file = Files.writeString(directory.resolve(port + ".yaml"), """
                bind-address: 127.0.0.1
                port: %d
                provider: manual
                provider-config: {addresses: ["127.0.0.1:%d"]}
                cluster-secret: %s
                admin-address: 127.0.0.1:0
                admin-token: %s
                load-balancer-config:
                  state-dir: %s
                  https-redirect-port: "off"
                  %s
                  acme:
                    email: me@example.com
                    agree-to-terms: true
                    directory: %s
                    ca: %s
                    challenge: dns-01
                    wildcards: ["*.lab.example.com"]
                    dns: {%s, resolvers: "127.0.0.1:%d"}
                  static-backends:
                    - {name: shop, domains: %s, filters: [{respond: {status: 200}}]}
                    - {name: wiki, domains: %s, filters: [{respond: {status: 200}}]}
                    - {name: blog, domains: %s, filters: [{respond: {status: 200}}]}
                """.formatted(
                        port,
                        firstPort,
                        Site.SECRET,
                        ADMIN_TOKEN,
                        directory.resolve("state" + port),
                        key,
                        pebble.directoryUrl(),
                        pebble.roots(),
                        knot.provider(),
                        knot.port(),
                        SHOP,
                        WIKI,
                        PROXIED));
        int httpsPort = Ports.listen();
        LoadBalancer balancer = rig.closing(LoadBalancer.start(
                Site.load(file, Role.LOAD_BALANCER),
                new ListenDefaults(InetAddress.getLoopbackAddress(), httpsPort, httpsPort)));
        return new Running(
                balancer, new Admin(balancer.adminAddress().orElseThrow().getPort()), httpsPort);
    }
}
