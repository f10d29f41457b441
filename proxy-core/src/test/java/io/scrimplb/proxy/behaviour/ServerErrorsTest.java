package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.FailingEndpoint;
import io.scrimplb.proxy.health.EjectionReason;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.BalancePolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** One of two endpoints responds with server errors. */
final class ServerErrorsTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    @Test
    void aFewClientsCannotEjectAnEndpointWhoseHomePageWorks() throws IOException {
        causeErrors(9, "/broken"::equals);

        await().during(Duration.ofSeconds(1))
                .failFast(() -> !proxy.server().failing().isEmpty())
                .until(() -> proxy.server().failing().isEmpty());
    }

    @Test
    void aFewClientsAreEnoughIfTheHomePageFailsToo() throws IOException {
        causeErrors(3, target -> true);

        awaitEjection();
    }

    @Test
    void errorsOfManyClientsNeedNoConfirmation() throws IOException {
        causeErrors(12, "/broken"::equals);

        awaitEjection();
    }

    private void causeErrors(int clients, Predicate<String> fails) throws IOException {
        HttpEndpoint faulty = proxy.with(
                HttpEndpoint.start(exchange -> exchange.send(fails.test(exchange.target()) ? 500 : 200, "")));
        HttpEndpoint good = proxy.with(HttpEndpoint.named("good"));
        proxy.start(SpecBuilder.web()
                .upstream(
                        "app",
                        BalancePolicy.ROUND_ROBIN,
                        SpecBuilder.endpoint(faulty.address(), 1, false),
                        SpecBuilder.endpoint(good.address(), 1, false))
                .route("*", "/", "app"));
        for (int i = 1; i <= clients; i++) {
            InetAddress from = InetAddress.getByName("127.0.1." + i);
            RawClient client = proxy.with(RawClient.over(
                    new Socket(proxy.web().getAddress(), proxy.web().getPort(), from, 0)));
            for (int request = 0; request < 4; request++) {
                client.get("a.test", "/broken");
            }
        }
    }

    private void awaitEjection() {
        await().untilAsserted(() -> assertThat(proxy.server().failing())
                .extracting(FailingEndpoint::reason)
                .containsExactly(EjectionReason.ERRORS));
    }
}
