package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Role;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OriginalSectionsTest {
    @TempDir
    private Path directory;

    private Loading file(String text) {
        return new Loading.Factory(ScrimpModules.schema()).text(directory, "a.yaml", text);
    }

    @Test
    void theKeysOfBothSectionsStillApplyOnlyToTheirRole() throws Exception {
        Loading both = file(
                "{load-balancer-config: {timeouts: {drain: 1s}}, backend-config: {docker: true, timeouts: {drain: 2s}}}");
        ScrimpConfig balancer = both.as(Role.LOAD_BALANCER).load().config();
        ScrimpConfig backend = both.as(Role.BACKEND).load().config();

        assertThat(DockerConfig.of(balancer)).isEmpty();
        assertThat(DockerConfig.of(backend)).isPresent();
        assertThat(balancer.loadBalancer().timeouts().drain()).hasSeconds(1);
        assertThat(backend.backend().drain()).hasSeconds(2);
    }

    private static List<String> webhookPaths(LoadedConfig loaded) {
        return loaded.config().loadBalancer().section(AlertConfig.class).orElseThrow().webhooks().stream()
                .map(webhook -> webhook.url().getPath())
                .toList();
    }

    @Test
    void aBackendHasItsOwnWebhooksAndNotThoseInTheSectionOfTheLoadBalancer() throws Exception {
        Loading both = file("{load-balancer-config: {alerts: {webhooks: ['https://a.test/lb']}},"
                + " backend-config: {alerts: {webhooks: ['https://a.test/home']}}}");

        assertThat(webhookPaths(both.as(Role.LOAD_BALANCER).load())).containsExactly("/lb");
        assertThat(webhookPaths(both.as(Role.BACKEND).load())).containsExactly("/home");
        assertThat(file("alerts: {webhooks: ['https://a.test/home']}")
                        .as(Role.BACKEND)
                        .load()
                        .warnings())
                .isEmpty();
    }

    @Test
    void theVariableForWebhooksTakesAPlainUrl() throws Exception {
        Loading backend = file("{}").as(Role.BACKEND);

        assertThat(webhookPaths(backend.with("SCRIMP_ALERTS_WEBHOOKS", "https://a.test/home")
                        .load()))
                .containsExactly("/home");
        assertThat(backend.with("SCRIMP_ALERTS_WEBHOOKS", "https://a.test/one,https://a.test/two")
                        .problems())
                .singleElement()
                .asString()
                .contains("as JSON");
    }

    @Test
    void aSectionVariablesAndTheTopLevelCombine() throws Exception {
        assertThat(file("{limits: {connections: 7}, load-balancer-config: {limits: {header-count: 8}}}")
                        .with("SCRIMP_LIMITS_MEMORY", "99m")
                        .load()
                        .values()
                        .toString())
                .contains("limits.connections = 7", "limits.header-count = 8", "limits.memory = 99m");
    }

    @Test
    void protectionIsNeverDroppedSilently() throws Exception {
        assertThat(file("{filters: [], load-balancer-config: {filters: [{allow: private}]}}")
                        .problems())
                .singleElement()
                .asString()
                .contains("duplicate key");
        assertThat(file("backend-config: {allow: private}").problems())
                .singleElement()
                .asString()
                .contains("is not a key of backend-config");
        assertThat(file("allow: private").as(Role.BACKEND).problems())
                .singleElement()
                .asString()
                .contains("set it in each application");
    }

    @ParameterizedTest
    @CsvSource({
        "SCRIMP_LOAD_BALANCER_CONFIG_ALLOW, SCRIMP_ALLOW",
        "SCRIMP_LOAD_BALANCER_CONFIG_LIMITS_MEMORY, SCRIMP_LIMITS_MEMORY",
        "SCRIMP_BACKEND_CONFIG_TUNNEL, SCRIMP_TUNNEL"
    })
    void aVariableThatNamesASectionIsAnErrorThatNamesTheRightOne(String variable, String right) throws Exception {
        assertThat(file("{}").with(variable, "private").problems())
                .singleElement()
                .asString()
                .contains(variable, "unknown variable (did you mean " + right + "?)");
    }

    @Test
    void aBackendWarnsAboutTheKeysOfALoadBalancer() throws Exception {
        Loading keys = file("{state-dir: /srv/state, timeouts: {drain: 1s}, http3: true}");

        assertThat(keys.as(Role.BACKEND).load().warnings())
                .singleElement()
                .asString()
                .startsWith("http3 has no effect on a backend");
        assertThat(keys.as(Role.LOAD_BALANCER).load().warnings()).isEmpty();
    }
}
