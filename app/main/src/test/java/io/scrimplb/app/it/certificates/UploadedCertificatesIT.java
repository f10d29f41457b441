package io.scrimplb.app.it.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority.Issued;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Uploaded certificates on load balancers that have no other source of certificates, as curl sees them. */
@Tag(Part.PROGRAMS)
class UploadedCertificatesIT {
    private static final String HOST = "shop.example.com";
    private static final String UPLOADS = "/api/v1/uploaded-certificates";
    private static final String ADMIN_TOKEN = "correct-horse-battery-staple";
    private static final List<String> MACHINES = List.of("lb1", "lb2", "home");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final TestCertificateAuthority authority = TestCertificateAuthority.root("Test CA");
    private final Issued first = authority.intermediate("Intermediate").issue(HOST);

    /** Has almost the maximum size. */
    private final Issued second = authority.issue(IntStream.range(0, 1_600)
            .mapToObj(number -> (number == 0 ? "*" : number) + ".example.com")
            .toArray(String[]::new));

    private Fabric fabric;

    @BeforeEach
    void createMachines() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        Files.writeString(directory.resolve("root.pem"), TestCertificateAuthority.pem(authority.certificate()));
        for (String machine : MACHINES) {
            int number = MACHINES.indexOf(machine) + 1;
            fabric.host(machine, number);
            Files.writeString(directory.resolve(machine + ".yaml"), """
                    bind-address: %s
                    cluster-secret: %s
                    admin-token: %s
                    provider: file
                    provider-config: {path: seeds.json}
                    load-balancer-config:
                      static-backends:
                        - {name: shop, domains: %s, filters: [{respond: {status: 200, body: shop}}]}
                    """.formatted(
                            fabric.address(number), Site.SECRET, ADMIN_TOKEN, HOST));
        }
    }

    @Test
    void everyLoadBalancerFollowsAnUploadItsReplacementAndItsRemoval() throws Exception {
        start("lb1");
        scrimp("home", "backend", "--app", "wiki=1,wiki.example.org").start().awaitLog("joined the cluster");
        Waiting.until(
                "the check names the domain that HTTPS would break",
                () -> send("lb1", "POST", UPLOADS + "?dry-run=true", body(first))
                        .contains("wiki.example.org"));
        assertThat(curl("lb1", "http://" + HOST)).isEqualTo("shop");

        assertThat(send("lb1", "POST", UPLOADS, body(first))).endsWith("200");
        assertThat(serves("lb1", first)).isTrue();
        assertThat(curl("lb1", "-i", "http://" + HOST)).startsWith("HTTP/1.1 301");
        Scrimp late = start("lb2");
        assertThat(serves("lb2", first)).as("as soon as it is ready").isTrue();

        assertThat(send("lb2", "POST", UPLOADS, body(second).put("replaces", HOST)))
                .contains("saved on 2 of 2");
        for (String machine : List.of("lb1", "lb2")) {
            Waiting.until(machine + " serves the replacement", () -> serves(machine, second));
            assertThat(disk(machine)).contains(keyLine(second)).doesNotContain(keyLine(first));
        }
        assertThat(disk("home")).doesNotContain(keyLine(first), keyLine(second));

        late.term();
        late.awaitExit();
        assertThat(send("lb1", "DELETE", UPLOADS + "/*.example.com", "")).contains("saved");
        start("lb2");
        for (String machine : List.of("lb1", "lb2")) {
            Waiting.until(
                    machine + " serves HTTP again",
                    () -> curl(machine, "http://" + HOST).equals("shop"));
            Waiting.until(machine + " has deleted the key", () -> !disk(machine).contains(keyLine(second)));
        }
    }

    @Test
    void anUploadOutlastsAReplacedProcessAndALostDisk() throws Exception {
        Scrimp old = start("lb1");
        assertThat(send("lb1", "POST", UPLOADS, body(first))).endsWith("200");

        Scrimp next = scrimp("lb1", "lb", "--replace").start();
        while (old.isAlive() && next.isAlive()) {
            assertThat(serves("lb1", first)).isTrue();
        }
        assertThat(serves("lb1", first)).isTrue();

        assertThat(scrimp("lb1", "backup", "backup.zip").run().awaitExit()).isZero();
        next.term();
        next.awaitExit();
        Files.move(directory.resolve("lb1"), directory.resolve("lost"));
        assertThat(on("lb1", rig.scrimp("restore", "backup.zip")).run().awaitExit())
                .isZero();
        start("lb1");
        assertThat(serves("lb1", first)).isTrue();
    }

    @Test
    void onlyAnOperatorChangesUploadsAndNobodyReadsTheKey() throws Exception {
        Scrimp balancer = start("lb1");
        ObjectNode combined = body(first).put("certificate", first.keyPem() + first.chainPem());
        assertThat(send("lb1", "POST", UPLOADS, combined)).endsWith("200").doesNotContain(keyLine(first));
        assertThat(send("lb1", "POST", UPLOADS, first.keyPem())).endsWith("400").doesNotContain(keyLine(first));
        assertThat(send("lb1", "POST", UPLOADS, body(second).put("key", first.keyPem())))
                .endsWith("422");

        String viewer = scrimp("lb1", "token", "create", "--role", "viewer", "--name", "anna")
                .run()
                .stdout()
                .get(0);
        assertThat(sendAs(viewer, "lb1", "GET", UPLOADS, "")).contains(HOST);
        assertThat(sendAs(viewer, "lb1", "POST", UPLOADS, body(second))).endsWith("403");
        assertThat(sendAs(viewer, "lb1", "DELETE", UPLOADS + "/" + HOST, "")).endsWith("403");
        assertThat(send("lb1", "DELETE", UPLOADS + "/" + HOST + "?dry-run=true", ""))
                .endsWith("200");
        assertThat(serves("lb1", first)).isTrue();

        for (var path : Json.parse(read("/api/v1/openapi.json")).path("paths").properties()) {
            assertThat(read(path.getKey().replaceAll("\\{\\w+}", HOST))).doesNotContain(keyLine(first));
        }
        assertThat(balancer.report()).doesNotContain(keyLine(first));
        assertThat(Files.getPosixFilePermissions(directory.resolve("lb1/cluster/uploads.jsonl")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    private Scrimp start(String machine) throws IOException {
        Scrimp balancer = scrimp(machine, "lb").start();
        Waiting.until(
                machine + " is ready", () -> send(machine, "GET", "/readyz", "").endsWith("200"));
        return balancer;
    }

    private Rig.Launch scrimp(String machine, String... arguments) {
        Stream<String> all = Stream.concat(Stream.of(arguments), Stream.of("-c", machine + ".yaml"));
        return on(machine, rig.scrimp(all.toArray(String[]::new)));
    }

    private Rig.Launch on(String machine, Rig.Launch launch) {
        return launch.under(fabric.on(machine))
                .in(directory)
                .environment("STATE_DIRECTORY", directory.resolve(machine).toString());
    }

    private static ObjectNode body(Issued issued) {
        return Site.object().put("certificate", issued.chainPem()).put("key", issued.keyPem());
    }

    private static String keyLine(Issued issued) {
        return issued.keyPem().lines().toList().get(2);
    }

    /** Returns the text of all files in a machine's state directory. */
    private String disk(String machine) throws IOException, InterruptedException {
        return fabric.output(
                machine,
                "sh",
                "-c",
                "grep -rhsI '' \"$0\"; true",
                directory.resolve(machine).toString());
    }

    private boolean serves(String machine, Issued issued) throws Exception {
        String output = curl(machine, "--cacert", directory + "/root.pem", "-w", "%{certs}", "https://" + HOST);
        return output.startsWith("shop") && output.contains(TestCertificateAuthority.pem(issued.leaf()));
    }

    private String read(String path) throws Exception {
        return curl("lb1", "--oauth2-bearer", ADMIN_TOKEN, "127.0.0.1:9494" + path);
    }

    private String send(String machine, String method, String path, Object body) throws Exception {
        return sendAs(ADMIN_TOKEN, machine, method, path, body);
    }

    /** Returns the body of the response, followed by its status. */
    private String sendAs(String token, String machine, String method, String path, Object body) throws Exception {
        return curl(
                machine,
                "--oauth2-bearer",
                token,
                "-X" + method,
                "-d",
                body.toString(),
                "-w%{http_code}",
                "127.0.0.1:9494" + path);
    }

    private String curl(String machine, String... arguments) throws Exception {
        Stream<String> shell =
                Stream.of("sh", "-c", "curl -s -m 60 --noproxy '*' --connect-to ::127.0.0.1: \"$@\"; true", "sh");
        return fabric.output(machine, Stream.concat(shell, Stream.of(arguments)).toArray(String[]::new));
    }
}
