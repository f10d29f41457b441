package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.OTHER_ALLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The planner's promises, checked after each event of generated histories. A failure names its seed. */
@Tag(Part.SLOW)
class PlannerPropertiesTest {

    private static final int HISTORIES = Integer.getInteger("scrimp.histories", TestSize.of(8, 40));
    private static final int EVENTS = 60;

    private static final String TWO_LISTS = """
            {"filters": [{"allow": "192.0.2.0/24"}, {"when": {"paths": "/admin"}, "allow": "192.0.2.0/28"}]}""";

    private static final List<String> NAMES = List.of("blog", "shop", "wiki");
    private static final List<String> URLS = List.of("a.test/", "a.test/admin", "b.test/", "b.test/admin", "*.test/");
    private static final Map<String, Claims> MACHINES = new TreeMap<>(Map.of(
            "one",
            Claims.UNLIMITED,
            "two",
            Claims.UNLIMITED,
            "narrow",
            new Claims(List.of("a.test"), List.of(PortRange.of(TestCluster.DEFAULT_PORT))),
            "wide",
            TestCluster.token("*.test")));

    /** Machines whose files and containers are edited, broken, deleted and cut off at random. */
    private static final class History {
        final Random random;
        final TestCluster cluster = new TestCluster();
        final Map<String, Map<String, Application>> sources = new TreeMap<>();
        final Set<String> present = new TreeSet<>();
        final Map<String, String> overrides = new TreeMap<>();

        /** The definitions that have no access filter of their own, by the time that identifies them. */
        final Set<Long> open = new HashSet<>();

        /** The name that the last event removed, or whose override it opened. */
        String openedName = "";

        /** Whether the last step has reopened a route. */
        boolean reopened;

        /** Whether a new definition replaces all others of its name. */
        boolean hasOneDefinitionEach;

        List<String> choices = List.of(OPEN, OPEN, ALLOW, OTHER_ALLOW);

        History(long seed) {
            random = new Random(seed);
            MACHINES.keySet().forEach(machine -> sources.put(machine, new TreeMap<>()));
        }

        <T> T any(Collection<T> choices) {
            return List.copyOf(choices).get(random.nextInt(choices.size()));
        }

        void next() {
            cluster.pass(Duration.ofSeconds(1));
            openedName = "";
            reopened = false;
            String machine = any(MACHINES.keySet());
            String id = any(List.of("file1", "file2", "service"));
            Map<String, Application> own = sources.get(machine);
            switch (random.nextInt(12)) {
                case 0 -> own.remove(id);
                case 1 -> own.computeIfPresent(id, (same, old) -> old.closed(0));
                case 2 -> own.computeIfPresent("service", (same, old) -> Definitions.stopped(old));
                case 3 -> {
                    present.remove(machine);
                    cluster.leave(machine);
                    cluster.registry
                            .takeEndpointsToCheck()
                            .forEach(endpoint -> cluster.registry.checked(endpoint, random.nextBoolean()));
                    return;
                }
                case 4 -> cluster.pass(Duration.ofDays(2));
                case 5 -> {
                    String name = any(NAMES);
                    overrides.put(name, any(List.of(OPEN, OPEN, ALLOW)));
                    openedName = overrides.get(name).equals(OPEN) ? name : "";
                    cluster.decide("applications", overrides);
                }
                case 6 -> {
                    cluster.remove("lb", any(NAMES));
                    reopened = random.nextBoolean()
                            && !cluster.reopen("lb", any(URLS)).guards().isEmpty();
                }
                default -> {
                    Application next = definition(id);
                    if (hasOneDefinitionEach) {
                        sources.values()
                                .forEach(others -> others.values()
                                        .removeIf(other -> other.name().equals(next.name())));
                    }
                    own.put(id, next);
                }
            }
            present.add(machine);
            cluster.limited(machine, MACHINES.get(machine), applications(machine));
        }

        private Application definition(String id) {
            long time = cluster.clock.millis();
            String settings = any(choices);
            if (settings.equals(OPEN)) {
                open.add(time);
            }
            Application application = Definitions.file(any(NAMES), any(URLS), settings, time)
                    .at(3000 + random.nextInt(1000), NamedEndpoint.of(id, null))
                    .withOrigin(new Origin(id.equals("service") ? Origin.Kind.CONTAINER : Origin.Kind.FILE, id, time));
            return switch (random.nextInt(8)) {
                case 0 -> application.withListenPort(8500).withProtocol(any(List.of(ApplicationProtocol.values())));
                case 1 -> application.withDomains(List.of("a.test", "b.test"));
                default -> application;
            };
        }

        Application[] applications(String machine) {
            return sources.get(machine).values().toArray(Application[]::new);
        }

        /** Starts another load balancer, which hears of the machines and their definitions in a random order. */
        Registry other(boolean plansInBetween) {
            Registry other = cluster.restarted();
            other.setPolicy(cluster.policyInForce);
            other.mergeGuards(cluster.guards);
            if (plansInBetween) {
                other.restore(cluster.registry.backendsToSave());
            }
            other.applyView(cluster.currentView());
            List<String> machines = new ArrayList<>(present);
            Collections.shuffle(machines, random);
            for (String machine : machines) {
                Application[] applications = applications(machine);
                Collections.shuffle(Arrays.asList(applications), random);
                if (plansInBetween) {
                    other.spec();
                }
                cluster.announceTo(other, machine, MACHINES.get(machine), applications);
            }
            return other;
        }

        /** Starts a load balancer on an empty disk, with the exported guards. */
        Registry rebuilt() {
            Registry other = GuardTransferTest.withExportedGuards(cluster);
            other.applyView(cluster.currentView());
            present.forEach(
                    machine -> cluster.announceTo(other, machine, MACHINES.get(machine), applications(machine)));
            return other;
        }

        void bringAllBack() {
            present.addAll(MACHINES.keySet());
            MACHINES.forEach((machine, claims) -> cluster.limited(machine, claims, applications(machine)));
        }
    }

    /** @param property returns the check to run after each event of a history */
    private static void forAllHistories(Function<History, Runnable> property) {
        long first = Long.getLong("scrimp.test.seed", 0);
        for (long seed = first; seed < first + HISTORIES; seed++) {
            var history = new History(seed);
            Runnable check = property.apply(history);
            for (int event = 0; event < EVENTS; event++) {
                history.next();
                try {
                    check.run();
                } catch (AssertionError failure) {
                    throw new AssertionError(
                            "seed " + seed + ", event " + event + ": " + failure.getMessage(), failure);
                }
            }
        }
    }

    @ParameterizedTest(name = "restarted: {0}")
    @ValueSource(booleans = {false, true})
    void neitherTheOrderOfTheDefinitionsNorARestartChangesThePlan(boolean restarted) {
        forAllHistories(history -> () -> {
            history.bringAllBack();
            Plan plan = history.cluster.registry.plan();

            Plan other = history.other(restarted).plan();

            assertThat(other.spec().routes()).isEqualTo(plan.spec().routes());
            assertThat(other.spec()).isEqualTo(plan.spec());
            assertThat(other.problems()).isEqualTo(plan.problems());
        });
    }

    @Test
    void noUrlBecomesPublicOnAMachineThatIsRebuiltFromAnExport() {
        forAllHistories(history -> () -> {
            history.hasOneDefinitionEach = true;
            history.choices = List.of(OPEN, ALLOW, OTHER_ALLOW, TWO_LISTS);
            history.bringAllBack();
            ProxySpec spec = history.cluster.registry.spec();

            ProxySpec rebuilt = history.rebuilt().spec();

            for (String url : URLS) {
                if (Definitions.answer(rebuilt, url).endsWith("open")) {
                    assertThat(Definitions.answer(spec, url)).as(url).endsWith("open");
                }
            }
        });
    }

    @Test
    void aGuardedRouteOpensOnlyThroughItsOwnSourceItsOverrideOrARemoval() {
        record Served(String name, String machine, String id) {}
        forAllHistories(history -> {
            Map<String, Set<Served>> protectors = new HashMap<>();
            Set<String> guarded = new HashSet<>();
            return () -> {
                ProxySpec spec = history.cluster.registry.spec();
                for (String url : URLS) {
                    Set<Served> before = protectors.computeIfAbsent(url, first -> new HashSet<>());
                    boolean opened = before.stream().anyMatch(served -> {
                        Application now = history.sources.get(served.machine()).get(served.id());
                        return history.reopened
                                || served.name().equals(history.openedName)
                                || (now != null && !now.isClosed() && opensOrCovers(history, now, served.name(), url));
                    });
                    if (opened) {
                        guarded.remove(url);
                    }
                    String answer = Definitions.answer(spec, url);
                    if (answer.endsWith("open")) {
                        assertThat(guarded).as("guarded for %s", before).doesNotContain(url);
                        before.clear();
                    }
                    if (answer.endsWith("protected")
                            && history.cluster.routes().toString().contains("8080 " + url.replace("/", " /") + " ")) {
                        guarded.add(url);
                        UpstreamSpec upstream = Definitions.lookUp(spec, url).orElseThrow();
                        history.sources.forEach((machine, own) -> own.forEach((id, application) -> {
                            if (application.name().equals(upstream.name()) && !application.isClosed()) {
                                before.add(new Served(upstream.name(), machine, id));
                            }
                        }));
                    }
                }
            };
        });
    }

    /** Returns whether a definition has the URL's route without protection, or has grown to cover that route. */
    private static boolean opensOrCovers(History history, Application application, String name, String url) {
        String host = url.substring(0, url.indexOf('/'));
        String path = url.substring(host.length());
        if (application.domains().contains(host) && application.paths().contains(path)) {
            return history.open.contains(application.origin().timeMillis());
        }
        return application.name().equals(name)
                && application.paths().contains("/")
                && application.domains().stream().anyMatch(domain -> Claims.covers(domain, host));
    }

    @Test
    void noEndpointReceivesARequestOutsideItsCredential() {
        forAllHistories(history -> () -> {
            ProxySpec spec = history.cluster.registry.spec();
            for (UpstreamSpec upstream : spec.upstreams()) {
                for (EndpointSpec endpoint : upstream.endpoints()) {
                    Claims claims = MACHINES.get(endpoint.member().split("-")[0]);
                    assertThat(spec.routes())
                            .filteredOn(route -> route.upstream().equals(upstream.name()))
                            .allMatch(route -> claims.allowsDomain(route.host())
                                    && claims.allowsPort(Integer.parseInt(route.listener())));
                    assertThat(spec.tls().passthroughs())
                            .filteredOn(route -> route.upstream().equals(upstream.name()))
                            .allMatch(route -> claims.allowsDomain(route.host())
                                    && claims.allowsPort(Integer.parseInt(route.listener())));
                    assertThat(spec.listeners())
                            .filteredOn(listener -> (listener instanceof TcpListenerSpec tcp
                                            && tcp.upstream().equals(upstream.name()))
                                    || (listener instanceof UdpListenerSpec udp
                                            && udp.upstream().equals(upstream.name())))
                            .allMatch(listener -> claims.unlimited());
                }
            }
        });
    }

    /** The proxy keeps the connections, health, sticky sessions and counters of an upstream that is equal. */
    @Test
    void anApplicationWhoseDefinitionsDidNotChangeKeepsItsUpstream() {
        String settings = """
                {"sticky": true, "health": {"path": "/up"}, "rate-limit": {"requests": 5}, "body-bytes": 1000, "traceparent": true,
                 "filters": [{"allow": "192.0.2.0/24"}]}""";
        forAllHistories(history -> {
            history.cluster.backend("steady", Definitions.file("steady", "steady.test/", settings, 1));
            UpstreamSpec first = history.cluster.upstreamAt("steady.test");
            assertThat(first.endpoints()).hasSize(1);
            return () -> assertThat(history.cluster.upstreamAt("steady.test")).isEqualTo(first);
        });
    }
}
