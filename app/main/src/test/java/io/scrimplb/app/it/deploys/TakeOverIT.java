package io.scrimplb.app.it.deploys;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * This version starts on the state directories that a load balancer and an invited backend of an earlier build have left. The
 * processes get the ports of that installation in a network of their own, and its time, so that nothing in it ever expires.
 */
@Tag(Part.NETWORK)
class TakeOverIT {
    private static final String HOST = "sample";
    private static final String API = "http://127.0.0.1:41494/api/v1/";
    private static final ObjectMapper JSON = new ObjectMapper();

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void anUpgradeKeepsCertificatesCredentialsFilesAndDocuments() throws Exception {
        Rig.find("curl", "curl");
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host(HOST, 1);
        unpack(Path.of("main/src/test/resources/earlier-installation.zip"));
        String account = account();
        rig.applications(fabric, HOST, "first=41001", "second=41002");
        Scrimp balancer = start("lb");
        Scrimp backend = start("backend");
        balancer.awaitLog("load balancer ready");
        backend.awaitLog("joined the cluster");

        Waiting.until(
                "the backend is back",
                () -> api("status").path("members").findValuesAsText("state").contains("confirmed"));
        Waiting.until("its application is served", () -> visit("shop").endsWith("200"));
        correctDocumentWithRemovedKey();
        Waiting.until("the filter of a document applies", () -> visit("old").endsWith("403"));
        assertThat(curl("-w", "%{http_code}", "--connect-to", "::127.0.0.1:", "https://shop.example.com:41443/staff"))
                .as("a protected path below an open one")
                .endsWith("403");
        assertThat(api("config/static-backends/old").path("balance").asText()).isEqualTo("sticky");
        // The authority does not run.
        assertThat(curl("-v", "--stderr", "-", "--connect-to", "::127.0.0.1:", "https://shop.example.com:41443/"))
                .contains("issuer: CN=Pebble");
        assertThat(account()).isEqualTo(account);
        assertWhatCommandsHaveStored();
        assertThat(balancer.report() + backend.report())
                .doesNotContain("damaged", "cannot be read", "cannot be parsed", "unreadable");
    }

    /** The document is kept, but its route stays closed until the operator has deleted the key. */
    private void correctDocumentWithRemovedKey() throws Exception {
        assertThat(api("status").path("problems").toString()).contains("static-backends/old resources: unknown key");
        assertThat(visit("old")).endsWith("503");

        String path = "config/static-backends/old";
        ObjectNode document = (ObjectNode) api(path);
        document.remove("resources");
        String socket = fabric.adminSocket(HOST, 41494);
        assertThat(curl(
                        "-w",
                        "%{http_code}",
                        "--unix-socket",
                        socket,
                        "-X",
                        "PUT",
                        "-d",
                        document.toString(),
                        API + path))
                .endsWith("200");
    }

    private void assertWhatCommandsHaveStored() throws Exception {
        Waiting.until("the added application is served", () -> visit("blog").endsWith("200"));
        Waiting.until(
                "the backend's added application is served", () -> visit("wiki").contains("first"));
        assertThat(api("machines").findValuesAsText("name")).contains("web1");
        assertThat(withToken("kept")).endsWith("200");
        assertThat(withToken("revoked")).endsWith("401");
    }

    private void unpack(Path state) throws IOException {
        var onlyOwner = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
        try (ZipFile zip = new ZipFile(state.toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent(), onlyOwner);
                Files.copy(zip.getInputStream(entry), file);
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
            }
        }
        Path file = directory.resolve("lb.json");
        Files.writeString(file, Files.readString(file).replace("/srv", directory.toString()));
    }

    private Scrimp start(String role) throws IOException {
        Instant recorded =
                Instant.parse(Files.readString(directory.resolve("time")).strip());
        return rig.scrimp(role, "-c", directory.resolve(role + ".json").toString())
                .under(fabric.on(HOST))
                .environment("STATE_DIRECTORY", directory.resolve(role).toString())
                .clockAhead(Duration.between(Instant.now(), recorded.plusSeconds(60)))
                .start();
    }

    private String account() throws IOException {
        try (Stream<Path> authorities = Files.list(directory.resolve("lb/acme"))) {
            List<Path> accounts = authorities
                    .map(authority -> authority.resolve("account.json"))
                    .filter(Files::exists)
                    .toList();
            assertThat(accounts).hasSize(1);
            return Files.readString(accounts.get(0));
        }
    }

    private JsonNode api(String path) throws Exception {
        return JSON.readTree(fabric.api(HOST, 41494, "/api/v1/" + path));
    }

    private String visit(String name) throws Exception {
        return curl("-w", "%{http_code}", "--connect-to", "::127.0.0.1:", "https://" + name + ".example.com:41443/");
    }

    private String withToken(String name) throws Exception {
        String token = Files.readString(directory.resolve(name + ".token")).strip();
        return curl("-w", "%{http_code}", "--oauth2-bearer", token, API + "routes");
    }

    /** What curl prints, also if it fails. */
    private String curl(String... arguments) throws Exception {
        Stream<String> command = Stream.of("sh", "-c", "curl -sk -m 60 --noproxy '*' \"$@\" || true", "sh");
        return fabric.output(HOST, Stream.concat(command, Stream.of(arguments)).toArray(String[]::new))
                .strip();
    }
}
