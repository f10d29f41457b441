package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.TunnelMode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restart with unchanged definitions never changes which application gets a contested route or port. */
class RestartKeepsWinnersTest {
    private static final int SEEDS = Integer.getInteger("scrimp.restart.seeds", 300);
    private static final List<String> MACHINES = List.of("one", "two", "tenant-a", "tenant-b");
    private static final List<String> SOURCES = List.of("one", "two", "tenant-a", "tenant-b", "static", "lease");
    private static final Duration REMEMBERED =
            RegistryPolicy.Retention.defaults().rememberFor();
    private static final ApplicationOptions PROTECTED =
            ApplicationOptions.NONE.withSettings("{\"filters\": [{\"allow\": \"192.0.2.0/24\"}]}");
    private static final Application HOLDER = TestCluster.http("holder", "a.test");
    private static final Application RIVAL = TestCluster.http("rival", "a.test");

    @Test
    void restartsAfterRandomChangesKeepTheWinners() {
        for (int seed = 0; seed < SEEDS; seed++) {
            History history = new History(seed);
            for (int round = 0; round < 4; round++) {
                for (int step = 0; step < 3; step++) {
                    history.change();
                }
                List<String> before = winners(history.cluster);
                history.restartSomething();
                assertThat(winners(history.cluster))
                        .as("seed %d:%n%s%n", seed, String.join("\n", history.events))
                        .isEqualTo(before);
            }
        }
    }

    @Test
    void aFileWrittenWhileStoppedQueuesBehindTheHolder() {
        TestCluster next = restart(new TestCluster().backend("web", HOLDER)).backend("web", RIVAL, HOLDER);

        assertThat(next.upstreamAt("a.test").name()).isEqualTo("holder");
    }

    @Test
    void aHolderThatDoesNotReturnBlocksNothingAndLosesItsPosition() {
        TestCluster next =
                restart(new TestCluster().backend("web", HOLDER, RIVAL)).backend("web", RIVAL);
        assertThat(next.upstreamAt("a.test").name()).isEqualTo("rival");

        next.pass(REMEMBERED);

        assertThat(next.registry.plan().claimsToSave().get()).doesNotContain("holder");
        assertThat(next.backend("late", HOLDER).upstreamAt("a.test").name()).isEqualTo("rival");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplacementDeployedDuringAnOutageKeepsTheRoute(boolean takesThePort) {
        TestCluster cluster =
                new TestCluster().backend("web", TestCluster.tcp("holder", 8081), TestCluster.tcp("waiting", 8081));
        cluster.registry.plan();
        cluster.die("web");
        cluster.backend("other", takesThePort ? TestCluster.tcp("new", 8081) : TestCluster.httpAt(8081, "new"));

        cluster.nextRun("web", TestCluster.tcp("holder", 8081));

        assertThat(winners(cluster)).singleElement().asString().startsWith("new ");
    }

    @Test
    void aReplacementKeepsTheRouteEvenIfTheLoadBalancerRestartedDuringTheOutage() {
        TestCluster next = restart(new TestCluster().backend("web", HOLDER));
        next.pass(Duration.ofMinutes(1));
        next.backend("other", RIVAL.withOptions(PROTECTED)).registry.plan();

        assertThat(next.backend("web", HOLDER).upstreamAt("a.test").name()).isEqualTo("rival");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStandInKeepsThePortAcrossARestartUntilAHolderReturns(boolean tenants) {
        Map<String, Application> applications = Map.of(
                "holder1", TestCluster.httpAt(8081, "holder1", "a.test"),
                "holder2", TestCluster.httpAt(8081, "holder2", "b.test"),
                "stand-in", TestCluster.tcp("stand-in", 8081),
                "waiting", TestCluster.application("waiting", ApplicationProtocol.TLS, 8081, List.of("/"), "c.test"));
        BiConsumer<TestCluster, String> start = (cluster, name) -> {
            cluster.joinBackends(name);
            cluster.announce(
                    name,
                    tenants && !name.startsWith("holder") ? TestCluster.token("*.test") : Claims.UNLIMITED,
                    new Announcement(1, null, List.of(applications.get(name)), false, TunnelMode.OFF, true));
            cluster.registry.plan();
        };
        List<String> names = new ArrayList<>(List.of("holder1", "holder2", "stand-in", "waiting"));
        TestCluster first = new TestCluster();
        names.forEach(name -> start.accept(first, name));
        TestCluster outage = restart(first);
        start.accept(outage, "stand-in");
        start.accept(outage, "waiting");

        Random random = new Random(1);
        for (int round = 0; round < 100; round++) {
            Collections.shuffle(names, random);
            TestCluster next = restart(outage);
            List<String> arrived = new ArrayList<>();
            for (String name : names) {
                start.accept(next, name);
                arrived.add(name);
                if (arrived.contains("holder1") || arrived.contains("holder2")) {
                    assertThat(winners(next)).as("%s", arrived).isNotEmpty().allMatch(one -> one.startsWith("holder"));
                } else if (arrived.size() == 2) {
                    assertThat(winners(next)).as("%s", arrived).isEqualTo(winners(outage));
                }
            }
        }
    }

    @Test
    void aProtectedSuccessorStaysAheadOfAnOpenApplicationThatWaitedLonger() {
        Application successor = TestCluster.http("successor", "a.test").withOptions(PROTECTED);
        TestCluster cluster = new TestCluster().backend("web", HOLDER.withOptions(PROTECTED));
        cluster.backend("open", RIVAL).backend("next", successor).registry.plan();
        cluster.announce("web");
        assertThat(cluster.upstreamAt("a.test").name()).isEqualTo("successor");

        TestCluster next = restart(cluster).backend("next", successor).backend("open", RIVAL);

        assertThat(next.upstreamAt("a.test").name()).isEqualTo("successor");
    }

    @Test
    void aChangeOfEndpointsSavesNothing() {
        TestCluster cluster = new TestCluster().backend("web", HOLDER, RIVAL);
        List<Plan> saved = new ArrayList<>();
        cluster.registry.onClaimsChanged(saved::add);
        cluster.registry.plan();

        cluster.backend("replica", HOLDER).announce("web", HOLDER.withPort(3001), RIVAL);
        cluster.registry.plan();

        assertThat(saved).hasSize(1);
    }

    @Test
    void contestedClaimsAreSavedEvenIfOthersDoNotFit() {
        List<String> paths = IntStream.range(0, 16)
                .mapToObj(number -> "/" + number + "x".repeat(1000))
                .toList();
        TestCluster cluster = new TestCluster();
        for (int number = 0; number < 250; number++) {
            cluster.backend(
                    "web" + number,
                    TestCluster.http("large" + number, number + ".test").withPaths(paths));
        }

        String text = cluster.backend("web", HOLDER, RIVAL)
                .registry
                .plan()
                .claimsToSave()
                .get();

        assertThat(text.length()).isBetween(ClaimTable.MAX_SAVED_BYTES - 20_000, ClaimTable.MAX_SAVED_BYTES);
        assertThat(text.substring(0, 200)).contains("holder", "rival");
    }

    @Test
    void aDamagedFileRestoresNothing() {
        String text = new TestCluster()
                .backend("web", HOLDER)
                .registry
                .plan()
                .claimsToSave()
                .get();
        Registry next = new TestCluster().registry;

        assertThatRuntimeException().isThrownBy(() -> next.restoreClaims(text + "damaged"));

        assertThat(next.plan().claimsToSave().get()).isEmpty();
    }

    private static TestCluster restart(TestCluster before) {
        return new TestCluster().withStateOf(before);
    }

    private static List<String> winners(TestCluster cluster) {
        return cluster.registry.status().applications().stream()
                .flatMap(application -> application.routes().stream().map(route -> application.name() + " " + route))
                .sorted()
                .toList();
    }

    /** Random definitions from every kind of source, on so few hosts and ports that most of them conflict. */
    private static final class History {
        private final Random random;
        private final Map<String, List<Application>> defined = new TreeMap<>();
        private final List<String> events = new ArrayList<>();
        private final List<String> sources;
        private final int port;
        private TestCluster cluster = FilesBeforeContainersTest.start(new TestCluster());
        private int counter;

        History(int seed) {
            random = new Random(seed * 7919L);
            sources = shuffled(SOURCES).subList(0, 1 + random.nextInt(4));
            port = any(List.of(8081, 8443));
            sources.forEach(source -> defined.put(source, new ArrayList<>()));
        }

        void change() {
            String source = any(sources);
            List<Application> applications = defined.get(source);
            if (!applications.isEmpty() && random.nextInt(4) == 0) {
                Application removed = applications.remove(random.nextInt(applications.size()));
                events.add("remove " + removed.name());
                cluster.registry.leaseEnded(removed.name() + "@lease", true);
            } else {
                applications.add(newApplication(source));
            }
            deliver(source);
        }

        private Application newApplication(String source) {
            boolean container = MACHINES.contains(source) && random.nextBoolean();
            boolean guarded = random.nextInt(5) == 0;
            String name = (guarded ? "guarded-" : "") + (container ? "container" : "file") + ++counter;
            String[] hosts = any(List.of("a.test", "b.test", "a.test,b.test")).split(",");
            Application application = switch (random.nextInt(8)) {
                case 0 -> TestCluster.udp(name, port);
                case 1, 2 -> TestCluster.tcp(name, port);
                case 3, 4 -> TestCluster.application(name, ApplicationProtocol.TLS, port, List.of("/"), hosts);
                default ->
                    TestCluster.httpAt(port, name, hosts)
                            .withPaths(
                                    List.of(any(List.of("/", "/api", "/,/api")).split(",")));
            };
            events.add("%s adds %s %s %d %s %s"
                    .formatted(source, name, application.protocol(), port, application.domains(), application.paths()));
            if (guarded) {
                application = application.withOptions(PROTECTED);
            }
            return container
                    ? application.at(3000, NamedEndpoint.of(name, null).withCreated(Instant.ofEpochSecond(1)))
                    : application;
        }

        void restartSomething() {
            String source = any(sources);
            if (cluster.member(source) != null && random.nextBoolean()) {
                events.add("reboot " + source);
                cluster.leave(source);
                cluster.registry.plan();
                cluster.die(source);
                cluster.registry.plan();
                if (random.nextInt(4) > 0) {
                    cluster.nextRunJoins(source);
                    deliver(source);
                    return;
                }
            }
            // The first of two restarts is interrupted before all sources have arrived.
            if (random.nextInt(4) == 0) {
                restartLoadBalancer(shuffled(sources).subList(0, random.nextInt(sources.size())));
            }
            restartLoadBalancer(shuffled(sources));
        }

        private void restartLoadBalancer(List<String> arriving) {
            boolean tenantsWait = random.nextBoolean();
            events.add("restart with " + arriving + (tenantsWait ? " while tenants wait" : ""));
            cluster = FilesBeforeContainersTest.start(tenantsWait ? TestCluster.justStarted() : new TestCluster())
                    .withStateOf(cluster);
            arriving.forEach(this::deliver);
            cluster.pass(Registry.LIMITED_WAIT);
        }

        private void deliver(String source) {
            List<Application> applications = shuffled(defined.get(source));
            InetAddress host = TestCluster.address("10.5.0.1");
            switch (source) {
                case "static" ->
                    cluster.registry.staticApplications(applications.stream()
                            .map(application ->
                                    new StaticBackend(application, List.of(new InetSocketAddress(host, 80))))
                            .toList());
                case "lease" ->
                    applications.forEach(application -> cluster.registry.leased(new LeasedEndpoint(
                            application.name() + "@lease",
                            host,
                            application,
                            new MemberFacts(Claims.UNLIMITED, Optional.of(host)))));
                default -> {
                    cluster.joinBackends(source);
                    Claims rights = source.startsWith("tenant")
                            ? TestCluster.token("*.test", source + ".example")
                            : Claims.UNLIMITED;
                    cluster.announce(
                            source,
                            rights,
                            new Announcement(++counter, null, applications, false, TunnelMode.OFF, true));
                }
            }
            cluster.registry.plan();
        }

        private <T> T any(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }

        private <T> List<T> shuffled(List<T> elements) {
            List<T> copy = new ArrayList<>(elements);
            Collections.shuffle(copy, random);
            return copy;
        }
    }
}
