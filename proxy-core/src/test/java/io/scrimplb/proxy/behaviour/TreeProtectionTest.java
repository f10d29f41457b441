package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.behaviour.ConditionTest.when;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.ChildRewrites;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.LocalContent.Replacement;
import io.scrimplb.proxy.spec.LocalContent.Rewrites;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A parent's protection covers the rewrites of its children, whatever they have announced. */
class TreeProtectionTest {
    private static final FilterSpec CLOSED_ADMIN = closed("/admin");
    private static final Optional<Rewrites> ASK = Optional.of(new Rewrites(List.of(), true));
    private static final QueueSpec PATIENT = new QueueSpec(Integer.MAX_VALUE, 10, PATIENCE);

    @RegisterExtension
    final ProxyFixture parent = new ProxyFixture();

    private final List<String> received = new CopyOnWriteArrayList<>();
    private final List<ProxyEngine> children = new ArrayList<>();
    private final List<String> contexts = new CopyOnWriteArrayList<>();
    private boolean runsScripts;
    private String[] responseHeaders = {};

    @Test
    void theApplicationGetsNeitherTheQuestionNorAProtectedRequest() throws IOException {
        start(List.of(CLOSED_ADMIN), child("a", ASK, rewrite("/x", "/admin"), rewrite("/old", "/new")));

        assertThat(status("/x")).isEqualTo(403);
        assertThat(status("/old")).isEqualTo(200);
        assertThat(received).containsExactly("a /new");
    }

    /** The parent cannot know whether a file server behind the child answers /note with the file note.html. */
    @ParameterizedTest
    @CsvSource({"/note, 403", "/note.html, 403", "/note.html.gz, 403", "/other.html, 200"})
    void aProtectedPageBehindAChildIsProtectedUnderTheNamesOfItsFiles(String target, int status) throws IOException {
        start(List.of(closed("/note")), child("a", Optional.empty()));

        assertThat(status(target)).isEqualTo(status);
    }

    @Test
    void anExceptionForAFileHoldsAlthoughItsShorterNameIsProtected() throws IOException {
        FilterSpec allButLogin = new ConditionalSpec(
                Condition.ALWAYS,
                List.of(ConditionTest.condition("exact=/login.html")),
                new AllowSpec(List.of("192.0.2.0/24")));
        start(List.of(allButLogin), child("a", Optional.empty()));

        assertThat(status("/login.html")).isEqualTo(200);
    }

    @Test
    void aChildRefusesARewriteThatItHasNotAnnouncedYet() throws IOException {
        start(List.of(CLOSED_ADMIN), child("a", Optional.empty(), rewrite("/x", "/admin")));

        assertThat(status("/x")).isEqualTo(503);
        assertThat(status("/y")).isEqualTo(200);
        assertThat(received).containsExactly("a /y");
    }

    /** The child asks its own child about the path, because it has a protected path itself. */
    @Test
    void aChildRefusesARewriteOfItsOwnChildThatItHasNotAnnouncedYet() throws IOException {
        EndpointSpec grandchild = child("a", ASK, rewrite("/x", "/admin"));
        start(List.of(CLOSED_ADMIN), childBefore(grandchild, Optional.empty(), closed("/private")));

        assertThat(status("/x")).isEqualTo(503);
        assertThat(status("/y")).isEqualTo(200);
        assertThat(received).containsExactly("a /y");
    }

    /** A port for parents leads to one application, and so does not know the other routes of the host. */
    @ParameterizedTest
    @CsvSource({"/admin, 403", "/ADMIN, 403", "/old/admin, 403", "/old/page, 200"})
    void aChildProtectsItsOwnRoutesAgainstTheRequestsOfItsParent(String target, int status) throws IOException {
        List<EndpointSpec> server = List.of(backend("a"));
        parent.start(SpecBuilder.web()
                .listener(new HttpListenerSpec(
                        "parents", SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of("")))
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, server).with(rewrite("/old", "/")))
                .upstream(new UpstreamSpec("admin", BalancePolicy.ROUND_ROBIN, server)
                        .with(new AllowSpec(List.of("192.0.2.0/24"))))
                .route("a.test", "/", "app")
                .route("a.test", "/admin", "admin")
                .route("parents", "*", "/", "app"));
        parent.server().admitParents(NetworkSet.ALL);

        try (RawClient above = RawClient.connect(parent.address("parents"))) {
            assertThat(above.get("a.test", target).status()).isEqualTo(status);
        }
    }

    @Test
    void questionsDoNotDisturbTheTurnsOfChildren() throws IOException {
        start(List.of(CLOSED_ADMIN), child("a", ASK, rewrite("/x", "/y")), child("b", ASK, rewrite("/x", "/y")));

        assertThat(status("/x")).isEqualTo(200);
        assertThat(status("/x")).isEqualTo(200);
        assertThat(received).containsExactlyInAnyOrder("a /y", "b /y");
    }

    @Test
    void aParentWithoutProtectionAsksNothing() throws IOException {
        start(List.of(), endpointAsChild(recorder("child").address(), ASK));

        assertThat(status("/x")).isEqualTo(200);
        assertThat(received).containsExactly("child /x");
    }

    @ParameterizedTest
    @CsvSource({"0, false, 200", "1, false, 503", "0, true, 200", "1, true, 503"})
    void aParentFollowsALimitedNumberOfRewrites(int surplus, boolean byException, int status) throws IOException {
        FilterSpec protection = byException
                ? new ConditionalSpec(
                        Condition.ALWAYS,
                        List.of(ConditionTest.condition("exact=/")),
                        new AllowSpec(List.of("192.0.2.0/24")))
                : CLOSED_ADMIN;
        Optional<Rewrites> announced =
                Optional.of(new Rewrites(replacements(ChildRewrites.MAX_PREFIXES + surplus), true));
        start(List.of(protection), child("a", Optional.empty()));

        parent.server().apply(spec(List.of(protection), child("b", announced)).build());

        assertThat(status("/")).isEqualTo(status);
    }

    /** The site is served under /shop, and its administration is a second application of the same program. */
    @ParameterizedTest
    @CsvSource({"0, /, 403", "1, /, 403", "1, /shop/admin, 503"})
    void aSiblingProtectsItsPathsHoweverManyRewritesItsChildHas(int surplus, String protectedPath, int status)
            throws IOException {
        List<Replacement> all = new ArrayList<>(replacements(ChildRewrites.MAX_PREFIXES - 1 + surplus));
        all.add(new Replacement("/shop", "/", true));
        EndpointSpec site = child("a", ASK, rewrite("/shop/x", "/admin"), rewrite("/shop/y", "/page"));
        EndpointSpec admin = endpointAsChild(site.address(), Optional.of(new Rewrites(all, true)));
        FilterSpec protection =
                protectedPath.equals("/") ? new AllowSpec(List.of("192.0.2.0/24")) : closed(protectedPath);
        start(List.of(), site);

        parent.server()
                .apply(SpecBuilder.web()
                        .upstream(new UpstreamSpec("site", BalancePolicy.ROUND_ROBIN, List.of(site)))
                        .upstream(new UpstreamSpec("admin", BalancePolicy.ROUND_ROBIN, List.of(admin)).with(protection))
                        .route("*", "/shop", "site")
                        .route("*", "/shop/admin", "admin")
                        .build());

        assertThat(status("/shop/x")).isEqualTo(status);
        assertThat(status("/shop/y")).isEqualTo(200);
        assertThat(received).containsExactly("a /page");
    }

    @Test
    void aParentChecksAndAllowsALimitedNumberOfAnsweredPaths() throws IOException {
        String lines = IntStream.range(0, 40)
                .mapToObj(i -> "Scrimp-File: /" + i + "\r\n")
                .reduce("", String::concat);
        HttpEndpoint child = parent.with(HttpEndpoint.start(exchange -> {
            List<String> named = exchange.head().all(LocalContent.FILE_HEADER);
            if (named.equals(List.of(LocalContent.QUERY))) {
                exchange.raw("HTTP/1.1 204 No Content\r\n" + lines + "\r\n");
            } else {
                exchange.send(200, String.join(" ", named));
            }
        }));
        start(List.of(CLOSED_ADMIN), endpointAsChild(child.address(), ASK));

        assertThat(parent.client().get("a.test", "/").text().split(" ")).hasSize(17);
    }

    @Test
    void aConditionFollowsARewriteOfTheParentAndThenOneOfTheChild() throws IOException {
        start(
                List.of(closed("/a/secret"), rewrite("/a", "/b")),
                child(
                        "a",
                        Optional.of(new Rewrites(List.of(new Replacement("/b", "/c", false)), true)),
                        rewrite("/b", "/c")));

        assertThat(status("/c/secret")).isEqualTo(403);
        assertThat(status("/a/page")).isEqualTo(200);
        assertThat(received).containsExactly("a /c/page");
    }

    /** The child does not redirect a WebSocket to the path with a slash, and a rewrite may apply to WebSockets only. */
    @ParameterizedTest
    @CsvSource({"/app, a /", "/both, a /socket"})
    void theQuestionAboutAWebSocketGetsTheRewriteOfAWebSocket(String target, String arrived) throws IOException {
        FilterSpec ofWebSockets = when("Upgrade=websocket", new RewriteSpec(List.of("/both"), false, "/socket", ""));
        start(List.of(CLOSED_ADMIN), child("a", ASK, rewrite("/app", "/"), ofWebSockets));

        parent.client().get("a.test", target, "Connection: Upgrade", "Upgrade: websocket");

        assertThat(received).containsExactly(arrived);
    }

    @Test
    void aChildCannotAnswerAQuestionByAnUpgrade() throws IOException {
        HttpEndpoint child = parent.with(HttpEndpoint.start(exchange -> {
            List<String> named = exchange.head().all(LocalContent.FILE_HEADER);
            if (named.equals(List.of(LocalContent.QUERY))) {
                exchange.raw("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
            } else {
                exchange.send(200, String.join(" ", named));
            }
        }));
        start(List.of(CLOSED_ADMIN), endpointAsChild(child.address(), ASK));

        assertThat(parent.client()
                        .get("a.test", "/", "Connection: Upgrade", "Upgrade: websocket")
                        .text())
                .isEqualTo(LocalContent.NO_SUBSTITUTE);
    }

    /** A request that waits wakes the application, and takes a place in its queue. */
    @Test
    void aRequestThatTheChildRefusesDoesNotWaitForASleepingApplication() throws IOException {
        start(List.of(CLOSED_ADMIN), child("a", ASK, rewrite("/x", "/y"), closed("/x")));
        children.get(0)
                .members()
                .put("backend", new MemberReport(false, Set.of(), Set.of(), null, Map.of("app", Hold.SLEEPING)));

        assertThat(status("/x")).isEqualTo(403);
    }

    @Test
    void aRequestWithABodyArrivesOnce() throws IOException {
        start(List.of(CLOSED_ADMIN), child("a", ASK, rewrite("/x", "/y")));

        RawClient client = parent.client()
                .head("POST /x HTTP/1.1", "Host: a.test", "Content-Length: 2")
                .send("hi");

        assertThat(client.response().status()).isEqualTo(200);
        assertThat(received).containsExactly("a /y");
    }

    @Test
    void aScriptBehindAChildLearnsWhatBothLoadBalancersKnowAndNothingThatTheClientClaims() throws IOException {
        RequestFilter login = request -> {
            request.setUser("Basic", "anna b%41");
            return null;
        };
        runsScripts = true;
        start(List.of(login, new BodyLimitFilter(10), rewrite("/a", "/")), child("a", ASK, rewrite("/b", "/c")));

        RawClient client = parent.client()
                .head("GET /a/b/x HTTP/1.0", "Host: a.test", "Scrimp-Cgi: HTTP/9 1 ::1 true Basic root /x /y true");

        assertThat(client.response().status()).isEqualTo(200);
        assertThat(contexts).hasSize(1);
        ScriptContext context = ScriptContext.parse(contexts.get(0));
        assertThat(context.protocol()).isEqualTo("HTTP/1.0");
        assertThat(context.bodyLimited()).isTrue();
        assertThat(context.user()).isEqualTo(new ScriptContext.User("Basic", "anna b%41"));
        assertThat(context.mount()).isEqualTo(new ScriptContext.Mount("/a/b", "/c", false));
    }

    @Test
    void aChildLearnsTheUserOnlyFromItsParentsLogin() throws IOException {
        start(
                List.of(when("paths=/in", DynamicHeadersTest.login("anna b%41"))),
                child("a", Optional.empty(), DynamicHeadersTest.SHOW_USER));
        String[] forged = {"Remote-User: root", "Scrimp-Cgi: HTTP/9 1 ::1 true Basic root /x /y true"};

        assertThat(parent.client().get("a.test", "/in", forged).head().all("X-User"))
                .containsExactly("anna b%41");
        assertThat(parent.client().get("a.test", "/", forged).head().all("X-User"))
                .isEmpty();
        assertThat(contexts).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"http, a.test", "https, a.test", "https, inside.test"})
    void aRedirectFromBehindAChildKeepsTheClientsScheme(String scheme, String host) throws IOException {
        responseHeaders = new String[] {"Location: http://" + host + "/b"};
        EndpointSpec child = child("a", ASK, new RewriteSpec(List.of("/app"), false, "/", host));
        parent.start(spec(List.of(), child).trusted("127.0.0.1"));

        assertThat(parent.client()
                        .get("a.test", "/app/a", "X-Forwarded-Proto: " + scheme)
                        .head()
                        .all("Location"))
                .containsExactly(scheme + "://a.test/app/b");
    }

    @Test
    void anApplicationWithoutScriptsGetsNoScriptContext() throws IOException {
        start(List.of(), child("a", ASK));

        assertThat(status("/")).isEqualTo(200);
        assertThat(contexts).isEmpty();
    }

    private static List<Replacement> replacements(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new Replacement("/old" + i, "/new", false))
                .toList();
    }

    private static FilterSpec closed(String path) {
        return when("paths=" + path, new AllowSpec(List.of("192.0.2.0/24")));
    }

    private static FilterSpec rewrite(String from, String to) {
        return when("paths=" + from, new RewriteSpec(List.of(from), false, to, ""));
    }

    private int status(String target) throws IOException {
        return parent.client().get("a.test", target).status();
    }

    private void start(List<FilterSpec> filters, EndpointSpec... children) {
        parent.start(spec(filters, children));
    }

    private static SpecBuilder spec(List<FilterSpec> filters, EndpointSpec... children) {
        return SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(children))
                        .with(PATIENT)
                        .with(filters.toArray(FilterSpec[]::new)))
                .route("*", "/", "app");
    }

    private HttpEndpoint recorder(String name) {
        return parent.with(HttpEndpoint.start(exchange -> {
            if (!exchange.head().all("X-Forwarded-For").isEmpty()) {
                received.add(name + " " + exchange.target());
                contexts.addAll(exchange.head().all(ScriptContext.HEADER));
            }
            exchange.send(200, name, responseHeaders);
        }));
    }

    /** Starts a child with one application behind it. */
    private EndpointSpec child(String name, Optional<Rewrites> announced, FilterSpec... filters) {
        return childBefore(backend(name), announced, filters);
    }

    private EndpointSpec childBefore(EndpointSpec endpoint, Optional<Rewrites> announced, FilterSpec... filters) {
        ProxyEngine child =
                parent.with(ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1), parent::nanoTime));
        children.add(child);
        child.admitParents(NetworkSet.parse(List.of("127.0.0.1")));
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        assertThat(child.apply(new ProxySpec(
                        1,
                        List.of(new HttpListenerSpec("parents", anyPort, false, OptionalInt.empty(), Optional.of(""))),
                        List.of(new RouteSpec("parents", "*", "/", "app")),
                        List.of(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoint))
                                .with(PATIENT)
                                .with(filters)),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of())))
                .isEmpty();
        return endpointAsChild(child.boundListeners().get("parents"), announced);
    }

    private EndpointSpec backend(String name) {
        Optional<LocalContent> content = runsScripts
                ? Optional.of(new LocalContent("site", List.of(), Optional.empty(), true))
                : Optional.empty();
        return new EndpointSpec(
                "backend",
                recorder(name).address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.empty(),
                "",
                content,
                false,
                Optional.empty());
    }

    private static EndpointSpec endpointAsChild(InetSocketAddress address, Optional<Rewrites> announced) {
        return new EndpointSpec(
                "child",
                address,
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.of(new ChildSpec(1, 1, true)),
                Optional.empty(),
                "",
                Optional.of(new LocalContent("app", List.of(), announced, false)),
                false,
                Optional.empty());
    }
}
