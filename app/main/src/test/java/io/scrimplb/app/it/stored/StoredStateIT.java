package io.scrimplb.app.it.stored;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.testing.Part;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens the state directories and backups of every format version. The processes believe that the sample was recorded
 * a few minutes ago, so its tokens, certificates and history never expire. Their files are not changed: the ports of
 * this test are given in variables and flags.
 */
@Tag(Part.SLOW)
@JarOnly
@ParameterizedClass(name = "{0}")
@MethodSource("samples")
class StoredStateIT {
    /** The name by which the recorded processes knew their working directory, and which their state contains. */
    private static final String HOME = "/proc/self/cwd";

    private static final Duration DOWNTIME = Duration.ofMinutes(5);

    @RegisterExtension
    final Rig rig = new Rig();

    @Parameter
    Sample sample;

    @TempDir
    Path directory;

    private final long startNanos = System.nanoTime();
    private final int clusterPort = Ports.any();

    static List<Sample> samples() throws IOException {
        return Sample.all("state");
    }

    @Test
    void theStateDirectoriesOpenWhole() throws Exception {
        sample.copy("lb1", directory);
        sample.copy("web1", directory);

        assertNothingIsLost();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theBackupsAreRestoredWholeOnNewDisks() throws Exception {
        for (String machine : List.of("lb1", "web1")) {
            // What remains is in no backup, such as the directories of the applications.
            sample.copy(machine, directory);
            for (String saved : List.of("state", "scrimp.json", "tls")) {
                Path path = directory.resolve(machine).resolve(saved);
                if (Files.exists(path)) {
                    StateDirectory.deleteTree(path);
                }
            }
            succeed(on(
                    machine,
                    "restore",
                    sample.directory().resolve(machine + ".zip").toString()));
        }

        assertNothingIsLost();
    }

    private void assertNothingIsLost() throws Exception {
        // The port for HTTPS is part of the state. With an address for each process id, two builds do not compete for
        // it.
        long pid = ProcessHandle.current().pid();
        var client = new BalancerClient(
                "127.%d.%d.%d".formatted(1 + (pid >> 16), (pid >> 8) & 255, pid & 255),
                Ports.listen(),
                sample.facts().required("https-port").asInt(),
                Ports.any(),
                sample.text("/tokens/admin"));
        var authority = new RecordedAuthority(rig, directory.resolve("lb1"));
        Scrimp balancer = authority
                .intercept(configured("lb1", "lb"))
                .environment("SCRIMP_PORT", "" + clusterPort)
                .environment("SCRIMP_ADMIN_ADDRESS", "127.0.0.1:" + client.adminPort())
                .environment("SCRIMP_LISTEN_ADDRESS", client.address())
                .environment("SCRIMP_HTTPS_REDIRECT_PORT", "" + client.httpPort())
                .start();
        new Admin(client.adminPort()).awaitStarted(balancer);

        // These checks come first, because they need the sample as it was recorded.
        sample.awaitAnswers(client);
        assertHistoryHasTheRequests(client);
        sample.awaitVisits(client);
        assertCertificatesAreServed(client);
        Scrimp backend = rejoin("web1");
        Waiting.until("web1 is served", () -> isServed(client, "web1.example.com", "this is web1"));
        sample.awaitNoNewProblem(client);
        assertThat(succeed(configured("lb1", "status"))).contains("blog", "web1");
        for (Scrimp process : List.of(balancer, backend)) {
            assertThat(process.stderr()).noneMatch(line -> line.matches("(?i).*(damaged|ignoring|cannot be read).*"));
        }
        assertThat(authority.signedHeaders())
                .as("requests for new certificates")
                .isEmpty();

        assertAcmeAccountIsUsed(client, authority);
        assertTokensHaveTheirRoles(client);
        assertRevokedMachineStaysOut(client);
        assertInvitationAdmitsAMachine(client);
        assertOperatorCanGoOn(client);
    }

    private void assertHistoryHasTheRequests(BalancerClient client) throws IOException {
        for (String span : List.of("24h", "30d")) {
            JsonNode series = client.get("history?application=counted&span=" + span);
            assertThat(series.required("requests")
                            .valueStream()
                            .mapToLong(JsonNode::asLong)
                            .sum())
                    .as("requests in %s", span)
                    .isEqualTo(sample.facts().required("counted-requests").asLong());
        }
    }

    private void assertCertificatesAreServed(BalancerClient client) throws Exception {
        for (Map.Entry<String, JsonNode> host :
                sample.facts().required("certificates").properties()) {
            assertThat(client.certificate(host.getKey()).getEncoded())
                    .as("the certificate of %s", host.getKey())
                    .isEqualTo(Base64.getDecoder().decode(host.getValue().asText()));
        }
        // Clients trust the root of the local CA, whose other certificates may be issued again at any time.
        var root = CertificateFactory.getInstance("X.509")
                .generateCertificate(
                        new ByteArrayInputStream(sample.text("/local-root").getBytes(UTF_8)));
        client.certificate("nas.lan").verify(root.getPublicKey());
    }

    private static void assertAcmeAccountIsUsed(BalancerClient client, RecordedAuthority authority) throws IOException {
        client.call("POST", "local-applications", """
                {"application": "new=new.example.com", "settings": {"redirect": "https://example.com"}}""");

        JsonNode first = await("a request to the CA")
                .until(authority::signedHeaders, headers -> !headers.isEmpty())
                .get(0);
        assertThat(first.path("url").asText()).endsWith("/new-order");
        assertThat(first.path("kid").asText()).as("the account").contains("/my-account/");
    }

    private void assertTokensHaveTheirRoles(BalancerClient client) throws IOException {
        Map<String, Integer> statusOfChange = Map.of("operator", 200, "viewer", 403, "session", 403, "revoked", 401);
        for (Map.Entry<String, Integer> expected : statusOfChange.entrySet()) {
            String token = sample.text("/tokens/" + expected.getKey());
            assertThat(client.callWith(token, "PATCH", "config/applications/notice", "{\"max-in-flight\": 400}")
                            .status())
                    .as("a change with the token '%s'", expected.getKey())
                    .isEqualTo(expected.getValue());
        }
    }

    private void assertRevokedMachineStaysOut(BalancerClient client) throws Exception {
        sample.copy("revoked", directory);
        try (Scrimp revoked = rejoin("revoked")) {
            revoked.awaitLog("was revoked");
            assertThat(client.visit("revoked.example.com").status()).isNotEqualTo(200);
        }
    }

    private void assertInvitationAdmitsAMachine(BalancerClient client) throws IOException {
        Files.createDirectory(directory.resolve("web2"));
        on("web2", "backend", "--join", sample.text("/invitation"), "--join", "127.0.0.1:" + clusterPort)
                .environment("SCRIMP_PORT", "0")
                .environment("SCRIMP_BIND_ADDRESS", "127.0.0.1")
                .environment("SCRIMP_ADMIN_ADDRESS", "off")
                .start();

        Waiting.until(
                "web2 has joined",
                () -> client.get("machines")
                        .required("machines")
                        .valueStream()
                        .anyMatch(machine -> machine.path("name").asText().equals("web2") && machine.has("member")));
    }

    /** Finishes what the recording has begun. */
    private void assertOperatorCanGoOn(BalancerClient client) throws IOException {
        client.call("POST", "deploys/shop/roll-back", "");
        client.call("POST", "reopenings", "{\"route\": \"blog.example.com\"}");
        Waiting.until(
                "the reopened route reaches the site at /",
                () -> client.visit(false, "/admin/", Map.of("Host", "blog.example.com"))
                                .status()
                        == 404);

        // Only the file that has set a protection can remove it, so the guard must still know that file.
        client.call("POST", "local-applications", "{\"application\": \"wiki\", \"settings\": {\"password\": null}}");
        Waiting.until("the wiki is public", () -> isServed(client, "wiki.example.com", "this is wiki"));
    }

    private static boolean isServed(BalancerClient client, String host, String body) throws Exception {
        return client.visit(host).body().strip().equals(body);
    }

    private Scrimp rejoin(String machine) throws IOException {
        return configured(machine, "backend", "--join", "127.0.0.1:" + clusterPort)
                .start();
    }

    private Rig.Launch configured(String machine, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("-c", HOME + "/scrimp.json"));
        return on(machine, all.toArray(String[]::new));
    }

    private Rig.Launch on(String machine, String... arguments) {
        Instant now = Instant.parse(sample.text("/recorded")).plus(DOWNTIME).plusNanos(System.nanoTime() - startNanos);
        return rig.scrimp(arguments)
                .in(directory.resolve(machine))
                .clockAt(now)
                .environment("HOSTNAME", machine)
                .environment("STATE_DIRECTORY", HOME + "/state");
    }

    private static String succeed(Rig.Launch command) throws IOException, InterruptedException {
        Scrimp process = command.run();
        assertThat(process.awaitExit()).as(process::report).isZero();
        return String.join("\n", process.stdout());
    }
}
