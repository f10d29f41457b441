package io.scrimplb.app.model.schema;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Backends choose these values, and a stack overflow while parsing one could end the load balancer. */
class LongValuesTest {
    @Test
    void aDurationWithManyPartsIsRefused() {
        assertThatThrownBy(() -> ScalarTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1))
                        .parse("1s".repeat(50_000)))
                .isInstanceOf(BadValueException.class);
    }

    @Test
    void aDomainWithManyLabelsIsRefused() {
        assertThatThrownBy(() -> NetworkTypes.EXACT_DOMAIN.parse("a.".repeat(50_000) + "test"))
                .isInstanceOf(BadValueException.class);
    }
}
