package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.MemberReport;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.health.Hold;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.testing.Hellos;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A request that waits follows its route, and not the name of its application, which anybody may take. */
class LostRouteTest {
    private static final FilterSpec NOBODY = new AllowSpec(List.of("192.0.2.0/24"));

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final List<String> received = new CopyOnWriteArrayList<>();
    private final HttpEndpoint server = proxy.with(HttpEndpoint.start(exchange -> {
        received.add(exchange.target());
        exchange.send(200, "successor");
    }));
    private final EndpointSpec successor = new EndpointSpec(server.address());

    private static UpstreamSpec wiki(EndpointSpec... endpoints) {
        return new UpstreamSpec("wiki", BalancePolicy.ROUND_ROBIN, List.of(endpoints))
                .with(new QueueSpec(Integer.MAX_VALUE, 10, PATIENCE));
    }

    private static SpecBuilder at(String host, UpstreamSpec wiki) {
        return SpecBuilder.web().upstream(wiki).route(host, "/", "wiki");
    }

    private RawClient request(String target) throws IOException {
        return proxy.client().head("GET " + target + " HTTP/1.1", "Host: wiki.test:8080", "Cookie: session=1");
    }

    private RawClient waiting(RawClient client) {
        proxy.awaitQueued();
        return client;
    }

    private void assertOutcome(RawClient client, int status) throws IOException {
        assertThat(client.response().status()).isEqualTo(status);
        assertThat(received).hasSize(status == 200 ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({
        "/docs/a,            evil.test, /,       503",
        "/docs/a,            wiki.test, /other,  503",
        "/docs/a,            wiki.test, /,       200",
        "/docs/a,            *.test,    /docs,   200",
        "/%64ocs/a?b,        wiki.test, /docs,   200",
        "/docs;jsessionid=1, wiki.test, /docs,   200",
        "http://wiki.test:8080, wiki.test, /,       200",
        "http://wiki.test:8080, evil.test, /,       503"
    })
    void aRequestWaitsOnlyWhileItsUrlLeadsToItsApplication(String target, String host, String prefix, int status)
            throws IOException {
        proxy.start(at("wiki.test", wiki()));
        RawClient client = waiting(request(target));

        proxy.swap(SpecBuilder.web().upstream(wiki(successor)).route(host, prefix, "wiki"));

        assertOutcome(client, status);
    }

    @ParameterizedTest
    @CsvSource({"/admin/a, 503", "/ADMIN/a, 503", "/index.php/admin, 503", "/x/..;/admin, 503", "/page, 200"})
    void aPathThatIsProtectedMeanwhileIsNotReached(String target, int status) throws IOException {
        proxy.start(at("wiki.test", wiki()));
        RawClient client = waiting(request(target));

        proxy.swap(at("wiki.test", wiki(successor))
                .upstream(UpstreamSpec.local("admin", NOBODY))
                .route("wiki.test", "/admin", "admin"));

        assertOutcome(client, status);
    }

    @Test
    void anotherSpellingOfThatPathIsNotReachedWhicheverServerTheProtectedApplicationHas() throws IOException {
        proxy.start(at("wiki.test", wiki()));
        RawClient client = waiting(request("/ADMIN/a"));
        EndpointSpec elsewhere =
                new EndpointSpec(proxy.with(HttpEndpoint.named("admin")).address());

        proxy.swap(at("wiki.test", wiki(successor))
                .upstream(new UpstreamSpec("admin", BalancePolicy.ROUND_ROBIN, List.of(elsewhere)).with(NOBODY))
                .route("wiki.test", "/admin", "admin"));

        assertOutcome(client, 503);
    }

    @ParameterizedTest
    @CsvSource({"true, 503", "false, 200"})
    void aRequestDoesNotSkipAFilterThatIsAddedToTheOneItHasPassed(boolean added, int status) throws IOException {
        FilterSpec passed = new AllowSpec(List.of("127.0.0.0/8"));
        proxy.start(at("wiki.test", wiki().with(passed)));
        RawClient client = waiting(request("/"));

        proxy.swap(at(
                "wiki.test",
                added ? wiki(successor).with(passed, NOBODY) : wiki(successor).with(passed)));

        assertOutcome(client, status);
    }

    @Test
    void aRequestDoesNotFollowTheNameToAnotherPort() throws IOException {
        proxy.start(at("*", wiki()));
        RawClient client = waiting(request("/"));

        proxy.swap(SpecBuilder.bare()
                .http("other", SpecBuilder.anyPort())
                .upstream(wiki(successor))
                .route("other", "*", "/", "wiki"));

        assertOutcome(client, 503);
    }

    @ParameterizedTest
    @CsvSource({"evil.test, 503", "wiki.test, 200"})
    void theSameHoldsForASleepingApplication(String host, int status) throws IOException {
        proxy.start(at("wiki.test", wiki(new EndpointSpec("sleeper", server.address(), 100, false))));
        proxy.server()
                .members()
                .put("sleeper", new MemberReport(false, Set.of(), Set.of(), null, Map.of("wiki", Hold.SLEEPING)));
        RawClient client = waiting(request("/"));

        proxy.swap(at(host, wiki(successor)));

        assertOutcome(client, status);
    }

    @ParameterizedTest
    @CsvSource({"evil.test, 503", "wiki.test, 200"})
    void theSameHoldsForARequestThatAFilterHasSuspended(String host, int status) throws Exception {
        CompletableFuture<SuspendedRequest> suspended = new CompletableFuture<>();
        RequestFilter login = request -> {
            suspended.complete(request.suspend(() -> {}));
            return null;
        };
        proxy.start(at("wiki.test", wiki().with(login)));
        RawClient client = request("/");
        await().until(suspended::isDone);

        proxy.swap(at(host, wiki(successor).with(login)));
        suspended.get().resume(passing -> null);

        assertOutcome(client, status);
    }

    /** That question has the client's headers too. */
    @Test
    void theQuestionWhichFileWouldBeServedDoesNotFollowTheNameEither() throws IOException {
        FilterSpec admin = ConditionTest.when("paths=/admin", NOBODY);
        EndpointSpec files = new EndpointSpec(
                "evil",
                server.address(),
                100,
                false,
                false,
                AdminState.ENABLED,
                "",
                Optional.empty(),
                Optional.empty(),
                "",
                Optional.of(new LocalContent("site", List.of("/index.php"), Optional.empty(), false)),
                false,
                Optional.empty());
        proxy.start(at("wiki.test", wiki().with(admin)));
        RawClient client = waiting(request("/"));

        proxy.swap(at("evil.test", wiki(files).with(admin)));

        assertOutcome(client, 503);
    }

    /** A child closes the port for its parents while the application has no endpoint. */
    @ParameterizedTest
    @CsvSource({"evil.test, 503", "wiki.test, 200"})
    void aRequestFromAParentWaitsWhileTheApplicationHasItsDomain(String host, int status) throws IOException {
        proxy.start(SpecBuilder.bare()
                .listener(new HttpListenerSpec(
                        SpecBuilder.WEB, SpecBuilder.anyPort(), false, OptionalInt.empty(), Optional.of("")))
                .http("clients", SpecBuilder.anyPort())
                .upstream(wiki())
                .route("*", "/", "wiki")
                .route("clients", "wiki.test", "/", "wiki"));
        proxy.server().admitParents(NetworkSet.ALL);
        RawClient client = waiting(proxy.client()
                .head("POST / HTTP/1.1", "Host: wiki.test", "Content-Length: 2")
                .send("hi"));

        proxy.swap(SpecBuilder.bare()
                .http("clients", SpecBuilder.anyPort())
                .upstream(wiki(successor))
                .route("clients", host, "/", "wiki"));

        assertOutcome(client, status);
    }

    @Test
    void aTcpSessionDoesNotFollowTheNameToAnotherPort() throws IOException {
        proxy.start(SpecBuilder.bare().upstream(wiki()).tcp(SpecBuilder.WEB, "wiki"));
        RawClient client = waiting(proxy.client());

        proxy.swap(SpecBuilder.bare().upstream(wiki(successor)).tcp("other", "wiki"));

        await().until(() -> server.connections() > 0 || hasGivenUp());
        assertThat(server.connections()).isZero();
        assertThat(client.untilClosed()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"evil.test, 0", "*.test, 1"})
    void aTlsSessionWaitsOnlyWhileItsHostLeadsToItsApplication(String host, int connections) throws IOException {
        proxy.start(SpecBuilder.bare().tls().upstream(wiki()).passthrough("wiki.test", "wiki"));
        waiting(proxy.client().send(Hellos.browser("wiki.test").record()));

        proxy.swap(SpecBuilder.bare().tls().upstream(wiki(successor)).passthrough(host, "wiki"));

        await().until(() -> server.connections() > 0 || hasGivenUp());
        assertThat(server.connections()).isEqualTo(connections);
    }

    @ParameterizedTest
    @CsvSource({"true, false, 0", "true, true, 1", "false, false, 0", "false, true, 1"})
    void aSessionFromAParentWaitsWhileItsApplicationHasItsRoutes(boolean tls, boolean same, int connections)
            throws IOException {
        SpecBuilder before = SpecBuilder.bare()
                .listener(new TcpListenerSpec(SpecBuilder.WEB, SpecBuilder.anyPort(), "wiki", Optional.of("")));
        proxy.start(withSessionRoute(before.upstream(wiki()), tls, "wiki.test"));
        proxy.server().admitParents(NetworkSet.ALL);
        waiting(proxy.client().send("PROXY UNKNOWN\r\n"));

        proxy.swap(
                withSessionRoute(SpecBuilder.bare().upstream(wiki(successor)), tls, same ? "wiki.test" : "evil.test"));

        await().until(() -> server.connections() > 0 || hasGivenUp());
        assertThat(server.connections()).isEqualTo(connections);
    }

    /** @param route a host for TLS, or else the name of a port */
    private static SpecBuilder withSessionRoute(SpecBuilder spec, boolean tls, String route) {
        return tls
                ? spec.https("clients", SpecBuilder.anyPort())
                        .tls(new TlsSpec(
                                List.of(),
                                List.of(new PassthroughSpec("clients", route, "wiki")),
                                TlsSpec.NONE.challenges()))
                : spec.tcp(route, "wiki");
    }

    private boolean hasGivenUp() {
        return proxy.server().traffic().applications().stream()
                .anyMatch(application -> application.errors(ErrorCause.NO_ENDPOINT) > 0);
    }
}
