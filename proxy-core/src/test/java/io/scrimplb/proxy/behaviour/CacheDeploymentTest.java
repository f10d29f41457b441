package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.explain.HypotheticalRequest;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.SplitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of cached pages when their application goes away, changes or is deployed. */
final class CacheDeploymentTest {
    private static final CacheSpec FIVE_SECONDS = new CacheSpec(true, Duration.ofSeconds(5));
    private static final Duration HOUR = Duration.ofHours(1);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final AtomicInteger answers = new AtomicInteger();
    private final HttpEndpoint blue = application("blue");
    private final HttpEndpoint green = application("green");
    private volatile int status = 200;

    /** The query of a request is the {@code Cache-Control} of its response. */
    private HttpEndpoint application(String name) {
        return proxy.with(HttpEndpoint.start(exchange -> {
            String[] target = exchange.target().split("\\?", 2);
            exchange.send(
                    status,
                    name + answers.incrementAndGet(),
                    "ETag: \"1\"",
                    target.length == 2 ? "Cache-Control: " + target[1] : "X-No: 1");
        }));
    }

    private static UpstreamSpec upstream(EndpointSpec... endpoints) {
        return new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoints))
                .with(SpecBuilder.NO_WAITING)
                .with(FIVE_SECONDS);
    }

    private static SpecBuilder site(UpstreamSpec upstream) {
        return SpecBuilder.web().upstream(upstream).route("*", "/", "app");
    }

    private static SpecBuilder site(HttpEndpoint... endpoints) {
        return site(upstream(
                Stream.of(endpoints).map(endpoint -> version(endpoint, "")).toArray(EndpointSpec[]::new)));
    }

    private static EndpointSpec version(HttpEndpoint endpoint, String version) {
        return new EndpointSpec("member", endpoint.address(), 100, false, false, AdminState.ENABLED, version);
    }

    private RawResponse get(String target, String... headers) throws IOException {
        return proxy.client().get(host(), target, headers);
    }

    private String host() {
        return "a.test:" + proxy.web().getPort();
    }

    @ParameterizedTest
    @ValueSource(strings = {"withdrawn", "refusing", "bad gateway"})
    void theLastCopyIsServedForADay(String outage) throws Exception {
        proxy.start(site(blue));
        get("/");
        switch (outage) {
            case "withdrawn" -> proxy.swap(site());
            case "refusing" -> blue.close();
            default -> status = 502;
        }

        for (int hours : List.of(1, 22)) {
            proxy.advance(HOUR.multipliedBy(hours));
            RawResponse copy = get("/");
            assertThat(copy.text()).isEqualTo("blue1");
            assertThat(copy.head().value("Cache-Status")).contains("hit; detail=last-copy");
            assertThat(get("/", "Range: bytes=0-1").text()).isEqualTo("bl");
            assertThat(get("/other").status()).isGreaterThanOrEqualTo(502);
            proxy.awaitNothingInFlight();
        }
        proxy.advance(HOUR.multipliedBy(2));
        assertThat(get("/").status()).isGreaterThanOrEqualTo(502);
    }

    @Test
    void anApplicationThatRefusesIsStillReported() throws Exception {
        proxy.start(site(blue));
        get("/");
        blue.close();
        proxy.advance(HOUR);

        await().until(() ->
                get("/").status() == 200 && !proxy.server().failing().isEmpty());
    }

    @Test
    void someResponsesAreNeverServedStale() throws Exception {
        proxy.start(site(blue));
        List<String> targets =
                List.of("/?no-cache", "/?max-age=5,must-revalidate", "/?max-age=5,proxy-revalidate", "/?max-age=0");
        for (String target : targets) {
            assertThat(get(target).head().value("Cache-Status")).contains("stored");
        }
        assertThat(get("/?public,max-age=5", "Cookie: a=1").head().value("Cache-Status"))
                .contains("stored");
        proxy.swap(site());
        proxy.advance(Duration.ofSeconds(6));

        for (String target : targets) {
            assertThat(get(target).status()).as(target).isEqualTo(503);
        }
        assertThat(get("/?public,max-age=5").status()).isEqualTo(503);
    }

    @Test
    void aPageThatWasDeletedDoesNotReturnInAnOutage() throws Exception {
        proxy.start(site(blue));
        get("/");
        proxy.advance(HOUR);
        status = 404;
        assertThat(get("/").status()).isEqualTo(404);

        proxy.swap(site());
        assertThat(get("/").status()).isEqualTo(503);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cookie", "post", "too many requests"})
    void oneRequestDoesNotDestroyTheLastCopy(String request) throws Exception {
        String target = "/?public,max-age=5";
        proxy.start(site(blue));
        get(target);
        proxy.advance(HOUR);
        switch (request) {
            case "cookie" -> get(target, "Cookie: _ga=1");
            case "post" ->
                proxy.client()
                        .head("POST " + target + " HTTP/1.1", "Host: " + host(), "Content-Length: 0")
                        .response();
            default -> {
                status = 429;
                get(target);
            }
        }

        proxy.swap(site());
        proxy.advance(HOUR);
        assertThat(get(target).text()).isEqualTo("blue1");
    }

    @Test
    void maintenanceAndRemovalComeBeforeTheCache() throws Exception {
        proxy.start(site(blue));
        get("/");
        proxy.swap(site().filters(new MaintenanceSpec("back soon", Optional.empty(), List.of())));
        assertThat(get("/").text()).contains("back soon");

        proxy.swap(site(blue));
        get("/");
        proxy.swap(SpecBuilder.web().upstream("other", green.address()).route("other.test", "/", "other"));
        assertThat(get("/").status()).isEqualTo(404);
        proxy.swap(site());
        assertThat(get("/").status()).isEqualTo(503);
    }

    @Test
    void aSiteWithAProtectedPathSurvivesAnOutage() throws Exception {
        var admin = new Condition(List.of(), List.of("/admin"), List.of(), List.of(), List.of(), List.of(), Map.of());
        var allow = new ConditionalSpec(admin, List.of(), new AllowSpec(List.of("192.0.2.0/24")));
        proxy.start(site(blue).filters(allow));
        get("/");
        proxy.swap(site().filters(allow));
        proxy.advance(HOUR);

        assertThat(get("/").text()).isEqualTo("blue1");
        assertThat(get("/admin").status()).isEqualTo(403);
    }

    @Test
    void aNewInstanceOrDefinitionDropsThePages() throws Exception {
        proxy.start(site(blue));
        assertThat(get("/").text()).isEqualTo("blue1");
        proxy.swap(site(upstream(new EndpointSpec("member", blue.address(), 50, true))));
        assertThat(get("/").text()).as("another weight").isEqualTo("blue1");

        proxy.swap(site());
        proxy.swap(site(upstream(new EndpointSpec("restarted member", blue.address(), 100, false))));
        assertThat(get("/").text()).as("its backend has restarted").isEqualTo("blue1");
        UpstreamSpec recreated = upstream(new EndpointSpec(
                "member",
                blue.address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.empty(),
                "",
                Optional.empty(),
                false,
                Optional.empty(),
                "second"));
        proxy.swap(site(recreated));
        assertThat(get("/").text()).as("re-created at its address").isEqualTo("blue2");
        proxy.swap(site());
        proxy.swap(site(recreated));
        assertThat(get("/").text()).as("stopped and started").isEqualTo("blue3");
        proxy.swap(site(recreated).filters(CompressSpec.OFF));
        assertThat(get("/").text()).as("another filter").isEqualTo("blue4");
        assertThat(proxy.server().traffic().cacheUsage().get("app").objects()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whatAnInstanceAnswersDuringADeployLeavesWithIt(boolean isRolledBack) throws Exception {
        proxy.start(site(isRolledBack ? green : blue));
        proxy.swap(site(blue, green));
        assertThat(List.of(get("/a").text(), get("/b").text())).anyMatch(text -> text.startsWith("blue"));

        proxy.swap(site(green));
        assertThat(List.of(get("/a").text(), get("/b").text())).containsExactly("green3", "green4");
    }

    @Test
    void theVersionsOfACanaryShareNothing() throws Exception {
        var groups = List.of(new SplitSpec.Group(Set.of("1"), 50, false), new SplitSpec.Group(Set.of("2"), 50, false));
        var split = new SplitSpec(groups, new HashKey(HashKey.Source.HEADER, "User-Agent"), Optional.empty());
        proxy.start(site(upstream(version(blue, "1"), version(green, "2")).with(split)));
        Map<String, String> seen = new HashMap<>();
        for (int client = 0; client < 12; client++) {
            String agent = "User-Agent: " + client;
            String version = get("/?no-store", agent).text().substring(0, 4);
            seen.put(agent, get("/", agent).text());
            assertThat(seen.get(agent)).startsWith(version);
        }
        assertThat(Set.copyOf(seen.values())).hasSize(2);

        proxy.swap(site(upstream()));
        proxy.advance(HOUR);
        for (Map.Entry<String, String> visitor : seen.entrySet()) {
            assertThat(get("/", visitor.getKey()).text()).isEqualTo(visitor.getValue());
        }
    }

    @Test
    void aParentLeavesCachingToItsChild() throws Exception {
        var child = new EndpointSpec(
                "child",
                blue.address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.of(new ChildSpec(1, 1, true)),
                Optional.empty());
        proxy.start(site(upstream(child)));

        assertThat(List.of(get("/").text(), get("/").text())).containsExactly("blue1", "blue2");
    }

    @Test
    void explainSaysWhatTheCacheWouldDo() throws Exception {
        proxy.start(site(blue));
        get("/");
        get("/?private");
        proxy.advance(Duration.ofSeconds(2));

        assertThat(explain("/"))
                .contains("answers with a copy that is 2 s old, and fresh for another 3 s", "200 from its cache");
        assertThat(explain("/?private")).contains("not stored, because Cache-Control says private or no-store");
        assertThat(explain("/new")).contains("has no copy for this request");
    }

    private String explain(String target) {
        var request =
                HypotheticalRequest.of("http://" + host() + target, "GET", List.of(), InetAddress.getLoopbackAddress());
        return proxy.server().explain(request, label -> label).toString();
    }
}
