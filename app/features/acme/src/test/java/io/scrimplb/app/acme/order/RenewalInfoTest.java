package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How often the CA is asked when it wants a certificate to be renewed, for example before it revokes it. */
class RenewalInfoTest {
    @ParameterizedTest
    @CsvSource({", PT6H", "PT2H, PT2H", "PT1S, PT1M", "P30D, P1D"})
    void theCaIsAskedEverySixHoursOrWhenItSaysButBetweenAMinuteAndADay(
            @Nullable Duration wanted, Duration pause, @TempDir Path directory) throws IOException {
        try (SimulatedOrders balancer = new SimulatedOrders(directory)) {
            SimulatedAuthority authority = balancer.authority;
            authority.suggestsRenewals = true;
            authority.askAgainAfter = Optional.ofNullable(wanted);
            authority.validates = (host, type) -> true;
            balancer.start();
            balancer.serve("shop.example.com", SimulatedOrders.Finding.RIGHT);
            balancer.runDueOrders();

            balancer.skip(pause.minusSeconds(1));
            balancer.runDueOrders();
            assertThat(authority.renewalQuestions).hasSize(1);

            balancer.skip(Duration.ofSeconds(1));
            balancer.runDueOrders();
            assertThat(authority.renewalQuestions).hasSize(2);
        }
    }
}
