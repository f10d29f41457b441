package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.testing.Hellos;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Which requests reach a log although they never reach their application. */
class LoggedRequestsTest {
    private static final String SECURE = "secure";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint endpoint = proxy.with(RecordingEndpoint.start());

    private SpecBuilder site(FilterSpec... filters) {
        return SpecBuilder.bare()
                .redirect(SpecBuilder.WEB, 443)
                .https(SECURE, SpecBuilder.anyPort())
                .certificates(TestAuthority.SHARED.ec("a.test"))
                .upstream("app", endpoint.address())
                .filters(filters)
                .route(SECURE, "a.test", "/", "app");
    }

    @Test
    void anApplicationThatLogsNothingIsNotLoggedByItsRedirectToHttps() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(site(LogFilter.OFF));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/private").status()).isEqualTo(301);
        client.get("b.test", "/other");

        assertThat(log.next().path()).isEqualTo("/other");
    }

    @Test
    void anApplicationThatLogsNothingIsNotLoggedWhenAnEarlierFilterRefuses() throws Exception {
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.web()
                .upstream("app", endpoint.address())
                .filters(new AllowSpec(List.of("192.0.2.0/24")), LogFilter.OFF)
                .route("a.test", "/", "app"));
        RawClient client = proxy.client();

        assertThat(client.get("a.test", "/private").status()).isEqualTo(403);
        assertThat(proxy.client().get("a.test", "/private/%00").status()).isEqualTo(400);
        client.get("b.test", "/other");

        assertThat(log.next().path()).isEqualTo("/other");
    }

    @Test
    void theRedirectOfAMistypedDomainIsUnrouted() throws Exception {
        RecordingAccessLog log = proxy.logged().onlyTrouble();
        proxy.start(site());
        RawClient client = proxy.client();

        client.get("a.test", "/");
        assertThat(client.get("typo.test", "/").status()).isEqualTo(301);

        assertThat(log.next().host()).isEqualTo("typo.test");
    }

    @Test
    void theHandshakeForAMistypedDomainIsUnrouted() throws Exception {
        RecordingAccessLog log = proxy.logged().onlyTrouble();
        proxy.start(site());

        try (RawClient client = TlsClient.asking("a.test").connect(proxy.address(SECURE))) {
            assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        }
        proxy.with(RawClient.connect(proxy.address(SECURE)))
                .send(Hellos.browser("typo.test").record());

        AccessRecord typo = log.next();
        assertThat(typo.host()).isEqualTo("typo.test");
        assertThat(typo.error()).isEqualTo(ErrorCause.UNKNOWN_HOST);
    }

    @Test
    void anAbbreviatedRecordHasTheUserAgentAndTheReferrer() throws Exception {
        RecordingAccessLog log = proxy.logged().onlyTrouble();
        proxy.start(SpecBuilder.web().upstream("app", endpoint.address()).route("a.test", "/", "app"));

        proxy.client().get("b.test", "/", "User-Agent: " + "x".repeat(1_000), "Referer: https://c.test/");

        AccessRecord request = log.next();
        assertThat(request.userAgent()).isEqualTo("x".repeat(256));
        assertThat(request.referer()).isEqualTo("https://c.test/");
    }
}
