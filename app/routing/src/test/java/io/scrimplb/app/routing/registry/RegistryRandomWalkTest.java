package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TcpListenerSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.TestSize;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks invariants after each step of random joins, leaves, edits, suspicions, network failures and pauses. */
class RegistryRandomWalkTest {
    private static final int STEPS = TestSize.of(150, 1_500);

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 42, 20261121})
    void invariantsHoldAfterEveryStep(long seed) {
        TestCluster cluster = walk(seed, true);
        cluster.leaveAll();
        cluster.pass(Duration.ofDays(1));
        cluster.pass(Duration.ofMinutes(10));
        assertThat(cluster.registry.spec().routes()).isEmpty();
        assertThat(cluster.registry.spec().listeners()).hasSize(1);
        assertThat(cluster.registry.status().applications()).isEmpty();
        assertThat(cluster.registry.status().problems()).isEmpty();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {4, 5})
    void theSpecDoesNotDependOnWhenItIsDerived(long seed) {
        ProxySpec observed = walk(seed, true).registry.spec();
        ProxySpec unobserved = walk(seed, false).registry.spec();
        assertThat(unobserved.routes()).isEqualTo(observed.routes());
        assertThat(unobserved.upstreams()).isEqualTo(observed.upstreams());
        assertThat(unobserved.listeners()).isEqualTo(observed.listeners());
    }

    private static TestCluster walk(long seed, boolean observe) {
        Random random = new Random(seed);
        TestCluster cluster = new TestCluster();
        List<String> present = new ArrayList<>();
        Map<String, String> owners = new HashMap<>();
        Absences absences = new Absences();
        int born = 0;
        for (int step = 0; step < STEPS; step++) {
            String context = "seed " + seed + " step " + step;
            switch (random.nextInt(8)) {
                case 0, 1 -> {
                    if (present.size() < 8) {
                        String name = "web" + born++;
                        present.add(name);
                        cluster.joinBackends(name);
                    }
                }
                case 2 -> {
                    if (!present.isEmpty()) {
                        cluster.leave(present.remove(random.nextInt(present.size())));
                    }
                }
                case 3, 4, 5 -> {
                    if (!present.isEmpty()) {
                        String name = present.get(random.nextInt(present.size()));
                        Application[] applications = applications(random);
                        absences.announcements.put(name, applications);
                        cluster.announce(name, applications);
                    }
                }
                case 6 -> {
                    if (random.nextInt(10) == 0) {
                        cluster.leaveAll();
                        cluster.pass(Duration.ofMillis(random.nextInt(400_000)));
                        cluster.joinBackends(present.toArray(String[]::new));
                    } else if (!present.isEmpty()) {
                        cluster.see(present.get(random.nextInt(present.size())));
                    }
                }
                default -> cluster.pass(Duration.ofMillis(random.nextInt(100_000)));
            }
            if (observe) {
                ProxySpec spec = cluster.registry.spec();
                checkSpec(spec, context);
                checkOwners(cluster, spec, owners, absences, context);
                absences.update(cluster, spec);
                assertThat(cluster.registry.spec()).as(context).isSameAs(spec);
                assertThat(cluster.registry.status().members()).as(context).hasSizeLessThan(100);
            }
        }
        return cluster;
    }

    private static Application[] applications(Random random) {
        Application[] applications = new Application[random.nextInt(4)];
        Set<String> names = new HashSet<>();
        for (int i = 0; i < applications.length; i++) {
            String name;
            do {
                name = "app" + random.nextInt(6);
            } while (!names.add(name));
            ApplicationProtocol protocol = random.nextInt(4) == 0 ? ApplicationProtocol.TCP : ApplicationProtocol.HTTP;
            Integer port = random.nextBoolean() ? null : 8080 + random.nextInt(3);
            String[] domains = random.ints(random.nextInt(3), 0, 4)
                    .mapToObj(d -> "d" + d + ".example.com")
                    .toArray(String[]::new);
            List<String> paths = random.nextBoolean() ? List.of("/") : List.of("/a", "/b/");
            applications[i] = TestCluster.application(name, protocol, port, paths, domains);
        }
        return applications;
    }

    private static void checkSpec(ProxySpec spec, String context) {
        Set<String> httpListeners = new HashSet<>();
        Set<String> used = new HashSet<>();
        for (ListenerSpec listener : spec.listeners()) {
            if (listener instanceof HttpListenerSpec) {
                httpListeners.add(listener.name());
            } else if (listener instanceof TcpListenerSpec tcp) {
                used.add(tcp.upstream());
            }
        }
        assertThat(spec.listeners()).as(context).extracting(ListenerSpec::name).doesNotHaveDuplicates();
        assertThat(httpListeners).as(context).contains("8080");
        assertThat(spec.routes())
                .as(context)
                .flatExtracting(RegistryRandomWalkTest::places)
                .doesNotHaveDuplicates();
        for (RouteSpec route : spec.routes()) {
            assertThat(httpListeners).as(context).contains(route.listener());
            used.add(route.upstream());
        }
        assertThat(spec.upstreams())
                .as(context)
                .extracting(UpstreamSpec::name)
                .doesNotHaveDuplicates()
                .containsExactlyInAnyOrderElementsOf(used);
        for (UpstreamSpec upstream : spec.upstreams()) {
            assertThat(upstream.endpoints())
                    .as(context)
                    .extracting(endpoint -> endpoint.member() + endpoint.address())
                    .doesNotHaveDuplicates();
        }
    }

    /**
     * An application with live endpoints keeps a route while it claims it and the port stays HTTP. It yields only to
     * an application that returns within ten minutes, and only if it was already waiting when that application left.
     */
    private static void checkOwners(
            TestCluster cluster, ProxySpec spec, Map<String, String> owners, Absences absences, String context) {
        Map<String, Set<Route>> stillClaimed = new HashMap<>();
        Set<String> inSight = cluster.registry.status().members().stream()
                .filter(member -> member.condition() != MemberStatus.Condition.AWAY)
                .map(MemberStatus::handle)
                .collect(Collectors.toSet());
        cluster.registry.status().applications().stream()
                .filter(application ->
                        application.endpoints().stream().anyMatch(endpoint -> inSight.contains(endpoint.member())))
                .forEach(application -> stillClaimed.put(application.name(), Set.copyOf(application.routes())));
        Map<String, String> now = new HashMap<>();
        spec.routes().forEach(route -> places(route).forEach(place -> now.put(place, route.upstream())));
        Set<String> reported = cluster.registry.status().problems().stream()
                .map(Problem::object)
                .collect(Collectors.toSet());
        owners.forEach((place, owner) -> {
            String holder = now.get(place);
            if (holder != null
                    && !holder.equals(owner)
                    && stillClaimed.containsKey(owner)
                    && !absences.mayResume(holder, owner, place, cluster.clock.instant())) {
                // Otherwise the loss would have been reported.
                assertThat(cluster.problems())
                        .as(context + ": " + owner + " lost " + place)
                        .noneMatch(problem ->
                                problem.startsWith("application " + owner + ": The application claims " + place + ",")
                                        && problem.contains("claimed it first"));
            }
        });
        assertThat(reported).as(context).allMatch(object -> object.matches("application app\\d|backend web.*"));
        owners.clear();
        spec.routes().stream()
                .filter(route -> stillClaimed.containsKey(route.upstream()))
                .forEach(route -> places(route).forEach(place -> owners.put(place, route.upstream())));
    }

    /** Derives from the announcements and the published endpoints when each claim lost its last endpoint. */
    private static final class Absences {
        private record Claim(String application, String place) {}

        /** @param waiting the claims that already existed at that time, and did not have the route */
        private record Absence(Instant since, Set<Claim> waiting) {}

        private final Map<String, Application[]> announcements = new HashMap<>();
        private final Map<Claim, Absence> absent = new HashMap<>();
        private Set<Claim> live = Set.of();
        private Set<Claim> waiting = Set.of();

        void update(TestCluster cluster, ProxySpec spec) {
            live.forEach(claim -> absent.put(claim, new Absence(cluster.clock.instant(), waiting)));
            live = new HashSet<>();
            for (var status : cluster.registry.status().applications()) {
                status.endpoints().stream()
                        .flatMap(endpoint ->
                                Stream.of(announcements.get(endpoint.member().replaceAll("-.*", ""))))
                        .filter(application -> application.name().equals(status.name()))
                        .filter(application -> application.protocol() == ApplicationProtocol.HTTP)
                        .forEach(this::addClaims);
            }
            absent.keySet().removeAll(live);
            waiting = new HashSet<>(live);
            waiting.addAll(absent.keySet());
            for (RouteSpec route : spec.routes()) {
                places(route).forEach(place -> waiting.remove(new Claim(route.upstream(), place)));
            }
        }

        private void addClaims(Application application) {
            int port = Objects.requireNonNullElse(application.listenPort(), TestCluster.DEFAULT_PORT);
            for (String host : application.domains().isEmpty() ? List.of("*") : application.domains()) {
                for (String path : application.paths()) {
                    live.add(new Claim(application.name(), ":" + port + " " + host + path.replace("/b/", "/b")));
                }
            }
        }

        boolean mayResume(String application, String standIn, String place, Instant now) {
            Absence absence = absent.get(new Claim(application, place));
            return absence != null
                    && absence.waiting().contains(new Claim(standIn, place))
                    && !now.isAfter(absence.since().plus(Duration.ofMinutes(10)));
        }
    }

    private static List<String> places(RouteSpec route) {
        return route.pathPrefixes().stream()
                .map(path -> ":" + route.listener() + " " + route.host() + path)
                .toList();
    }
}
