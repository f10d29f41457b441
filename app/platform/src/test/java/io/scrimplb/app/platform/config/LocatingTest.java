package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LocatingTest {
    @TempDir
    Path directory;

    private LoadedConfig locate(String yaml) throws Exception {
        ConfigLoader loader = new ConfigLoader(
                new ConfigSchema(List.of()),
                Map.of(),
                List.of(Files.writeString(directory.resolve("scrimp.yaml"), yaml)));
        LoadRequest request = new LoadRequest(Optional.empty(), Optional.empty(), Overrides.NONE);
        return loader.loadToLocate(request, catchThrowableOfType(ConfigException.class, () -> loader.load(request)));
    }

    @Test
    void aCommandFindsItsProcessDespiteMistakesInOtherKeys() throws Exception {
        LoadedConfig located = locate("""
                cluster-secret: ${ONLY_THE_SERVICE_HAS_IT}
                load-balancer-config: {state-dir: /srv/state, tls-key-location: /srv/key.pem, limts: 1}
                """);
        assertThat(located.config().loadBalancer().tls().statePath()).isEqualTo(Path.of("/srv/state"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "admin-address: 9494",
                "load-balancer-config: {state-dir: '${UNSET}'}",
                "load-balancer-config: 1",
                "{"
            })
    void itDoesNotGuessWhichProcessIsMeant(String yaml) {
        assertThatThrownBy(() -> locate(yaml)).isInstanceOf(ConfigException.class);
    }
}
