package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An endpoint gets requests only after it has passed a health check. No regular check comes during these tests. */
class FirstCheckTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final AtomicInteger status = new AtomicInteger(200);
    private final HttpEndpoint starter =
            proxy.with(HttpEndpoint.start(exchange -> exchange.send(status.get(), "starter", "Connection: close")));
    private final HttpEndpoint steady = proxy.with(HttpEndpoint.named("steady"));

    private EndpointSpec starter(AdminState state, String version) {
        return new EndpointSpec("starter", starter.address(), 100, false, false, state, version);
    }

    private static SpecBuilder checking(String path, EndpointSpec... endpoints) {
        HealthCheckSpec check = new HealthCheckSpec(path, Duration.ofHours(1), NEVER, 1, 3);
        return SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoints))
                        .with(new EndpointPolicy(Optional.of(check), 50, Duration.ZERO)))
                .route("*", "/", "app");
    }

    private EndpointSpec steady() {
        return SpecBuilder.endpoint(steady.address(), 100, false);
    }

    private SpecBuilder both() {
        return checking("/healthz", starter(AdminState.ENABLED, "1"), steady());
    }

    private void assertOnlySteadyServes() throws IOException {
        RawClient client = proxy.client();
        for (int i = 0; i < 10; i++) {
            assertThat(client.get("a.test", "/").text()).isEqualTo("steady");
        }
    }

    private void awaitStarterServes() {
        RawClient client = proxy.client();
        await().until(() -> client.get("a.test", "/").text().equals("starter"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterAStartOfTheProxy(boolean tunnel) throws IOException {
        status.set(503);
        (tunnel ? proxy.throughTunnel() : proxy).start(both());
        assertOnlySteadyServes();

        status.set(200);
        awaitStarterServes();
    }

    @ParameterizedTest
    @ValueSource(strings = {"absent", "other version", "other check", "DRAINING", "DISABLED"})
    void afterAChange(String before) throws IOException {
        proxy.start(
                switch (before) {
                    case "absent" -> checking("/healthz", steady());
                    case "other version" -> checking("/healthz", starter(AdminState.ENABLED, "0"), steady());
                    case "other check" -> checking("/old", starter(AdminState.ENABLED, "1"), steady());
                    default -> checking("/healthz", starter(AdminState.valueOf(before), "1"), steady());
                });
        await().until(proxy.server().healthChecks()::areAllChecked);
        status.set(503);

        proxy.swap(both());

        assertOnlySteadyServes();
    }

    @Test
    void afterARestartOfTheApplication() throws IOException {
        proxy.start(both());
        awaitStarterServes();
        starter.stopAccepting();
        RawClient client = proxy.client();
        await().until(() -> client.get("a.test", "/").status() == 200
                && !proxy.server().failing().isEmpty());

        status.set(503);
        starter.acceptAgain();
        proxy.advanceUntil(() -> proxy.server().failing().isEmpty());

        assertOnlySteadyServes();
    }

    @Test
    void withACheckOfItsOwn() throws IOException {
        status.set(503);
        HealthCheckSpec own = new HealthCheckSpec("/up", Duration.ofHours(1), NEVER, 1, 3);
        EndpointSpec checked = new EndpointSpec(
                "starter",
                starter.address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.of(own));
        proxy.start(SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(checked, steady())))
                .route("*", "/", "app"));

        assertOnlySteadyServes();
        status.set(200);
        awaitStarterServes();
    }

    @Test
    void aRestartBetweenTwoChecksIsNoticedAtTheFirst503() throws IOException {
        proxy.start(both());
        awaitStarterServes();

        status.set(503);
        awaitStarterServes();

        await().until(() -> !proxy.server().unhealthy().isEmpty());
        assertOnlySteadyServes();
    }

    @Test
    @Tag(Part.TIMING)
    void lateChecksSteerNewClientsButEndNoSession() throws IOException {
        proxy.inRealTime();
        HttpEndpoint busy = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/healthz") && status.get() == 0) {
                exchange.connectionEnded();
            } else {
                exchange.send(exchange.target().equals("/") ? 200 : status.get(), "busy");
            }
        }));
        HealthCheckSpec check = new HealthCheckSpec("/healthz", Duration.ofMillis(50), Duration.ofMillis(500), 2, 2);
        proxy.start(SpecBuilder.web()
                .upstream(new UpstreamSpec(
                                "app",
                                new BalancePolicy.Sticky(BalancePolicy.ROUND_ROBIN),
                                List.of(SpecBuilder.endpoint(busy.address(), 100, false), steady()))
                        .with(new EndpointPolicy(Optional.of(check), 50, Duration.ZERO)))
                .route("*", "/", "app"));
        RawClient client = proxy.client();
        String cookie = "Cookie: "
                + await().until(
                                () -> client.get("a.test", "/"),
                                response -> response.text().equals("busy"))
                        .head()
                        .value("Set-Cookie")
                        .replaceFirst(";.*", "");

        status.set(0);
        await().until(() -> !proxy.server().unhealthy().isEmpty());
        assertOnlySteadyServes();
        assertThat(client.get("a.test", "/", cookie).text()).isEqualTo("busy");

        status.set(500);
        await().until(() -> client.get("a.test", "/", cookie).text().equals("steady"));
    }

    @Test
    void anEndpointThatIsOnlySuspectedComesFirst() throws IOException {
        status.set(503);
        proxy.start(checking(
                "/healthz", starter(AdminState.ENABLED, "1"), SpecBuilder.endpoint(steady.address(), 100, true)));

        assertOnlySteadyServes();
    }

    private int waiting() {
        return proxy.server().traffic().conditions().iterator().next().waiting();
    }

    /** The longer time is a pause of the process, which outlasts the queue's timeout. */
    @ParameterizedTest
    @CsvSource({"0, 1", "10, 1", "10, 15"})
    void aSlowFirstCheckOfTheOnlyEndpointFailsNoRequest(int queueSize, int seconds) throws IOException {
        HttpEndpoint only = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/")) {
                exchange.send(200, "served");
            } else {
                exchange.connectionEnded();
            }
        }));
        proxy.start(checking("/healthz", SpecBuilder.endpoint(only.address(), 100, false))
                .queue(new QueueSpec(Integer.MAX_VALUE, queueSize, Duration.ofSeconds(2))));

        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().until(() -> only.clientRequests() + waiting() == 1);
        proxy.advance(Duration.ofSeconds(seconds));

        assertThat(client.response().text()).isEqualTo("served");
    }
}
