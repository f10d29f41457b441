package io.scrimplb.proxy;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.check.CheckChange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class LocalHealthChecksTest {
    private static final Duration INTERVAL = Duration.ofMillis(20);

    /** So many failures that only a refused connection can be the reason. */
    private static final int NEVER = 1_000_000;

    private final BlockingQueue<CheckChange> changes = new LinkedBlockingQueue<>();

    private static UpstreamSpec application(HttpEndpoint endpoint, int down) {
        HealthCheckSpec check = new HealthCheckSpec("/", INTERVAL, PATIENCE, 1, down);
        return new UpstreamSpec(
                        "app",
                        BalancePolicy.ROUND_ROBIN,
                        List.of(new EndpointSpec(EndpointSpec.STATIC_MEMBER, endpoint.address(), 1, false)))
                .with(new EndpointPolicy(Optional.of(check), 50, Duration.ZERO));
    }

    private CheckChange change() throws InterruptedException {
        CheckChange change = changes.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(change).as("change").isNotNull();
        return change;
    }

    @Test
    void applicationThatRefusesConnectionsIsReportedAtOnce() throws Exception {
        try (HttpEndpoint endpoint = HttpEndpoint.named("app");
                LocalHealthChecks checks = new LocalHealthChecks(changes::add)) {
            assertThat(checks.apply(List.of(application(endpoint, NEVER)))).isEmpty();
            await().until(() -> endpoint.requests() >= 2);
            endpoint.stopAccepting();

            assertThat(change())
                    .matches(change -> !change.healthy())
                    .matches(change -> change.reason().equals("connection refused"));
        }
    }

    @Test
    void applicationIsReportedWhenItFailsAndWhenItIsWellAgain() throws Exception {
        AtomicBoolean broken = new AtomicBoolean();
        try (HttpEndpoint endpoint = HttpEndpoint.start(exchange -> exchange.send(broken.get() ? 500 : 200, ""));
                LocalHealthChecks checks = new LocalHealthChecks(changes::add)) {
            checks.apply(List.of(application(endpoint, 2)));
            await().until(() -> endpoint.requests() >= 2);
            broken.set(true);
            assertThat(change().healthy()).isFalse();
            broken.set(false);

            assertThat(change().healthy()).isTrue();
        }
    }

    @Test
    void applicationThatIsNotCheckedAnyMoreCountsAsWell() throws Exception {
        AtomicBoolean broken = new AtomicBoolean();
        try (HttpEndpoint endpoint = HttpEndpoint.start(exchange -> exchange.send(broken.get() ? 500 : 200, ""));
                LocalHealthChecks checks = new LocalHealthChecks(changes::add)) {
            checks.apply(List.of(application(endpoint, 2)));
            await().until(() -> endpoint.requests() >= 2);
            broken.set(true);
            assertThat(change().healthy()).isFalse();
            checks.apply(List.of());

            assertThat(change().healthy()).isTrue();
        }
    }
}
