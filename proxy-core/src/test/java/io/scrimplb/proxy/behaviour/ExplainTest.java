package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.explain.Explanation;
import io.scrimplb.proxy.explain.Explanation.EndpointStep;
import io.scrimplb.proxy.explain.Explanation.Fate;
import io.scrimplb.proxy.explain.Explanation.FilterStep;
import io.scrimplb.proxy.explain.Explanation.RouteStep;
import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CertificateSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the proxy says about a request is what it does with it. */
class ExplainTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint a = proxy.with(HttpEndpoint.named("a"));
    private final HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));

    private Explanation explain(String url, String... headers) {
        return proxy.server()
                .explain(
                        HypotheticalRequest.of(url, "GET", List.of(headers), InetAddress.getLoopbackAddress()),
                        UnaryOperator.identity());
    }

    private String web(String scheme, String host, String target) {
        return scheme + "://" + host + ":" + proxy.web().getPort() + target;
    }

    private SpecBuilder app(SpecBuilder spec, String name, HttpEndpoint endpoint, FilterSpec... filters) {
        return spec.upstream(
                new UpstreamSpec(name, BalancePolicy.P2C, List.of(SpecBuilder.endpoint(endpoint.address(), 100, false)))
                        .with(filters));
    }

    @Test
    void theAnswerAndTheApplicationAreThoseOfARealRequest() throws IOException {
        SpecBuilder spec = SpecBuilder.web().upstream("gone").queue(SpecBuilder.NO_WAITING);
        app(spec, "site", a, new HstsSpec(Duration.ofDays(1), false), new BodyLimitFilter(1000));
        app(spec, "api", b);
        app(spec, "closed", a, new AllowSpec(List.of("10.0.0.0/8")));
        app(spec, "maintained", a, new MaintenanceSpec("back at noon", Optional.empty(), List.of()));
        spec.upstream(
                "off",
                BalancePolicy.P2C,
                new EndpointSpec("m", a.address(), 100, false, false, AdminState.DISABLED, ""));
        proxy.start(spec.route("a.test", "/", "site")
                .route("a.test", "/api", "api")
                .route("*.a.test", "/", "api")
                .route("closed.test", "/", "closed")
                .route("maintained.test", "/", "maintained")
                .route("off.test", "/", "off")
                .route("gone.test", "/", "gone"));
        String loop = "CDN-Loop: " + "scrimp, ".repeat(20) + "scrimp";
        record Case(String host, String target, String... headers) {}

        for (Case one : List.of(
                new Case("a.test", "/"),
                new Case("A.Test", "/index?q=1"),
                new Case("a.test", "/api/v1"),
                new Case("a.test", "/apis"),
                new Case("x.a.test", "/"),
                new Case("a.test", "/api/../x"),
                new Case("a.test", "/%zz"),
                new Case("other.test", "/"),
                new Case("-", "/"),
                new Case("..", "/"),
                new Case("closed.test", "/"),
                new Case("maintained.test", "/"),
                new Case("off.test", "/"),
                new Case("gone.test", "/"),
                new Case("a.test", "/", loop),
                new Case("a.test", "/", "Content-Length: 0", "Transfer-Encoding: chunked"))) {
            Explanation explained = explain(web("http", one.host(), one.target()), one.headers());
            RawResponse real;
            try (var client = proxy.client()) {
                real = client.get(one.host(), one.target(), one.headers());
            }

            boolean forwarded = explained.fate().kind() == Fate.Kind.FORWARDED;
            assertThat(forwarded ? 200 : explained.fate().status())
                    .as("%s%s %s", one.host(), one.target(), explained)
                    .isEqualTo(real.status());
            if (forwarded) {
                String application = explained.upstream().orElseThrow().application();
                assertThat(application.equals("site") ? "a" : "b").isEqualTo(real.text());
                assertThat(explained.route().orElseThrow().application()).isEqualTo(application);
            }
        }
    }

    @Test
    void theRouteIsNamedWithTheNextBest() {
        proxy.start(SpecBuilder.web()
                .upstream("site", a.address())
                .upstream("api", b.address())
                .route("a.test", "/", "site")
                .route("a.test", "/api/v1", "api")
                .route("*.test", "/", "api")
                .route("b.test", "/", "api"));

        Explanation explained = explain(web("http", "a.test", "/api/v2"));

        assertThat(explained.route()).contains(new RouteStep("a.test", "/", "site", true));
        assertThat(explained.otherRoutes())
                .containsExactly(
                        new RouteStep("*.test", "/", "api", true), new RouteStep("a.test", "/api/v1", "api", false));
    }

    @Test
    void explainingUsesUpNoRateAndNoTurn() throws IOException {
        proxy.start(SpecBuilder.webTo(a.address(), b.address()).filters(new RateLimitSpec(4, Duration.ofHours(1))));
        String url = web("http", "a.test", "/");
        List<String> answers = new ArrayList<>();

        for (int i = 0; i < 4; i++) {
            assertThat(explain(url).fate().kind()).isEqualTo(Fate.Kind.FORWARDED);
            assertThat(explain(url).upstream().orElseThrow().endpoints())
                    .extracting(endpoint -> endpoint.share().orElseThrow())
                    .containsExactly(0.5, 0.5);
            answers.add(proxy.client().get("a.test", "/").text());
        }

        assertThat(answers).containsExactly("a", "b", "a", "b");
        assertThat(explain(url).fate().status()).isEqualTo(429);
        assertThat(explain(url).filters())
                .filteredOn(filter -> !filter.passes())
                .extracting(FilterStep::name)
                .containsExactly("rate-limit");
        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(429);
    }

    @Test
    void theCertificateIsTheOneThatClientsAreShown() throws IOException {
        CertificateSpec first = TestAuthority.SHARED.ec("first.test", "127.0.0.1");
        CertificateSpec wildcard = TestAuthority.SHARED.rsa("*.wild.test");
        CertificateSpec exact = TestAuthority.SHARED.ec384("a.wild.test");
        proxy.start(SpecBuilder.bare()
                .tls()
                .certificates(first, wildcard, exact)
                .upstream("app", a.address())
                .route("*", "/", "app"));

        for (String host : List.of("first.test", "a.wild.test", "b.wild.test", "c.b.wild.test", "other.test")) {
            var explained = explain(web("https", host, "/"));
            var certificate = explained.certificate().orElseThrow();
            var shown = TlsClient.asking(host).shown(proxy.web());

            assertThat(certificate.expires()).isEqualTo(shown.getNotAfter().toInstant());
            assertThat(List.of(first, wildcard, exact))
                    .filteredOn(spec -> spec.chain().get(0).equals(shown))
                    .extracting(CertificateSpec::name)
                    .containsExactly(certificate.name());
            assertThat(certificate.matches())
                    .as(host)
                    .isEqualTo(!List.of("c.b.wild.test", "other.test").contains(host));
            assertThat(explained.advice()).hasSize(certificate.matches() ? 0 : 1);
        }
        assertThat(explain(web("https", "127.0.0.1", "/"))
                        .certificate()
                        .orElseThrow()
                        .matches())
                .isTrue();
        assertThat(explain(web("https", "127.0.0.2", "/"))
                        .certificate()
                        .orElseThrow()
                        .matches())
                .isFalse();
    }

    @Test
    void aWrongPortOrSchemeLeadsToTheRightOne() {
        proxy.start(SpecBuilder.web()
                .https("secure", SpecBuilder.anyPort())
                .certificates(TestAuthority.SHARED.ec("a.test"))
                .redirect("redirect", 443)
                .upstream("app", a.address())
                .route("a.test", "/", "app")
                .route("secure", "s.test", "/", "app"));
        String plain = web("http", "a.test", "/x");
        int secure = proxy.address("secure").getPort();

        Explanation closed = explain("http://a.test:1/x");
        assertThat(closed.fate().kind()).isEqualTo(Fate.Kind.NO_CONNECTION);
        assertThat(closed.listener()).isEmpty();
        assertThat(closed.advice()).containsExactly("Use " + plain + ", where app is served.");

        Explanation noTls = explain(web("https", "a.test", "/x"));
        assertThat(noTls.fate().kind()).isEqualTo(Fate.Kind.NO_HANDSHAKE);
        assertThat(noTls.advice()).containsExactly("Use " + plain + ", where app is served.");

        Explanation clear = explain("http://s.test:" + secure + "/");
        assertThat(clear.fate().status()).isEqualTo(400);
        assertThat(clear.advice()).containsExactly("Use https://s.test:" + secure + "/, where app is served.");

        Explanation elsewhere = explain("https://a.test:" + secure + "/x");
        assertThat(elsewhere.fate().status()).isEqualTo(404);
        assertThat(elsewhere.advice()).containsExactly("Use " + plain + ", where app is served.");

        Explanation redirected =
                explain("http://s.test:" + proxy.address("redirect").getPort() + "/y?z");
        assertThat(redirected.fate().status()).isEqualTo(301);
        assertThat(redirected.fate().location()).contains("https://s.test/y?z");
    }

    @Test
    void rawConnectionsAreExplainedToo() {
        proxy.start(SpecBuilder.bare()
                .tls()
                .upstream("db", ConnectionSpec.of(EndpointProtocol.RAW), a.address())
                .tcp("raw", "db")
                .passthrough("raw.test", "db"));

        for (String url : List.of("tcp://db.test:" + proxy.address("raw").getPort(), web("https", "raw.test", "/"))) {
            Explanation explained = explain(url);

            assertThat(explained.fate().kind()).as(url).isEqualTo(Fate.Kind.FORWARDED);
            assertThat(explained.upstream().orElseThrow().endpoints())
                    .extracting(EndpointStep::share)
                    .allMatch(share -> share.orElseThrow() == 1);
        }
        assertThat(explain(web("https", "other.test", "/")).fate().kind()).isEqualTo(Fate.Kind.NO_HANDSHAKE);
    }
}
