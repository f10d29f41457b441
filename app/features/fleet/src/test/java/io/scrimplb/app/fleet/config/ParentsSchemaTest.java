package io.scrimplb.app.fleet.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.FleetModule;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The key {@code parents}. */
class ParentsSchemaTest {
    private static final Loading.Factory LOADING = new Loading.Factory(new ConfigSchema(new FleetModule().sections()));

    private static final String MANUAL = "\"provider\": \"manual\", \"provider-config\": {\"ip\": \"10.0.0.1\"}";

    @TempDir
    Path directory;

    private final ClusterSecret secret = ClusterSecret.generate();
    private final String token = JoinToken.create(
                    secret,
                    Role.BACKEND,
                    new Claims(List.of("a.test"), List.of(PortRange.of(80))),
                    Instant.now().plusSeconds(600))
            .reveal();

    private Loading parents(String keys) {
        return LOADING.text(directory, "lb.json", "{\"load-balancer-config\": {\"parents\": {" + keys + "}}}")
                .as(Role.LOAD_BALANCER);
    }

    @Test
    void theTokenMayComeFromTheEnvironmentAndIsNeverShown() throws Exception {
        LoadedConfig loaded =
                parents(MANUAL).with("SCRIMP_PARENTS_JOIN_TOKEN", token).load();

        ParentsConfig parents =
                loaded.config().loadBalancer().section(ParentsConfig.class).orElseThrow();
        assertThat(parents.cluster().joinToken()).isPresent();
        assertThat(parents.seedSource().providerConfig().path("ip").asText()).isEqualTo("10.0.0.1");
        assertThat(loaded.config().cluster().secured()).isFalse();
        assertThat(loaded.toString()).doesNotContain(token);
        assertThat(new ConfigSchema(new FleetModule().sections()).isSecret("parents.provider-config.token"))
                .isTrue();
    }

    @Test
    void aChildWithTheSecretOrATokenHasTheTunnelModeAuto() throws Exception {
        assertThat(tunnel(parents(MANUAL).with("SCRIMP_PARENTS_CLUSTER_SECRET", secret.reveal())))
                .isEqualTo(TunnelMode.AUTO);
        assertThat(tunnel(parents(MANUAL).with("SCRIMP_PARENTS_JOIN_TOKEN", token)))
                .isEqualTo(TunnelMode.AUTO);
        assertThat(tunnel(parents(MANUAL))).isEqualTo(TunnelMode.OFF);
    }

    private static TunnelMode tunnel(Loading child) throws Exception {
        return child.load()
                .config()
                .loadBalancer()
                .section(ParentsConfig.class)
                .orElseThrow()
                .tunnel();
    }

    @Test
    void eachMistakeGetsOneLine() {
        Map.of(
                        "\"port\": 0",
                        "parents.provider",
                        "\"provider\": \"dummy\"",
                        "finds no parents",
                        "\"provider\": \"manual\", \"provider-config\": {}",
                        "requires either 'ip' or 'addresses'",
                        "\"provider\": \"file\", \"provider-config\": {}",
                        "parents.provider-config.path",
                        MANUAL + ", \"cluster-secret\": \"short\"",
                        "parents.cluster-secret",
                        MANUAL + ", \"bind-address\": \"203.0.113.7\"",
                        "is a public address",
                        MANUAL + ", \"join-token\": \"" + token + "\", \"cluster-secret\": \"" + secret.reveal() + "\"",
                        "remove one of the two")
                .forEach((keys, words) -> assertThat(parents(keys).problems())
                        .singleElement()
                        .asString()
                        .contains(words));
    }
}
