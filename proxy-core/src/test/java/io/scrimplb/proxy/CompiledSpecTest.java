package io.scrimplb.proxy;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.endpoint.EndpointState;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.PassthroughSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.tls.EndpointTlsContexts;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.tls.TlsLibrary;
import io.scrimplb.proxy.upstream.Upstream;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compiling a spec after another one gives the same result as compiling it alone. */
final class CompiledSpecTest {
    private static final TlsContextFactory NO_TLS = new TlsContextFactory(List.of(TlsLibrary.JDK));

    private static final int STEPS = TestSize.of(100, 400);

    private static Snapshot snapshot(CompiledSpec compiled, Map<String, ListenerHandle> handles) {
        Map<ListenerHandle, ListenerSpec> specs = new HashMap<>();
        for (ListenerSpec listener : compiled.listeners()) {
            ListenerHandle handle = handles.computeIfAbsent(
                    listener.name(), name -> new ListenerHandle(name, 0, new ListenerCounters(name, 1)));
            specs.put(handle, listener);
        }
        return compiled.snapshot(specs, ProxyTrust.NONE, Map.of());
    }

    /** Describes a compiled spec as text, so that equal ones can be compared. */
    private static Map<String, Object> seen(CompiledSpec compiled) {
        Map<String, ListenerHandle> handles = new TreeMap<>();
        Snapshot snapshot = snapshot(compiled, handles);
        Map<String, Object> seen = new LinkedHashMap<>();
        seen.put("problems", compiled.problems());
        seen.put("listeners", compiled.listeners());
        seen.put("limits", snapshot.limits());
        seen.put("routes", snapshot.routeCount());
        Map<String, Object> upstreams = new TreeMap<>();
        snapshot.upstreams().forEach((name, upstream) -> upstreams.put(name, text(upstream)));
        seen.put("upstreams", upstreams);
        handles.forEach((name, handle) -> {
            Upstream session = snapshot.session(handle);
            seen.put("session " + name, session == null ? "none" : text(session));
            RouteTable table = snapshot.routes(handle);
            seen.put("table " + name, table == null ? "none" : matches(table));
        });
        seen.put(
                "request counters",
                compiled.requestCounters().stream()
                        .map(CompiledSpecTest::text)
                        .sorted()
                        .toList());
        seen.put(
                "endpoint counters",
                compiled.endpointCounters(application -> true).stream()
                        .map(counters -> counters.application() + " " + counters.backend())
                        .sorted()
                        .toList());
        seen.put(
                "application counters",
                compiled.applicationCounters().stream()
                        .map(counters -> counters.application())
                        .sorted()
                        .toList());
        return seen;
    }

    private static String text(Upstream upstream) {
        List<String> endpoints = new ArrayList<>();
        for (Endpoint endpoint : upstream.endpoints()) {
            endpoints.add(endpoint.key() + " " + endpoint.weight() + " "
                    + endpoint.state().counters().backend() + " " + endpoint.fit());
        }
        return upstream.name() + " " + upstream.balancer().getClass().getSimpleName() + " "
                + upstream.counters().application() + " " + endpoints;
    }

    private static String text(RequestCounters counters) {
        return counters.application() + " at " + counters.listener();
    }

    private static Map<String, String> matches(RouteTable table) {
        Map<String, String> matches = new TreeMap<>();
        for (String host : RandomSpecs.REQUEST_HOSTS) {
            for (String path : RandomSpecs.REQUEST_PATHS) {
                byte[] hostBytes = host.getBytes(US_ASCII);
                byte[] pathBytes = path.getBytes(US_ASCII);
                Route route = table.match(hostBytes, 0, hostBytes.length, pathBytes, 0, pathBytes.length);
                if (route != null) {
                    matches.put(host + path, text(route.upstream()) + " counted under " + text(route.counters()));
                }
            }
        }
        return matches;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag(Part.SLOW)
    void aSequenceOfSpecsCompilesAsEachWouldAlone(long seed) {
        RandomSpecs specs = new RandomSpecs(new Random(seed));
        CompiledSpec compiled = CompiledSpec.empty(1, NO_TLS);
        int routed = 0;
        int problems = 0;
        for (int step = 0; step < STEPS; step++) {
            ProxySpec spec = specs.next();
            compiled = compiled.next(spec);

            Map<String, Object> alone = seen(CompiledSpec.empty(1, NO_TLS).next(spec));
            assertThat(seen(compiled))
                    .as("seed %d, step %d, %s", seed, step, spec)
                    .isEqualTo(alone);
            routed += (Integer) alone.get("routes") > 0 ? 1 : 0;
            problems += compiled.problems().isEmpty() ? 0 : 1;
        }
        assertThat(routed).as("specs with routes").isGreaterThan(STEPS / 2);
        assertThat(problems).as("specs with problems").isBetween(STEPS / 10, STEPS - 10);
    }

    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13, 14})
    void whatStaysKeepsItsStateAndWhatGoesIsRetired(long seed) {
        RandomSpecs specs = new RandomSpecs(new Random(seed));
        CompiledSpec compiled = CompiledSpec.empty(1, NO_TLS);
        Map<EndpointKey, EndpointState> states = new HashMap<>();
        Set<String> members = new HashSet<>();
        Map<String, RequestCounters> requests = new HashMap<>();
        for (int step = 0; step < STEPS; step++) {
            compiled = compiled.next(specs.next());
            compiled.retireRemoved();

            Map<EndpointKey, EndpointState> now = new HashMap<>();
            snapshot(compiled, new HashMap<>())
                    .upstreams()
                    .values()
                    .forEach(upstream ->
                            upstream.endpoints().forEach(endpoint -> now.put(endpoint.key(), endpoint.state())));
            Map<String, RequestCounters> requestsNow = new HashMap<>();
            compiled.requestCounters().forEach(counters -> requestsNow.put(text(counters), counters));
            String context = "seed " + seed + ", step " + step;
            List<Endpoint> all = new ArrayList<>();
            compiled.forEachEndpoint(all::add);
            all.removeIf(endpoint -> endpoint.key().member().equals(EndpointSpec.STATIC_MEMBER));
            all.forEach(endpoint -> members.add(endpoint.key().member()));
            assertThat(members.stream().map(compiled::endpointsOf).flatMap(List::stream))
                    .as(context)
                    .containsExactlyInAnyOrderElementsOf(all);
            states.forEach((key, state) -> {
                EndpointState there = now.get(key);
                assertThat(state.retired()).as(context).isEqualTo(there == null);
                assertThat(there == null || there == state).as(context).isTrue();
            });
            assertThat(now.values()).as(context).noneMatch(EndpointState::retired);
            requests.forEach((name, counters) -> assertThat(requestsNow.getOrDefault(name, counters))
                    .as(context)
                    .isSameAs(counters));
            states.clear();
            states.putAll(now);
            requests.clear();
            requests.putAll(requestsNow);
        }
        assertThat(members).isNotEmpty();
    }

    @Test
    void anUpstreamThatHasNotChangedStaysTheSameObjectAlsoWhenItsSpecIsMadeAnew() {
        ManyApplications applications = new ManyApplications(5);
        CompiledSpec before = CompiledSpec.empty(1, NO_TLS).next(applications.spec());
        applications.change(2);
        Map<String, Upstream> upstreams = snapshot(before, new HashMap<>()).upstreams();

        Map<String, Upstream> after = snapshot(before.next(applications.newlyMadeSpec()), new HashMap<>())
                .upstreams();

        assertThat(after.get(ManyApplications.name(1))).isSameAs(upstreams.get(ManyApplications.name(1)));
        assertThat(after.get(ManyApplications.name(2))).isNotSameAs(upstreams.get(ManyApplications.name(2)));
        assertThat(after.get(ManyApplications.name(2)).counters())
                .isSameAs(upstreams.get(ManyApplications.name(2)).counters());
    }

    @Test
    void aCompilationThatIsNotPutInForceLeavesNoTrace() {
        ManyApplications applications = new ManyApplications(3);
        ProxySpec spec = applications.spec();
        CompiledSpec before = CompiledSpec.empty(1, NO_TLS).next(spec);
        Map<String, Object> seenBefore = seen(before);
        applications.remove(1);

        before.next(applications.spec());

        assertThat(seen(before)).isEqualTo(seenBefore);
        assertThat(snapshot(before, new HashMap<>()).upstreams().values())
                .flatExtracting(Upstream::endpoints)
                .noneMatch(endpoint -> ((Endpoint) endpoint).state().retired());
    }

    private static ProxySpec https(String... serverNames) {
        List<UpstreamSpec> upstreams = new ArrayList<>();
        for (String name : serverNames) {
            EndpointTlsSpec tls = new EndpointTlsSpec(List.of(), Optional.of(name), name.endsWith(".insecure"));
            upstreams.add(new UpstreamSpec(
                    name,
                    BalancePolicy.P2C,
                    List.of(),
                    new ConnectionSpec(EndpointProtocol.HTTPS, tls, ProxyProtocol.NONE)));
        }
        return new ProxySpec(
                1, List.of(), List.of(), upstreams, LimitSpec.defaults(), TimeoutSpec.defaults(), List.of());
    }

    private static EndpointTlsContexts contexts(CompiledSpec compiled, String upstream) {
        return snapshot(compiled, new HashMap<>())
                .upstreams()
                .get(upstream)
                .tls()
                .contexts();
    }

    @Test
    void upstreamsThatTrustTheSameShareTheirContextsAlsoWithThoseThatComeLater() {
        CompiledSpec first = CompiledSpec.empty(1, NO_TLS).next(https("a.test", "b.test", "c.insecure"));
        CompiledSpec second = first.next(https("b.test", "d.test"));

        assertThat(contexts(first, "b.test")).isSameAs(contexts(first, "a.test"));
        assertThat(contexts(first, "c.insecure")).isNotSameAs(contexts(first, "a.test"));
        assertThat(contexts(second, "d.test")).isSameAs(contexts(first, "a.test"));
        assertThat(contexts(second.next(https()).next(https("e.test")), "e.test"))
                .as("of upstreams that are gone nothing is kept")
                .isNotSameAs(contexts(first, "a.test"));
    }

    @Test
    void aRouteToAnUpstreamThatSpeaksNoHttpIsLeftOutUntilItDoes() {
        ListenerSpec web = new HttpListenerSpec("web", new InetSocketAddress("127.0.0.1", 7000));
        ListenerSpec secure =
                new HttpListenerSpec("secure", new InetSocketAddress("127.0.0.1", 7001), true, OptionalInt.empty());
        List<RouteSpec> routes = List.of(new RouteSpec("web", "a.test", "/", "app"));
        TlsSpec tls = new TlsSpec(List.of(), List.of(new PassthroughSpec("secure", "b.test", "app")), List.of());
        Function<EndpointProtocol, ProxySpec> speaking = protocol -> new ProxySpec(
                1,
                List.of(web, secure),
                routes,
                List.of(new UpstreamSpec("app", BalancePolicy.P2C, List.of(), ConnectionSpec.of(protocol))),
                tls,
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                List.of());

        CompiledSpec raw = CompiledSpec.empty(1, NO_TLS).next(speaking.apply(EndpointProtocol.RAW));
        CompiledSpec http = raw.next(speaking.apply(EndpointProtocol.HTTP));

        assertThat(raw.problems())
                .containsExactly(new SpecProblem(
                        SpecProblem.Kind.ROUTE, "a.test/ at web to app", "the upstream does not speak HTTP"));
        assertThat(http.problems()).isEmpty();
        assertThat(http.next(speaking.apply(EndpointProtocol.RAW)).problems()).isEqualTo(raw.problems());
    }

    private static ProxySpec oneApplication(String... hosts) {
        // Created again for each host and each spec: equal objects have to be shared, not only identical ones.
        List<RouteSpec> routes = new ArrayList<>();
        for (String host : hosts) {
            routes.add(new RouteSpec("web", host, List.of("/", "/api", "/admin"), "one"));
        }
        routes.add(new RouteSpec("web", "b.test", "/two", "two"));
        return new ProxySpec(
                1,
                List.of(new HttpListenerSpec("web", new InetSocketAddress("127.0.0.1", 7000))),
                routes,
                List.of(
                        new UpstreamSpec("one", BalancePolicy.P2C, List.of()),
                        new UpstreamSpec("two", BalancePolicy.P2C, List.of())),
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                List.of());
    }

    @Test
    void hostsWithTheSameRoutesShareTheirCompiledFormAlsoWithThoseThatComeLater() {
        CompiledSpec first = CompiledSpec.empty(1, NO_TLS).next(oneApplication("a.test", "b.test", "*.c.test"));
        CompiledSpec second = first.next(oneApplication("a.test", "b.test", "*.c.test", "d.test", "*"));

        Map<String, ListenerHandle> handles = new HashMap<>();
        RouteTable before = snapshot(first, handles).routes(handles.get("web"));
        RouteTable after = snapshot(second, handles).routes(handles.get("web"));
        assertThat(before.distinct(List.of("a.test", "*.c.test"))).hasSize(1);
        assertThat(after.distinct(List.of("a.test", "*.c.test", "d.test", "*"))).hasSize(1);
        assertThat(after.distinct(List.of("a.test", "b.test")))
                .as("b.test has a path of another application")
                .hasSize(2);
        assertThat(after.size()).isEqualTo(5 * 3 + 1);
    }

    @Test
    void ofTheSeveralPathsOfARouteOnlyTheWrongOnesAreLeftOut() {
        ProxySpec spec = new ProxySpec(
                1,
                List.of(new HttpListenerSpec("web", new InetSocketAddress("127.0.0.1", 7000))),
                List.of(
                        new RouteSpec("web", "a.test", List.of("/", "/api", "bad"), "one"),
                        new RouteSpec("web", "a.test", List.of("/api/", "/p"), "two"),
                        new RouteSpec("web", "a.test", List.of("/x", "/y"), "three"),
                        new RouteSpec("web", "a.test", List.of(), "one")),
                List.of(
                        new UpstreamSpec("one", BalancePolicy.P2C, List.of()),
                        new UpstreamSpec("two", BalancePolicy.P2C, List.of())),
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                List.of());

        CompiledSpec compiled = CompiledSpec.empty(1, NO_TLS).next(spec);

        assertThat(compiled.problems())
                .extracting(problem -> problem.object() + ": " + problem.message())
                .containsExactly(
                        "route a.testbad at web to one: the path does not start with a slash",
                        "route a.test/api/ at web to two: a route for this host and path already exists",
                        "route a.test (2 paths) at web to three: there is no upstream with that name",
                        "route a.test (0 paths) at web to one: it has no path");
        assertThat(seen(compiled)).containsEntry("routes", 3);
    }

    @Test
    void theListenerSpecOfAHandleDecidesWhatItFinds() {
        ManyApplications applications = new ManyApplications(1);
        CompiledSpec compiled = CompiledSpec.empty(1, NO_TLS).next(applications.spec());
        ListenerHandle unknown = new ListenerHandle("other", 0, new ListenerCounters("other", 1));
        ListenerSpec spec = new HttpListenerSpec(
                "other", compiled.listeners().get(0).addresses().get(0));

        RouteTable table = compiled.snapshot(Map.of(unknown, spec), ProxyTrust.NONE, Map.of())
                .routes(unknown);

        assertThat(table).isNotNull();
        assertThat(table.size()).isZero();
    }
}
