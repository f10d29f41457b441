package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.TraceFilter;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The filters that an application can have. */
class RouteFilterTest {
    private static final Duration HOUR = Duration.ofHours(1);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private volatile MessageHead seen;

    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
        seen = exchange.head();
        exchange.send(
                200, exchange.head().all("X-Team") + " " + exchange.body().readAllBytes().length, "Server: secret/1.0");
    }));

    private void start(FilterSpec... filters) {
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(filters).trusted("127.0.0.0/8"));
    }

    private int status(String... lines) throws Exception {
        return proxy.client().get("a.test", "/", lines).status();
    }

    private long errors(ErrorCause cause) {
        proxy.awaitNothingInFlight();
        return proxy.server().traffic().applications().stream()
                .filter(application -> application.application().equals("app"))
                .mapToLong((ApplicationCounters application) -> application.errors(cause))
                .sum();
    }

    @Test
    void aClientOverItsRateGets429AndTheOthersAreServed() throws Exception {
        start(new RateLimitSpec(2, HOUR));
        RawClient greedy = proxy.client();
        String from = "X-Forwarded-For: 192.0.2.1";
        assertThat(greedy.get("a.test", "/", from).status()).isEqualTo(200);
        assertThat(greedy.get("a.test", "/", from).status()).isEqualTo(200);

        RawResponse refused = greedy.get("a.test", "/", from);

        assertThat(refused.status()).isEqualTo(429);
        assertThat(Integer.parseInt(refused.head().value("Retry-After"))).isBetween(1790, 1801);
        assertThat(status("X-Forwarded-For: 192.0.2.2")).isEqualTo(200);
        assertThat(errors(ErrorCause.RATE_LIMIT)).isEqualTo(1);
        assertThat(endpoint.requests()).isEqualTo(3);
    }

    @Test
    void aClientRegainsItsRequestsAtTheRateOfTheLimit() throws Exception {
        start(new RateLimitSpec(6, Duration.ofMinutes(1), 1, ""));
        RawClient client = proxy.client();
        assertThat(client.get("a.test", "/").status()).isEqualTo(200);

        proxy.stepJustShortOf(Duration.ofSeconds(10));
        assertThat(proxy.client().get("a.test", "/").status()).isEqualTo(429);
        proxy.stepOverLimit();

        assertThat(client.get("a.test", "/").status()).isEqualTo(200);
        assertThat(client.get("a.test", "/").status()).isEqualTo(429);
    }

    @Test
    void aRateCanCountForAHeaderAndSurvivesAChangeOfOtherFilters() throws Exception {
        FilterSpec limit = new RateLimitSpec(1, HOUR, 1, "X-Api-Key");
        start(limit);
        assertThat(status("x-api-key: one")).isEqualTo(200);
        assertThat(status("x-api-key: two")).isEqualTo(200);
        assertThat(status()).as("without the header").isEqualTo(200);

        proxy.swap(SpecBuilder.webTo(endpoint.address()).filters(new BodyLimitFilter(1), limit));

        assertThat(status("X-Api-Key: one")).isEqualTo(429);
        assertThat(status()).isEqualTo(429);
        assertThat(status("X-Api-Key: three")).isEqualTo(200);
    }

    @Test
    void nobodyCanUseUpTheRateOfAnAddressByWritingItsBytesIntoTheHeader() throws Exception {
        start(new RateLimitSpec(1, HOUR, 1, "X-Api-Key"));
        assertThat(status("X-Api-Key: XYZ!")).isEqualTo(200);

        assertThat(status("X-Forwarded-For: 88.89.90.33")).isEqualTo(200);
    }

    @Test
    void onlyFailedRequestsAreLoggedIfTheApplicationWantsThat() throws Exception {
        RecordingAccessLog log = proxy.logged();
        start(new LogFilter(true, 0), new AllowSpec(List.of("10.0.0.0/8")));
        assertThat(status("X-Forwarded-For: 10.0.0.1")).isEqualTo(200);
        assertThat(status("X-Forwarded-For: 192.0.2.1")).as("its own fault").isEqualTo(403);
        proxy.swap(SpecBuilder.webTo(endpoint.address())
                .filters(new LogFilter(true, 0), new MaintenanceSpec("", Optional.empty(), List.of())));
        assertThat(status()).isEqualTo(503);
        assertThat(log.next().error()).isEqualTo(ErrorCause.MAINTENANCE);

        proxy.swap(SpecBuilder.webTo(endpoint.address()).filters(new LogFilter(true, 50)));
        for (int i = 0; i < 100; i++) {
            status();
        }
        proxy.awaitNothingInFlight();

        assertThat(log.size()).as("about half of 100").isBetween(20, 80);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331",
                "traceparent: 00-00000000000000000000000000000000-b7ad6b7169203331-01",
                "traceparent: ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
                "traceparent: 00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01"
            })
    void aRequestWithoutAValidTraceGetsANewOne(String line) throws Exception {
        start(new TraceFilter());

        status(line.isEmpty() ? new String[] {} : new String[] {line, "tracestate: vendor=1"});

        assertThat(seen.all("traceparent"))
                .singleElement(InstanceOfAssertFactories.STRING)
                .matches("00-[0-9a-f]{32}-[0-9a-f]{16}-01")
                .doesNotContain("0af7651916cd43dd");
        assertThat(seen.all("tracestate")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00",
                "01-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-later"
            })
    void aValidTraceIsPassedOnUnchanged(String trace) throws Exception {
        start(new TraceFilter());

        status("traceparent: " + trace, "tracestate: vendor=1");

        assertThat(seen.all("traceparent")).containsExactly(trace);
        assertThat(seen.all("tracestate")).containsExactly("vendor=1");
    }

    @Test
    void aBodyThatIsAnnouncedTooLargeIsNotRead() throws Exception {
        start(new BodyLimitFilter(5));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 6", "Expect: 100-continue");

        assertThat(client.response().status()).isEqualTo(413);

        client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 5").send("12345");
        assertThat(client.response().text()).isEqualTo("[] 5");
        assertThat(endpoint.requests()).isEqualTo(1);
        assertThat(errors(ErrorCause.BODY_TOO_LARGE)).isEqualTo(1);
    }

    @Test
    void aBodyOfUnknownLengthEndsWhenItIsTooLarge() throws Exception {
        start(new BodyLimitFilter(5));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked")
                .send("3\r\n123\r\n2\r\n45\r\n0\r\n\r\n");
        assertThat(client.response().text()).isEqualTo("[] 5");

        client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked")
                .send("3\r\n123\r\n");
        client.send("3\r\n456\r\n");

        assertThat(client.response().status()).isEqualTo(413);
        assertThat(errors(ErrorCause.BODY_TOO_LARGE)).isEqualTo(1);
    }

    @Test
    void earlierChunkedBodiesDoNotCountTowardsTheLimit() throws Exception {
        start(new BodyLimitFilter(5));
        RawClient client = proxy.client();

        for (int i = 0; i < 3; i++) {
            client.head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked")
                    .send("5\r\n12345\r\n0\r\n\r\n");
            assertThat(client.response().text()).isEqualTo("[] 5");
        }
    }

    @Test
    void onlyAllowedNetworksAreServed() throws Exception {
        start(new AllowSpec(List.of("192.0.2.0/24", "2001:db8::/32")));

        assertThat(status("X-Forwarded-For: 192.0.2.200")).isEqualTo(200);
        assertThat(status("X-Forwarded-For: 2001:db8:7::1")).isEqualTo(200);
        assertThat(status("X-Forwarded-For: 192.0.2.1, 203.0.113.9")).isEqualTo(403);
        assertThat(status()).isEqualTo(403);
        assertThat(errors(ErrorCause.NOT_ALLOWED)).isEqualTo(2);
    }

    @Test
    void headersAreChangedAsTheSpecSays() throws Exception {
        start(new HeadersSpec(
                new HeaderEditSpec(Map.of("X-Team", "a"), Map.of(), List.of()),
                new HeaderEditSpec(Map.of(), Map.of("X-Frame-Options", "DENY"), List.of("Server"))));

        RawResponse response = proxy.client().get("a.test", "/", "X-Team: forged", "x-team: twice");

        assertThat(response.text()).isEqualTo("[a] 0");
        assertThat(response.head().all("Server")).isEmpty();
        assertThat(response.head().all("X-Frame-Options")).containsExactly("DENY");
    }

    @Test
    void anApplicationWithAnInvalidFilterIsNotServed() throws Exception {
        assertThat(proxy.startWith(SpecBuilder.webTo(endpoint.address())
                        .filters(new AllowSpec(List.of("not.an.address")))
                        .build()))
                .singleElement()
                .satisfies(problem -> assertThat(problem.message()).contains("not.an.address"));

        assertThat(status()).isEqualTo(503);
        assertThat(endpoint.requests()).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "203.0.113.5:41000|203.0.113.5",
                "[2001:db8::5]:41000|2001:db8::5",
                "[2001:db8::5]|2001:db8::5",
                "\"[2001:db8::5]:1\"|2001:db8::5",
                "2001:db8::5:80|2001:db8::5:80",
                "2001:db8:0:0:0:0:0:5:41000|2001:db8::5",
                "fe80::5%eth0|fe80::5",
                "::ffff:203.0.113.5|203.0.113.5",
                "[::ffff:cb00:7105]:80|203.0.113.5",
                "::ffff:203.0.113.5:41000|203.0.113.5",
                "unknown, 203.0.113.5,,127.0.0.9:80 ,|203.0.113.5",
                "192.0.2.1 & 203.0.113.5:1 & 127.0.0.9|203.0.113.5"
            })
    void theClientIsReadFromTheUsualFormsOfForwardedFor(String lines, String client) throws Exception {
        start(new AllowSpec(List.of(client)));

        assertThat(status(
                        ("X-Real-IP: 6.6.6.6&X-Forwarded-For: " + lines.replace("&", "&X-Forwarded-For:")).split("&")))
                .isEqualTo(200);
        assertThat(seen.all("X-Real-IP")).containsExactly(client);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "unknown",
                "",
                ",",
                "_hidden",
                "localhost",
                "127.0.0.9, unknown",
                "unknown, 127.0.0.9",
                "127.0.0.9 6.6.6.6",
                "127.0.0.9:x",
                "127.0.0.9:",
                "127.0.0.9:99999",
                "127.1",
                "127.0.0.09",
                "127.0.0.256",
                "[::1",
                "[::1]x",
                "::1% 6.6.6.6",
                "[]",
                "\"",
                ":"
            })
    void anEntryThatCannotBeReadGainsNoTrust(String value) throws Exception {
        start(new AllowSpec(List.of("127.0.0.0/8", "::1")));

        assertThat(status("X-Forwarded-For: " + value)).isEqualTo(403);
        assertThat(status()).as("the proxy's own request").isEqualTo(200);
    }

    @Test
    void aTrustedProxyMayNameTheClientInOtherHeaders() throws Exception {
        start();

        status("X-Real-IP: 203.0.113.5", "CF-Connecting-IP: 203.0.113.5", "CF_Connecting_IP: 6.6.6.6");

        assertThat(seen.all("X-Real-IP")).containsExactly("203.0.113.5");
        assertThat(seen.all("CF-Connecting-IP")).containsExactly("203.0.113.5");
        assertThat(seen.all("CF_Connecting_IP")).isEmpty();
    }

    @Test
    void aStrangerCannotEscapeARateByNamingAnotherAddress() throws Exception {
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(new RateLimitSpec(1, HOUR, 1, "CF-Connecting-IP")));

        assertThat(status("CF-Connecting-IP: 192.0.2.1")).isEqualTo(200);
        assertThat(status("CF-Connecting-IP: 192.0.2.2")).isEqualTo(429);
    }
}
