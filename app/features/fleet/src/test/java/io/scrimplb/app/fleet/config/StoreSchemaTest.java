package io.scrimplb.app.fleet.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.FleetModule;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys of {@code store}. */
class StoreSchemaTest {
    private static final Loading.Factory LOADING = new Loading.Factory(new ConfigSchema(new FleetModule().sections()));

    private static final String STORE = "SCRIMP_STORE_";

    @Test
    void theEmbeddedStoreIsTheDefault() throws ConfigException {
        assertThat(LOADING.nothing()
                        .load()
                        .config()
                        .loadBalancer()
                        .section(StoreConfig.class)
                        .orElseThrow())
                .isEqualTo(new StoreConfig(
                        StoreConfig.Type.EMBEDDED, Optional.empty(), Duration.ofMinutes(1), Duration.ofSeconds(15)));
    }

    @Test
    void postgresqlNeedsAUrl() {
        assertThat(LOADING.nothing().with(STORE + "TYPE", "postgresql").problems())
                .singleElement()
                .asString()
                .contains("store.url", "is required with type postgresql");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"jdbc:postgresql://db/x?password=hunter2", "postgresql://me:hunter2@db/x", "host=db hunter2"})
    void aWrongUrlIsRefusedWithoutShowingIt(String url) {
        assertThat(LOADING.nothing().with(STORE + "URL", url).problems())
                .singleElement()
                .asString()
                .contains("must")
                .doesNotContain("hunter2");
    }

    @Test
    void thePasswordIsNeverShown() throws ConfigException {
        LoadedConfig loaded = LOADING.nothing()
                .with(STORE + "URL", "jdbc:postgresql://db/x")
                .with(STORE + "PASSWORD", "hunter2")
                .load();
        assertThat(loaded.config()
                        .loadBalancer()
                        .section(StoreConfig.class)
                        .orElseThrow()
                        .database()
                        .orElseThrow()
                        .password())
                .contains("hunter2");
        assertThat(loaded.values() + " " + loaded.config()).doesNotContain("hunter2");
    }
}
