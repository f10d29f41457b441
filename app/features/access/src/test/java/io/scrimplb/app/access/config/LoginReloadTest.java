package io.scrimplb.app.access.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.load.Reload;
import io.scrimplb.membership.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LoginReloadTest {
    @Test
    void loginsAndTheConsoleChangeWithoutARestart(@TempDir Path directory) throws Exception {
        var loading = new Loading.Factory(new ConfigSchema(List.of(new LoginSchema(), new ConsoleSchema())));
        LoadedConfig started = loading.text(directory, "lb.yaml", "{}").load();
        Files.writeString(directory.resolve("lb.yaml"), """
                load-balancer-config:
                  logins: [{name: gate, url: 'http://10.0.0.5/', domains: ['*.a.test']}]
                  console: {domain: console.a.test, login: gate, operators: {groups: [admins]}}
                """);

        Reload reload = Reload.run(started, Role.LOAD_BALANCER, fresh -> {});

        assertThat(reload.applied()).isTrue();
        assertThat(reload.needRestart()).isEmpty();
    }
}
