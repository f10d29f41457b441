package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An application that the operator has closed for a while. */
class MaintenanceTest {
    private static final String MESSAGE = "back at \"noon\" <b>& better</b>";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("a"));

    private void start(String message, Optional<Instant> until, String... allowed) {
        proxy.start(SpecBuilder.webTo(endpoint.address())
                .filters(new MaintenanceSpec(message, until, List.of(allowed)))
                .trusted("127.0.0.0/8"));
    }

    @Test
    void clientsGetTheMessageAndTheTimeUntilTheEnd() throws Exception {
        Instant end = Instant.now().plusSeconds(600);
        start(MESSAGE, Optional.of(end));

        RawResponse page = proxy.client().get("a.test", "/");
        RawResponse json = proxy.client().get("a.test", "/", "Accept: application/json");

        assertThat(page.status()).isEqualTo(503);
        assertThat(page.head().value("X-Scrimp-Error")).isEqualTo("maintenance");
        assertThat(Long.parseLong(page.head().value("Retry-After")))
                .isBetween(Duration.between(Instant.now(), end).toSeconds() - 1, 601L);
        assertThat(page.text())
                .contains("<h1 dir=\"auto\">back at &quot;noon&quot; &lt;b&gt;&amp; better&lt;/b&gt;</h1>")
                .doesNotContain("<b>", "Service Unavailable");
        assertThat(json.text()).contains("\"message\":\"back at \\\"noon\\\" <b>& better</b>\"");
        assertThat(endpoint.requests()).isZero();
    }

    @Test
    void itEndsByItself() throws Exception {
        start("", Optional.of(Instant.now().plusMillis(300)));

        await().until(() -> proxy.client().get("a.test", "/").status() == 200);
    }

    @ParameterizedTest
    @CsvSource({"+1000000000-12-31T23:59:59.999999999Z, 503", "-1000000000-01-01T00:00:00Z, 200"})
    void theEndMayBeAnyTime(Instant end, int status) throws Exception {
        start("", Optional.of(end));

        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(status);
    }

    @Test
    void allowedClientsStillReachTheApplication() throws Exception {
        start("", Optional.empty(), "192.0.2.0/24");

        assertThat(proxy.client()
                        .get("a.test", "/", "X-Forwarded-For: 192.0.2.7")
                        .text())
                .isEqualTo("a");
        RawResponse other = proxy.client().get("a.test", "/", "X-Forwarded-For: 198.51.100.7");
        assertThat(other.status()).isEqualTo(503);
        assertThat(other.text()).contains("under maintenance");
    }
}
