package io.scrimplb.app.fleet.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.fleet.FleetModule;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OrchestratorConfigTest {
    @TempDir
    Path directory;

    private LoadedConfig load(String orchestrator) throws Exception {
        Path file = Files.writeString(
                directory.resolve("lb.json"),
                "{\"load-balancer-config\": {\"orchestrator\": {" + orchestrator.replace('\'', '"') + "}}}");
        return new ConfigLoader(new ConfigSchema(new FleetModule().sections()), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
    }

    @Test
    void whatCouldCostMoneyByMistakeIsRefused() {
        assertThatThrownBy(() -> load("""
                        'min': 3, 'max': 2, 'actuator': {'type': 'hetzner', 'start': 'x'},
                        'rules': [{'metric': 'cpu', 'above': 50, 'below': 50}, {'query': 'up', 'above': 2, 'below': 1}],
                        'applications': [{'name': 'shop'}]"""))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.problems().toString())
                                .contains(
                                        "primary: is required",
                                        "max: is less than min",
                                        "token: is required",
                                        "must be less than 'above'",
                                        "requires orchestrator.prometheus",
                                        "applications[0].max: is required",
                                        "applications[0].actuator: is required"));
    }

    @Test
    void tokensAreNeverShown() throws Exception {
        String actuator =
                "'max': 2, 'actuator': {'type': 'webhook', 'url': 'https://h', 'token': 'hush', 'start': 'x'}";
        LoadedConfig loaded =
                load("'primary': 'lb1', " + actuator + ", 'applications': [{'name': 'shop', " + actuator + "}]");

        assertThat(loaded.config()
                        .loadBalancer()
                        .section(OrchestratorConfig.class)
                        .orElseThrow()
                        .groups())
                .extracting(Group::name)
                .containsExactly("load balancers", "application shop");
        assertThat(loaded.config().toString()).doesNotContain("hush");
        assertThat(new ConfigSchema(new FleetModule().sections())
                        .isSecret("orchestrator.applications[0].actuator.token"))
                .isTrue();
        assertThat(new ConfigSchema(new FleetModule().sections()).isSecret("orchestrator.actuator.start"))
                .as("it may have the password of a store of secrets")
                .isTrue();
    }
}
