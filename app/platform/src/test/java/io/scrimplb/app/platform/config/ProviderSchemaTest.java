package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.seed.provider.SeedProviders;
import org.junit.jupiter.api.Test;

final class ProviderSchemaTest {
    @Test
    void knowsAllProvidersAndTheirKeys() {
        assertThat(ProviderSchema.all().keySet()).containsExactlyInAnyOrderElementsOf(SeedProviders.KEYS.keySet());
        for (String type : SeedProviders.KEYS.keySet()) {
            assertThat(ProviderSchema.of(type).orElseThrow().keys().stream().map(Key::name))
                    .as(type)
                    .containsExactlyInAnyOrderElementsOf(SeedProviders.KEYS.get(type));
        }
    }
}
