package io.scrimplb.app.main.cli;

import static io.scrimplb.app.main.cli.CommandedBalancer.ADMIN_TOKEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.platform.cluster.ClusterBootstrap;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An invited machine is drained, goes away, is revoked and is replaced. */
@Tag(Part.SLOW)
final class MachineLifeTest {
    @TempDir
    Path directory;

    @Test
    void aMachineThatTakesTheNameOfADrainedAndRevokedOneIsInService() throws Exception {
        try (var balancer = new CommandedBalancer(directory)) {
            try (Backend first = invited(balancer, "first")) {
                await().until(() -> balancer.status("") == 200);
                assertThat(balancer.refusal("invite", "web"))
                        .contains("already named web")
                        .doesNotContain("revoke");

                assertThat(balancer.command("drain", "--backend", "web"))
                        .contains("no other instance is in service: shop");
                assertThat(balancer.status("")).isEqualTo(503);
            }
            await().until(() -> web(balancer).path("state").asText().equals("away"));
            assertThat(web(balancer).path("applications")).hasToString("[\"shop\"]");
            assertThat(balancer.refusal("invite", "web")).contains("first run 'scrimp revoke web'");

            balancer.command("revoke", "web");

            try (Backend second = invited(balancer, "second")) {
                await().until(() -> web(balancer).path("state").asText().equals("up"));
                assertThat(web(balancer).path("service").asText()).isEqualTo("enabled");
                await().until(() -> balancer.status("") == 200);
            }
        }
    }

    private Backend invited(CommandedBalancer balancer, String disk) throws Exception {
        String invitation = Json.parse(balancer.command("invite", "web", "--json"))
                .path("invitation")
                .asText();
        Path state = directory.resolve(disk);
        Path file = Files.writeString(directory.resolve(disk + ".yaml"), """
                {bind-address: 127.0.0.1, port: 0, admin-address: "off", invitation: %s,
                 backend-config: {state-dir: %s, application-config-dir: %s,
                   applications: [{name: shop, port: %d, domains: a.test}]}}
                """.formatted(
                        invitation, state, Files.createDirectories(state.resolve("apps.d")), balancer.originPort()));
        LoadedConfig loaded = new ConfigLoader(ScrimpModules.schema(), TestTimeouts.ENVIRONMENT, List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.BACKEND), Overrides.NONE));
        assertThat(loaded.config().loadBalancer().tls().statePath()).isEqualTo(state);
        return Backend.start(ClusterBootstrap.complete(loaded, Role.BACKEND), Optional.of(state));
    }

    private static JsonNode web(CommandedBalancer balancer) throws IOException {
        return Json.parse(balancer.send(ADMIN_TOKEN, "GET", "machines", "").body())
                .path("machines")
                .valueStream()
                .filter(machine -> machine.path("name").asText().equals("web"))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }
}
