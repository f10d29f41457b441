package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.access.AccessModule;
import io.scrimplb.app.model.application.LoginConfig;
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

final class AdoptedLoginsTest {
    @TempDir
    Path directory;

    private LoadedConfig load(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("lb.yaml"), yaml);
        return new ConfigLoader(new ConfigSchema(new AccessModule().sections()), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
    }

    @Test
    void whatListensOnThisMachineDoesNotStandInForTheLoginServiceOfAnother() throws Exception {
        LoadedConfig theirs = load("""
                logins:
                  - {name: local, url: 'http://127.0.0.1:9091', domains: '*.a.test'}
                  - {name: issuer, oidc: {issuer: 'http://localhost:9000', client-id: lb}, domains: '*.a.test'}
                  - {name: routed, url: 'http://127.0.0.1:9091', application: auth, domains: '*.a.test'}
                  - {name: remote, url: 'http://192.0.2.1:9091', domains: '*.a.test'}
                console: {domain: console.a.test, login: local, operators: {groups: admins}}
                """);
        var author = new PublishedSettings.Author("id", "lb1", "process", Optional.of("there"), false);
        PublishedSettings entry = PublishedSettings.of(author, theirs, List.of(), Optional.empty(), 1);
        List<SettingsChoice.Offered> offers = entry.settings().stream()
                .map(setting -> new SettingsChoice.Offered(entry, setting))
                .toList();

        var adoption = new Adoption(load("{}"), offers, Optional.of("here"));

        assertThat(adoption.merged().config().loadBalancer().logins())
                .extracting(LoginConfig::name)
                .containsExactly("routed", "remote");
        assertThat(adoption.problems())
                .extracting(problem -> problem.subject().name())
                .containsExactly("logins/local", "logins/issuer", "console");
    }
}
