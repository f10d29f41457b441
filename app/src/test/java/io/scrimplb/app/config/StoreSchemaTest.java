package io.scrimplb.app.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys of {@code store}. */
class StoreSchemaTest {
    private static final String STORE = "SCRIMP_LOAD_BALANCER_CONFIG_STORE_";

    @Test
    void theEmbeddedStoreIsTheDefault() throws ConfigException {
        assertThat(Loading.nothing().load().config().loadBalancer().store())
                .isEqualTo(new StoreConfig(
                        StoreConfig.Type.EMBEDDED, Optional.empty(), Duration.ofMinutes(1), Duration.ofSeconds(15)));
    }

    @Test
    void postgresqlNeedsAUrl() {
        assertThat(Loading.nothing().with(STORE + "TYPE", "postgresql").problems())
                .singleElement()
                .asString()
                .contains("store.url", "is required with type postgresql");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"jdbc:postgresql://db/x?password=hunter2", "postgresql://me:hunter2@db/x", "host=db hunter2"})
    void aWrongUrlIsRefusedWithoutShowingIt(String url) {
        assertThat(Loading.nothing().with(STORE + "URL", url).problems())
                .singleElement()
                .asString()
                .contains("must")
                .doesNotContain("hunter2");
    }

    @Test
    void thePasswordIsNeverShown() throws ConfigException {
        LoadedConfig loaded = Loading.nothing()
                .with(STORE + "URL", "jdbc:postgresql://db/x")
                .with(STORE + "PASSWORD", "hunter2")
                .load();
        assertThat(loaded.config()
                        .loadBalancer()
                        .store()
                        .database()
                        .orElseThrow()
                        .password())
                .contains("hunter2");
        assertThat(loaded.values() + " " + loaded.config()).doesNotContain("hunter2");
    }
}
