package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup is restored on the disk from which it was taken. */
@Tag(Part.SLOW)
class RestoreTest {
    @TempDir
    Path directory;

    private CommandedBalancer balancer;
    private String archive;

    @BeforeEach
    void start() throws Exception {
        balancer = new CommandedBalancer(directory);
        archive = directory.resolve("backup.zip").toString();
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private String token(String name) {
        return balancer.command("token", "create", "--role", "viewer", "--name", name);
    }

    private int status(String token) throws IOException {
        return balancer.send(token, "GET", "status", "").status();
    }

    private void restore() throws Exception {
        balancer.stop();
        balancer.command("restore", archive);
        balancer.start();
    }

    @Test
    void revokedTokensAndInvitationsStayRevokedAfterEveryRestore() throws Exception {
        String alice = token("alice");
        String bob = token("bob");
        balancer.command("invite", "guest");
        balancer.command("backup", archive);
        String later = token("later");
        Stream.of("alice", "later", "guest").forEach(name -> balancer.command("revoke", name));

        restore();
        restore();

        assertThat(status(alice)).isEqualTo(401);
        assertThat(status(later)).isEqualTo(401);
        assertThat(status(bob)).isEqualTo(200);
        assertThat(balancer.command("token", "list").lines())
                .noneMatch(line -> line.contains("guest") && !line.contains("revoked"));
    }

    @Test
    void aSecretThatWasChangedByHandIsNamedButNotShown() throws Exception {
        Path config = directory.resolve("lb.yaml");
        Path token =
                Files.createDirectories(directory.resolve("state/admin-lb")).resolve("token");
        Files.writeString(token, "generated");
        balancer.command("backup", archive);
        balancer.command("config", "secret", "rotate");
        balancer.stop();
        Files.writeString(config, "# cluster-secret: a comment\n", StandardOpenOption.APPEND);
        assertThat(balancer.command("restore", archive)).doesNotContain("Warning");

        Files.writeString(config, Files.readString(config).replace("cluster-secret: ", "cluster-secret: fresh"));
        Files.writeString(token, "fresh");
        Path added = Files.writeString(directory.resolve("apps.d/environment.lb"), "SCRIMP_CLUSTER_SECRET=fresh\n");

        assertThat(List.of(balancer.command("restore", archive, "--dry-run"), balancer.command("restore", archive)))
                .allSatisfy(output -> assertThat(output)
                        .contains(
                                "Warning",
                                "cluster-secret in " + config,
                                token.toString(),
                                "SCRIMP_CLUSTER_SECRET in " + added)
                        .doesNotContain("fresh", "admin-token"));
        assertThat(balancer.command("restore", archive)).doesNotContain("Warning");
    }

    @Test
    void aDamagedLineIsLeftBehindAndTheOthersCount() throws Exception {
        balancer.command("backup", archive);
        String alice = token("alice");
        balancer.command("revoke", "alice");
        balancer.stop();
        Path file = directory.resolve("state/cluster/credentials.json");
        Files.writeString(file, "{\"issued\":[],\"revoked\":[\"?\"]}\n" + Files.readString(file));
        Files.write(file, new byte[] {'{', (byte) 0xff}, StandardOpenOption.APPEND);

        restore();

        assertThat(status(alice)).isEqualTo(401);
    }

    @Test
    void aUsedLoginLinkAndTheLogoutsOfVisitorsStayVoid() throws Exception {
        String link = balancer.command("console")
                .lines()
                .filter(line -> line.contains("#/login/"))
                .findFirst()
                .orElseThrow();
        String login = Json.text(Map.of("ticket", link.substring(link.lastIndexOf('/') + 1)));
        balancer.command("backup", archive);
        assertThat(balancer.send(CommandedBalancer.ADMIN_TOKEN, "POST", "session", login)
                        .ok())
                .isTrue();
        String logout = "{\"key\":\"7\",\"sessions\":[{\"account\":7,\"created\":1,\"id\":\"a\"}],\"users\":1}";
        Path logouts = Files.writeString(directory.resolve("state/cluster/logouts.jsonl"), logout + "\n");

        restore();

        assertThat(balancer.send(CommandedBalancer.ADMIN_TOKEN, "POST", "session", login)
                        .status())
                .isEqualTo(401);
        assertThat(logouts).hasContent(logout);
    }

    @Test
    void aReplacedRootAndARotatedSecretDoNotReturn() throws Exception {
        balancer.command("certs", "ca");
        balancer.command("backup", archive);
        String root = balancer.command("certs", "ca", "--replace");
        balancer.command("config", "secret", "rotate");
        String signedWithNewSecret = token("alice");

        restore();

        assertThat(balancer.command("certs", "ca")).isEqualTo(root);
        assertThat(status(signedWithNewSecret)).isEqualTo(200);
    }
}
