package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.config.SharedConfigReader;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.rollout.RolloutInput;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.TestSize;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A registry keeps what it has derived for applications that a change leaves as they are. That must never show. */
class IncrementalRegistryTest {

    private static final int STEPS = TestSize.of(250, 3_000);
    private static final List<String> DOMAINS = List.of("a.test", "b.test", "c.test", "x.a.test", "*.a.test");
    private static final List<String> SETTINGS = List.of(
            "{}",
            "{'max-in-flight': 5}",
            "{'filters': [{'allow': ['10.0.0.0/8']}]}",
            "{'endpoints': {'10.0.0.3:3000': {'state': 'draining'}, '10.5.0.1:80': {'weight': 7}}}",
            "{'maintenance': {}}",
            "{'maintenance': {'until': 'SOON'}}",
            "{'owner': 'a.test'}");

    private final TestCluster keeping = new TestCluster();

    private final Map<String, Map<String, String>> documents = new TreeMap<>();
    private final Map<String, StaticBackend> statics = new TreeMap<>();
    private final List<String> members = new ArrayList<>();
    private SharedConfigReader.Result read = SharedConfigReader.Result.EMPTY;
    private Random random = new Random(0);

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void allResultsAreThoseOfARegistryThatDerivesEverythingAgain(long seed) {
        random = new Random(seed);
        for (int step = 0; step < STEPS; step++) {
            ProxySpec before = keeping.registry.spec();
            Consumer<TestCluster> change = random.nextBoolean() ? changeOfMembers(step) : changeOfOperators();
            change.accept(keeping);

            Plan actual = keeping.registry.plan();
            Plan expected = derivedAgain(actual);
            String at = "step " + step;
            assertThat(results(actual)).as(at).isEqualTo(results(expected));
            assertThat(Planner.plan(actual.sources(), actual.policy(), actual, actual.time())
                            .spec()
                            .upstreams())
                    .as(at)
                    .isEqualTo(expected.spec().upstreams());
            for (ApplicationStatus application : actual.status().applications()) {
                assertThat(application.rollout())
                        .as(at)
                        .isEqualTo(keeping.registry.rollouts().status(application.name()));
            }
            Set<String> about = Set.of(name());
            assertThat(RouteChanges.of(before, actual.spec(), about))
                    .as(at)
                    .isEqualTo(RouteChanges.ofAll(before, actual.spec(), about));
        }
    }

    @Test
    void neitherLaterEventsNorPreviewsChangeAPlan() {
        TestCluster undisturbed = new TestCluster();
        for (int step = 0; step < STEPS; step++) {
            Plan plan = keeping.registry.plan();
            List<Object> before = results(derivedAgain(plan));
            assertThat(results(plan)).as("step " + step).isEqualTo(results(undisturbed.registry.plan()));

            Planner.plan(Sources.NONE, plan.policy(), plan, plan.time());
            StaticBackend rival =
                    new StaticBackend(application(name()), List.of(new InetSocketAddress("10.5.0.9", 80)));
            Planner.preview(plan, TestCluster.policy(List.of("a.test")), List.of(rival));
            Consumer<TestCluster> change = random.nextBoolean() ? changeOfMembers(step) : changeOfOperators();
            change.accept(keeping);
            change.accept(undisturbed);
            keeping.registry.plan();

            assertThat(results(derivedAgain(plan))).as("step " + step).isEqualTo(before);
        }
    }

    @Test
    void planningVersionsIsRepeatableAndLeavesTheRolloutsAlone() {
        keeping.backend("old", TestCluster.http("blog", "a.test").withVersion("1.0.0"));
        Plan first = keeping.registry.plan();
        Rollouts rollouts = keeping.registry.rollouts();
        RolloutInput input = rollouts.input(true, keeping.clock.instant());
        keeping.backend("new", TestCluster.http("blog", "a.test").withVersion("2.0.0"));
        Plan second = keeping.registry.plan();
        keeping.announce("old");
        assertThat(keeping.registry.plan().rollouts()).isNotEqualTo(second.rollouts());
        List<RolloutMessage> before = rollouts.messages();

        Planner planner = new Planner(first);
        planner.advance(second.sources(), second.policy(), second.time());
        Plan repeated = planner.finish(input);

        assertThat(repeated.rollouts()).containsOnlyKeys("blog").isEqualTo(second.rollouts());
        assertThat(results(repeated)).isEqualTo(results(second));
        assertThat(rollouts.messages()).isEqualTo(before);
    }

    private static Plan derivedAgain(Plan plan) {
        return new Plan(plan.sources(), plan.policy(), new ApplicationTable(plan.applications()), null, plan.time());
    }

    /** Omits the revision and the dates of problems, which depend on the previous plan by design. */
    private static List<Object> results(Plan plan) {
        ProxySpec spec = plan.spec();
        RegistryStatus status = plan.status();
        return List.of(
                spec.listeners(),
                spec.routes(),
                spec.upstreams(),
                spec.tls(),
                status.members(),
                status.applications(),
                status.ownSettings(),
                status.problems().stream().map(Problem::identity).toList(),
                plan.sources().all().stream().map(plan::refusalsOf).toList(),
                plan.applications().closed().all(),
                plan.heapBytes());
    }

    @Test
    void offersAreThoseOfARegistryThatHasJustStarted() {
        keeping.backend("web", TestCluster.http("app0", "web.test"), TestCluster.http("other", "other.test"));
        for (int step = 0; step < STEPS; step++) {
            changeOfOperators().accept(keeping);

            TestCluster fresh = new TestCluster();
            configure(fresh, SharedConfigReader.read(documents).config());
            fresh.backend("web", TestCluster.http("app0", "web.test"), TestCluster.http("other", "other.test"));
            // Who has come first decides a conflict, so some have routes in only one of them.
            Map<String, UpstreamSpec> expected = upstreams(fresh);
            Map<String, UpstreamSpec> actual = upstreams(keeping);
            actual.keySet().retainAll(expected.keySet());
            assertThat(expected).as("step " + step).containsAllEntriesOf(actual);
            assertThat(keeping.registry.applicationCount()).isEqualTo(fresh.registry.applicationCount());
        }
    }

    @Test
    void whatHasNotChangedIsNotMadeAgain() {
        keeping.backend("one", TestCluster.http("blog", "a.test")).backend("two", TestCluster.http("shop", "b.test"));
        UpstreamSpec upstream = keeping.upstreamAt("b.test");
        RouteSpec route = keeping.registry.spec().routes().get(1);
        ApplicationStatus status = keeping.registry.status().applications().get(1);

        keeping.announce("one", TestCluster.http("blog", "a2.test"));
        keeping.decide("applications", "blog", "{'max-in-flight': 5}");

        assertThat(keeping.upstreamAt("b.test")).isSameAs(upstream);
        assertThat(keeping.registry.spec().routes().get(1)).isSameAs(route);
        assertThat(keeping.registry.status().applications().get(1)).isSameAs(status);
    }

    private static Map<String, UpstreamSpec> upstreams(TestCluster cluster) {
        return cluster.registry.spec().upstreams().stream().collect(Collectors.toMap(UpstreamSpec::name, one -> one));
    }

    private Consumer<TestCluster> changeOfMembers(int step) {
        int kind = random.nextInt(10);
        if (members.size() < 3) {
            members.add("m" + step);
            return cluster -> cluster.joinBackends("m" + step);
        }
        String member = any(members);
        if (kind == 0) {
            members.remove(member);
            return random.nextBoolean() ? cluster -> cluster.leave(member) : cluster -> cluster.die(member);
        } else if (kind == 1) {
            return cluster -> cluster.see(member);
        } else if (kind < 4) {
            Duration time = Duration.ofSeconds(random.nextInt(kind == 2 ? 10 : 2_000));
            return cluster -> cluster.pass(time);
        }
        Claims claims = member.hashCode() % 3 == 0 ? TestCluster.token("*.a.test", "a.test") : Claims.UNLIMITED;
        Application[] offered = Stream.generate(this::name)
                .limit(random.nextInt(3))
                .distinct()
                .map(this::application)
                .toArray(Application[]::new);
        return cluster -> cluster.announceAt(member, claims, null, offered);
    }

    private Application application(String name) {
        boolean tcp = random.nextInt(10) == 0;
        return Application.named(name)
                .withProtocol(tcp ? ApplicationProtocol.TCP : ApplicationProtocol.HTTP)
                .withDomains(tcp ? List.of() : List.of(any(DOMAINS)))
                .withPaths(List.of(tcp ? "/" : any(List.of("/", "/a"))))
                .withListenPort(tcp || random.nextInt(10) == 0 ? 8001 : null)
                .withPort(3000)
                .withVersion(random.nextInt(3) == 0 ? random.nextInt(3) + ".0.0" : null);
    }

    private Consumer<TestCluster> changeOfOperators() {
        String name = name();
        boolean remove = random.nextInt(3) == 0;
        switch (random.nextInt(10)) {
            case 0, 1, 2, 3 ->
                statics.compute(
                        name,
                        (same, old) -> remove
                                ? null
                                : new StaticBackend(
                                        Application.named(name).withDomains(List.of(any(DOMAINS))),
                                        List.of(new InetSocketAddress("10.5.0." + random.nextInt(3), 80))));
            case 4 -> put("members", members.isEmpty() ? "web" : any(members), remove, "{'state': 'disabled'}");
            case 5 -> put("defaults", "applications", remove, "{'max-in-flight': " + random.nextInt(-1, 3) + "}");
            default ->
                put(
                        "applications",
                        name,
                        remove,
                        any(SETTINGS)
                                .replace(
                                        "SOON",
                                        keeping.clock.instant().plusSeconds(5).toString()));
        }
        return cluster -> configure(cluster, read.config());
    }

    private void put(String kind, String name, boolean remove, String text) {
        Optional<String> content = Optional.of(text.replace('\'', '"')).filter(present -> !remove);
        documents.computeIfAbsent(kind, first -> new TreeMap<>()).compute(name, (same, old) -> content.orElse(null));
        SharedConfigReader reader = new SharedConfigReader(read);
        reader.put(kind, name, content);
        read = reader.result();
        assertThat(read).isEqualTo(SharedConfigReader.read(documents));
    }

    private void configure(TestCluster cluster, SharedConfig config) {
        cluster.registry.policy(TestCluster.policy(config, Map.of()));
        cluster.registry.staticApplications(List.copyOf(statics.values()));
    }

    private String name() {
        return "app" + random.nextInt(6);
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
