package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Endpoints that the operator takes out of service. */
class AdminStateTest {
    private static final Duration SHORT = Duration.ofMillis(50);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().loops(2);

    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final HttpEndpoint a = proxy.with(HttpEndpoint.start(exchange -> {
        if (exchange.target().equals("/slow")) {
            released.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
        }
        exchange.send(200, "a");
    }));
    private final HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));

    @Test
    void aDrainingEndpointGetsNoNewRequestsAndTheStatusCountsThoseInFlight() throws Exception {
        proxy.start(spec(AdminState.ENABLED, AdminState.ENABLED));
        RawClient slow = proxy.client();
        // Whichever endpoint has the turn, one of the two requests reaches the slow one.
        slow.head("GET /slow HTTP/1.1", "Host: a.test");
        RawClient other = proxy.client().head("GET /slow HTTP/1.1", "Host: a.test");
        await().until(() -> a.clientRequests() == 1 && b.clientRequests() == 1);

        proxy.swap(spec(AdminState.DRAINING, AdminState.ENABLED));

        assertThat(answers()).containsExactly("b");
        assertThat(condition(0).facts()).containsOnlyKeys(EndpointFact.DRAINING);
        assertThat(condition(0).inFlight()).isEqualTo(1);
        released.complete(null);
        assertThat(Set.of(slow.response().text(), other.response().text())).containsExactlyInAnyOrder("a", "b");
        await().until(() -> condition(0).inFlight() == 0);

        proxy.swap(spec(AdminState.ENABLED, AdminState.ENABLED));
        assertThat(answers()).containsExactlyInAnyOrder("a", "b");
        assertThat(condition(0).facts()).isEmpty();
    }

    @Test
    void requestsDoNotWaitForEndpointsThatAreAllDisabled() throws Exception {
        proxy.start(spec(AdminState.DISABLED, AdminState.DISABLED).queue(new QueueSpec(1, 100, Duration.ofHours(1))));

        RawResponse response = proxy.client().get("a.test", "/");

        assertThat(response.status()).isEqualTo(503);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("no-endpoint");
        assertThat(a.requests() + b.requests()).isZero();
    }

    @Test
    void aDisabledEndpointIsNotCheckedAndADrainingOneIs() {
        proxy.start(spec(AdminState.DISABLED, AdminState.DRAINING));

        await().until(() -> b.requests() > 3);

        assertThat(a.connections()).isZero();
        assertThat(condition(0).facts()).containsOnlyKeys(EndpointFact.DISABLED);
    }

    private SpecBuilder spec(AdminState first, AdminState second) {
        HealthCheckSpec check = new HealthCheckSpec("/", SHORT, NEVER, 1, 1);
        UpstreamSpec upstream =
                new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoint(a, first), endpoint(b, second)));
        boolean checked = first == AdminState.DISABLED && second == AdminState.DRAINING;
        return SpecBuilder.web()
                .upstream(checked ? upstream.with(new EndpointPolicy(Optional.of(check), 50, Duration.ZERO)) : upstream)
                .route("*", "/", "app");
    }

    private static EndpointSpec endpoint(HttpEndpoint endpoint, AdminState state) {
        return new EndpointSpec("member", endpoint.address(), 100, false, false, state, "");
    }

    private UpstreamCondition.OfEndpoint condition(int endpoint) {
        return proxy.server()
                .traffic()
                .conditions()
                .iterator()
                .next()
                .endpoints()
                .get(endpoint);
    }

    /** Who answers eight requests. */
    private Set<String> answers() throws IOException {
        Set<String> answers = new HashSet<>();
        try (RawClient client = RawClient.connect(proxy.entry())) {
            for (int i = 0; i < 8; i++) {
                answers.add(client.get("a.test", "/").text());
            }
        }
        return answers;
    }
}
