package io.scrimplb.app.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.spec.AllowSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProxyNetworksTest {

    @Test
    void aPresetThatIsRepeatedAddsNoNetworksToMatch() {
        assertThat(allowing("\"cloudflare\",".repeat(500) + "\"cloudflare\""))
                .isEqualTo(allowing("\"cloudflare\""))
                .hasSize(1);
    }

    private static List<?> allowing(String networks) {
        return ApplicationDefaults.BUILT_IN
                .with("{\"filters\": [{\"allow\": [" + networks + "]}]}", refusal -> {})
                .orElseThrow()
                .filters()
                .stream()
                .filter(AllowSpec.class::isInstance)
                .toList();
    }
}
