package io.scrimplb.app.platform.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.process.state.StateFormat;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterBootstrapTest {
    private static final String PROVIDER = "\"provider\": \"dummy\",";
    private static final String OPEN = "\"open-cluster\": true,";
    private static final String SECRET = "\"cluster-secret\": \"kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc\",";

    @TempDir
    Path directory;

    /** @param keys of the file, each followed by a comma */
    private ScrimpConfig start(String keys) throws Exception {
        Path file = Files.writeString(
                directory.resolve("lb.json"),
                "{%s \"load-balancer-config\": {\"state-dir\": \"%s\"}}".formatted(keys, directory));
        LoadedConfig loaded = new ConfigLoader(new ConfigSchema(List.of()), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
        return ClusterBootstrap.complete(loaded, Role.LOAD_BALANCER).config();
    }

    private void hasRun(ScrimpConfig config) throws IOException {
        new StateFormat(directory, Role.LOAD_BALANCER).write(StateFormat.Mark.of(StateFormat.CURRENT));
        new StateDirectory(directory)
                .below(SavedStates.DIRECTORY)
                .write(
                        "backends.json",
                        "{\"cluster\": \"" + ClusterSetup.mark(config.cluster()).text() + "\"}");
    }

    @Test
    void aLoadBalancerMakesOneSecretAndKeepsItAlsoWithAProvider() throws Exception {
        Optional<ClusterSecret> first = start("").cluster().secret();

        assertThat(first).isPresent().isEqualTo(start("").cluster().secret());
        assertThat(start("\"provider\": \"dummy\",").cluster().secret()).isEqualTo(first);
    }

    @Test
    void aNewClusterWithAProviderGetsASecret() throws Exception {
        assertThat(start(PROVIDER).cluster().secured()).isTrue();
    }

    @Test
    void aNewClusterIsOpenOnlyWhileItsFileSaysSo() throws Exception {
        Optional<ClusterSecret> generated = start(PROVIDER).cluster().secret();

        ScrimpConfig open = start(PROVIDER + OPEN);
        hasRun(open);

        assertThat(open.cluster().secured()).isFalse();
        assertThat(ClusterBootstrap.presentSecret(open)).isEmpty();
        assertThat(start(PROVIDER).cluster().secret()).isPresent().isEqualTo(generated);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anOpenClusterOfAnEarlierFormatStaysOpenDuringAndAfterTheUpgrade(int format) throws Exception {
        hasRun(start(PROVIDER + OPEN));
        new StateFormat(directory, Role.LOAD_BALANCER).write(StateFormat.Mark.of(format));

        assertThat(start(PROVIDER).cluster().secured()).as("lb --replace").isFalse();
        new StateUpgrade(directory, Role.LOAD_BALANCER).run();
        assertThat(start(PROVIDER).cluster().secured()).isFalse();
        assertThat(start("").cluster().secured()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {OPEN, SECRET, "\"open-cluster\": false,"})
    void anUpgradedOpenClusterDoesNotOpenAgainWhenItLosesItsSetting(String setting) throws Exception {
        hasRun(start(PROVIDER + OPEN));
        new StateFormat(directory, Role.LOAD_BALANCER).write(StateFormat.Mark.of(2));
        new StateUpgrade(directory, Role.LOAD_BALANCER).run();

        hasRun(start(PROVIDER + setting));

        assertThat(start(PROVIDER).cluster().secured()).isTrue();
    }

    @Test
    void aSecretClosesAClusterThatIsOpenByName() throws Exception {
        assertThat(start(PROVIDER + OPEN + SECRET).cluster().secured()).isTrue();
    }

    @Test
    void aDamagedCredentialEndsTheStartAndItsLossDoesNotOpenTheCluster() throws Exception {
        hasRun(start(""));
        Path file = Files.writeString(directory.resolve("credentials/own.json"), "");
        assertThatThrownBy(() -> start("")).isInstanceOf(StartException.class).hasMessageContaining("is damaged");

        Files.delete(file);

        assertThat(start("").cluster().secured()).isTrue();
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theFirstAndTheLatestSecretsAreKeptAndTheFirstStillMakesCookies() throws Exception {
        ScrimpConfig config = start("");
        ClusterIdentity identity = ClusterIdentity.ofLoadBalancer(config);
        for (int i = 0; i < ClusterIdentity.MAX_SECRETS; i++) {
            identity.rotate();
        }

        ClusterIdentity restarted = ClusterIdentity.ofLoadBalancer(start(""));

        assertThat(restarted.secrets()).hasSize(ClusterIdentity.MAX_SECRETS).isEqualTo(identity.secrets());
        assertThat(restarted.original().secret())
                .isEqualTo(config.cluster().secret())
                .isNotEqualTo(restarted.secret());
    }
}
