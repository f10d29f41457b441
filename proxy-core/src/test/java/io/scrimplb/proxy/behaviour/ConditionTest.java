package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Filters with {@code when} and {@code unless}. The filter here refuses everybody, so 403 means that it applies. */
class ConditionTest {
    private static final FilterSpec NOBODY = new AllowSpec(List.of("192.0.2.0/24"));

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.named("app"));

    /** From parts such as {@code paths=/a,/b methods=POST X-Key=secret}. */
    static Condition condition(String parts) {
        Map<String, List<String>> all = new HashMap<>();
        for (String part : parts.split(" ")) {
            all.put(part.split("=", 2)[0], List.of(part.split("=", 2)[1].split(",")));
        }
        Function<String, List<String>> take = key -> Objects.requireNonNullElse(all.remove(key), List.of());
        return new Condition(
                take.apply("domains"),
                take.apply("paths"),
                take.apply("exact"),
                take.apply("suffixes"),
                take.apply("methods"),
                take.apply("clients"),
                all);
    }

    static FilterSpec when(String parts, FilterSpec filter) {
        return new ConditionalSpec(condition(parts), List.of(), filter);
    }

    private void start(FilterSpec... filters) {
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(filters));
    }

    private int status(String request, String header) throws IOException {
        return proxy.client()
                .head(request + " HTTP/1.1", "Host: www.a.test.:80", header == null ? "Accept: */*" : header)
                .responseHead()
                .status();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        paths=/admin              | GET /admin                |                  | 403
        A=*GPTBot*,*x*            | GET /                     | A: (gptbot/1.2)  | 403
        A=*GPTBot*                | GET /                     | A: GPTBot        | 403
        A=*GPTBot*                | GET /                     | A: GPT Bot       | 200
        A=*GPTBot*                | GET /                     |                  | 200
        A=*Bot                    | GET /                     | A: a bot         | 403
        A=*Bot                    | GET /                     | A: bots          | 200
        A=*Bot                    | GET /                     | A: t             | 200
        paths=/admin/             | GET /admin/x?y            |                  | 403
        paths=/admin              | GET /administrator        |                  | 200
        paths=/admin              | GET /x/admin              |                  | 200
        paths=/admin              | GET /ADMIN                |                  | 403
        paths=/admin              | GET //%61dmin//x          |                  | 403
        paths=/admin              | GET http://www.a.test.:80/admin |                  | 403
        paths=/admin              | GET /x/../admin           |                  | 403
        paths=/admin              | GET /x/..;/admin          |                  | 400
        paths=/admin              | GET /admin;x              |                  | 400
        paths=/admin              | GET /;x/admin             |                  | 400
        paths=/admin              | GET /%2561dmin            |                  | 400
        paths=/admin              | GET /admin%5cx            |                  | 400
        paths=/admin              | GET /;jsessionid=1        |                  | 200
        paths=/admin              | GET /api/a%2Fb;c          |                  | 200
        paths=/büro               | GET /b%C3%BCro/x          |                  | 403
        paths=/                   | OPTIONS *                 |                  | 403
        exact=/a*                 | GET /Ab/c                 |                  | 403
        exact=/a                  | GET /a?b                  |                  | 403
        exact=/a                  | GET /A/                   |                  | 403
        exact=/a.php              | GET /a.php/x              |                  | 403
        exact=/a                  | GET /a/b                  |                  | 200
        exact=/a                  | GET /a/;b                 |                  | 400
        exact=/a                  | GET /a;b                  |                  | 400
        paths=/up suffixes=.php   | GET /up/a.php             |                  | 403
        paths=/up suffixes=.php   | GET /up/a.PHP/x.jpg       |                  | 403
        paths=/up suffixes=.php   | GET /up/a.%70hp;x         |                  | 403
        paths=/up suffixes=.php   | GET /up/a.%2570hp.%20     |                  | 403
        paths=/up suffixes=.php   | GET /up/a.jpg?b.php       |                  | 200
        paths=/up suffixes=.php   | GET /a.php                |                  | 200
        methods=GET               | HEAD /                    |                  | 403
        methods=PUT,DELETE        | DELETE /                  |                  | 403
        methods=DELETE            | GET /x/../y               |                  | 200
        domains=*.a.test          | GET /                     |                  | 403
        domains=WWW.a.test        | GET /                     |                  | 403
        domains=a.test,*.b.test   | GET /                     |                  | 200
        clients=127.0.0.0/8       | GET /                     |                  | 403
        clients=10.0.0.0/8        | GET /                     | X-Forwarded-For: 10.0.0.1 | 403
        clients=10.0.0.0/8        | GET /                     | X-Forwarded-For: 192.0.2.1 | 200
        X-Kind=bot*               | GET /                     | x_kind: Bot/1    | 403
        X-Kind=bot*               | GET /                     | X-Kind: bot      | 403
        X-Kind=bot                | GET /                     | X-Kind: cat      | 200
        methods=DELETE            | delete /                  |                  | 403
        X-Kind=*                  | GET /                     |                  | 200
        X-Kind=bot                | GET /                     | X-Kind: robot    | 200
        """)
    void whenSelectsRequestsInEverySpelling(String parts, String request, String header, int status)
            throws IOException {
        start(when(parts, NOBODY));

        assertThat(status(request, header)).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        paths=/api                | GET /api/x                |                  | 200
        paths=/api                | GET /API/x                |                  | 403
        paths=/api                | GET /api/../admin         |                  | 403
        paths=/api                | GET /api/..%3b/admin      |                  | 400
        paths=/api                | GET /api%2fx              |                  | 400
        paths=/api                | GET /admin/../api         |                  | 200
        exact=/health             | GET /health               |                  | 200
        exact=/health             | GET /HEALTH               |                  | 403
        exact=/health             | GET /health/              |                  | 403
        exact=/pub*               | GET /public/x             |                  | 200
        exact=/pub*               | GET /PUBLIC/x             |                  | 403
        exact=/pub*               | GET /pux                  |                  | 403
        methods=GET               | POST /                    |                  | 403
        methods=OPTIONS           | options /                 |                  | 403
        suffixes=.php             | GET /a.php/x              |                  | 200
        suffixes=.css             | GET /.php/a.css           |                  | 403
        suffixes=.css             | GET /a.css                |                  | 200
        suffixes=.css             | GET /admin.php/a.css      |                  | 403
        suffixes=.css             | GET /a.css/admin          |                  | 403
        suffixes=.css             | GET /admin;.css           |                  | 403
        suffixes=.css             | GET /admin%3f.css         |                  | 403
        suffixes=.css             | GET /%2fa.css             |                  | 403
        suffixes=.css             | GET /admin%252ecss        |                  | 403
        X-Key=secret              | GET /                     | x-key: secret    | 200
        X-Key=secret              | GET /                     | X_Key: secret    | 403
        X-Key=secret              | GET /                     | X-Key: Secret    | 403
        X-Key=secret              | GET /                     | X-Key: secrets   | 403
        X-Real-IP=10.0.0.1        | GET /                     | X-Real-IP: 10.0.0.1 | 403
        """)
    void unlessExemptsOnlyWhatCertainlyFits(String parts, String request, String header, int status)
            throws IOException {
        start(new ConditionalSpec(Condition.ALWAYS, List.of(condition("methods=PURGE"), condition(parts)), NOBODY));

        assertThat(status(request, header)).isEqualTo(status);
    }

    @Test
    void aConditionSeesOnlyTheLineOfAForwardingHeaderThatTheApplicationGets() throws IOException {
        proxy.start(SpecBuilder.webTo(proxy.with(HttpEndpoint.named("app")).address())
                .filters(new ConditionalSpec(Condition.ALWAYS, List.of(condition("X-Forwarded-Ssl=on")), NOBODY))
                .trusted("127.0.0.0/8")
                .trusted("::1/128"));
        String on = "X-Forwarded-Ssl: on";
        String off = "X-Forwarded-Ssl: off";

        assertThat(proxy.client().get("a.test", "/", on, off).status()).isEqualTo(403);
        assertThat(proxy.client().get("a.test", "/", off, on).status()).isEqualTo(200);
    }

    @Test
    void aConditionSeesTheRequestBeforeOtherFiltersChangeIt() throws IOException {
        start(
                new HeadersSpec(
                        new HeaderEditSpec(Map.of("X-Key", "secret"), Map.of(), List.of()), HeaderEditSpec.NONE),
                new ConditionalSpec(Condition.ALWAYS, List.of(condition("X-Key=secret")), NOBODY));

        assertThat(status("GET /", null)).isEqualTo(403);
    }

    @Test
    void conditionalHeadersAreAlsoSetOnTheRefusalOfAnEarlierFilter() throws IOException {
        HeaderEditSpec cors = new HeaderEditSpec(Map.of("X-Cors", "yes"), Map.of(), List.of());
        start(NOBODY, when("paths=/api", new HeadersSpec(HeaderEditSpec.NONE, cors)));

        assertThat(proxy.client().get("a.test", "/api").head().all("X-Cors")).containsExactly("yes");
        assertThat(proxy.client().get("a.test", "/").head().all("X-Cors")).isEmpty();
    }

    @Test
    void denyWinsOverAllow() throws IOException {
        start(new AllowSpec(List.of("127.0.0.0/8")), new DenySpec(List.of("127.0.0.1")));

        assertThat(status("GET /", null)).isEqualTo(403);
    }

    @ParameterizedTest
    @CsvSource({
        "domains=db.test, db.test., false",
        "domains=db.test, other.test, true",
        "domains=db.test, '', true",
        "clients=10.0.0.0/8, '', true",
        "clients=127.0.0.1, '', false",
        "paths=/, db.test, true"
    })
    void aRawConnectionIsJudgedByItsClientAndServerName(String parts, String host, boolean admitted) {
        FilterChain chain = FilterChain.compile(
                List.of(when(parts, new DenySpec(List.of("127.0.0.0/8")))), null, new ClientRates());

        assertThat(chain.admits(InetAddress.getLoopbackAddress(), host)).isEqualTo(admitted);
    }

    @ParameterizedTest
    @CsvSource({
        "domains=open.test, open.test, false",
        "domains=open.test, closed.test, true",
        "domains=open.test paths=/public, open.test, true",
        "domains=open.test clients=10.0.0.0/8, open.test, true",
        "domains=open.test, other.example, false"
    })
    void aHandshakeAsksForAClientCertificateIfAnyRequestForItsHostMayNeedOne(String unless, String host, boolean asks) {
        FilterSpec certificate = new ClientCertificateSpec(List.of(TestAuthority.SHARED.certificate()));
        FilterSpec filter = new ConditionalSpec(condition("domains=*.test"), List.of(condition(unless)), certificate);

        assertThat(FilterChain.compile(List.of(filter), null, new ClientRates()).needsClientCertificate(host))
                .isEqualTo(asks);
    }

    @Test
    void theNumberOfConditionsAndSuffixesIsLimited() {
        FilterSpec many =
                new ConditionalSpec(Condition.ALWAYS, Collections.nCopies(128, condition("paths=/a")), NOBODY);

        assertThat(FilterChain.fault(many)).contains("more than 128 conditions");
        assertThat(FilterChain.fault(when("suffixes=" + ".a,".repeat(129), NOBODY)))
                .contains("128 suffixes");
    }
}
