package io.scrimplb.app.routing.control;

import static io.scrimplb.app.routing.registry.Definitions.ALLOW;
import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.MemberChange;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.testing.AdjustedClock;
import io.scrimplb.testing.Part;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ControlLoopTest {
    private static final MemberFacts FACTS =
            new MemberFacts(Claims.UNLIMITED, Optional.of(InetAddress.getLoopbackAddress()));
    private static final Member SELF =
            new Member("00000000", "lb", Role.LOAD_BALANCER, new InetSocketAddress("10.0.0.1", 9999));

    private final List<ProxySpec> applied = new CopyOnWriteArrayList<>();
    private final List<MemberChange> changes = new CopyOnWriteArrayList<>();
    /** How far the clock of the machine is ahead. */
    private final AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);

    private volatile Set<String> known = Set.of();
    private final List<ProxySpec> served = new CopyOnWriteArrayList<>();
    private volatile boolean servable;
    private volatile boolean lacksMemory;
    private volatile boolean suspended;
    private List<SavedBackend> saved = List.of();
    private Set<InetSocketAddress> stopped = Set.of();
    private ControlLoop loop;

    private ControlLoop start(
            Function<ProxySpec, List<SpecProblem>> proxy, Duration swapInterval, Duration retryInterval) {
        Clock clock = new AdjustedClock(Clock.systemUTC(), ahead::get);
        Registry registry = TestCluster.timelessRegistry(clock);
        ControlOutput output = new ControlOutput() {
            @Override
            public List<SpecProblem> apply(ProxySpec spec) {
                return proxy.apply(spec);
            }

            @Override
            public void setSuspended(boolean next) {
                suspended = next;
            }

            @Override
            public void served(Plan plan) {
                served.add(plan.spec());
            }

            @Override
            public void check(InetSocketAddress endpoint, Consumer<Boolean> answer) {
                answer.accept(!stopped.contains(endpoint));
            }

            @Override
            public void memberChanged(MemberChange change) {
                changes.add(change);
            }

            @Override
            public void handlesKnown(Map<String, String> handles, Map<String, String> machineNames) {
                known = Set.copyOf(handles.values());
                if (lacksMemory) {
                    throw new OutOfMemoryError("this stack trace is part of a test");
                }
            }

            @Override
            public void backendsKnown(List<SavedBackend> backends, boolean complete) {
                servable = complete;
            }
        };
        loop = new ControlLoop(registry, output, new ControlLoop.Timing(swapInterval, retryInterval), clock);
        loop.start(TestCluster.policy(List.of()), List.of(), saved, List.of(), TestCluster.NO_CERTIFICATES);
        return loop;
    }

    private List<SpecProblem> record(ProxySpec spec) {
        applied.add(spec);
        return List.of();
    }

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void aSpecCountsAsServedOnlyOnceClientsAreAccepted() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        loop.change(registry -> registry.setAccepting(false)).join();
        served.clear();

        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), new Announcement(1, null, List.of(TestCluster.http("wiki", "wiki.test"))), FACTS);
        loop.change(registry -> false).join();
        assertThat(loop.spec().routes()).hasSize(1);
        assertThat(served).isEmpty();

        // No further spec follows.
        loop.change(registry -> !registry.setAccepting(true)).join();
        assertThat(served).singleElement().matches(spec -> spec.routes().size() == 1);
    }

    private static Member backend(int number) {
        return new Member(
                String.format("%08x", number),
                "web" + number,
                Role.BACKEND,
                new InetSocketAddress("10.1.0." + number, 9999));
    }

    private static ClusterView view(Member... others) {
        List<Member> members = new ArrayList<>(List.of(SELF));
        members.addAll(List.of(others));
        return new ClusterView(SELF, members, Set.of());
    }

    private static Announcement announcement(long revision, Application... applications) {
        return new Announcement(revision, null, List.of(applications));
    }

    private ProxySpec last() {
        return applied.get(applied.size() - 1);
    }

    @Test
    void theFirstSpecIsInForceWhenStartReturns() {
        start(this::record, Duration.ofMillis(20), Duration.ofSeconds(5));
        assertThat(applied).hasSize(1);
        assertThat(loop.status().revision()).isEqualTo(1);
        assertThat(loop.status().listeners())
                .containsExactly(new ListenerStatus(
                        ListenPort.tcp(8080), List.of(AddressText.parse("127.0.0.1:8080")), "http", true));
    }

    @Test
    void theFirstSpecHasOnlyTheSavedEndpointsThatStillAnswer() {
        saved = List.of(
                new SavedBackend(backend(1), announcement(1, http("blog")), FACTS, null),
                new SavedBackend(backend(2), announcement(1, http("blog")), FACTS, null));
        stopped = Set.of(new InetSocketAddress("10.1.0.1", 3000));

        start(this::record, Duration.ZERO, Duration.ofSeconds(5));

        assertThat(applied.get(0).upstreams().get(0).endpoints())
                .extracting(EndpointSpec::address)
                .containsExactly(new InetSocketAddress("10.1.0.2", 3000));
    }

    @Test
    void aClusterWithoutBackendsIsNoReasonToLetClientsIn() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        loop.viewChanged(view());
        await().until(() -> loop.status().settled());
        assertThat(servable).isFalse();

        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        await().until(() -> servable);
    }

    @Test
    void routesThatStillWaitForTheirSwapAreNoReasonToLetClientsIn() {
        start(this::record, Duration.ofHours(1), Duration.ofHours(1));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);

        loop.problemFound(ClusterProblem.Kind.JOIN_REFUSED.of("a member was refused"));
        await().until(() -> !loop.status().problems().isEmpty());

        assertThat(last().routes()).isEmpty();
        assertThat(servable).isFalse();
    }

    @Test
    void anAnnouncedApplicationIsAppliedAndShown() {
        start(this::record, Duration.ofMillis(20), Duration.ofSeconds(5));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        await().until(() -> last().routes().size() == 1);
        await().until(() -> loop.status().registry().applications().size() == 1);
        assertThat(changes).extracting(MemberChange::role).containsExactly(Role.LOAD_BALANCER, Role.BACKEND);
    }

    @Test
    @Tag(Part.SLOW)
    void aChangeIsNotCompleteBeforeAnEarlierAnnouncementThatIsThrottled() throws Exception {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        loop.viewChanged(view(backend(1)));
        loop.change(registry -> {
                    long end = System.nanoTime() + SwapThrottle.CREDIT_NANOS * 2;
                    while (System.nanoTime() < end) {
                        LockSupport.parkNanos(end - System.nanoTime());
                    }
                    return false;
                })
                .get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);

        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        loop.change(registry -> false).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);

        assertThat(last().routes()).hasSize(1);
    }

    @Test
    void aChangeIsCompleteWhenItIsInForceAlsoIfItChangesNothing() throws Exception {
        start(this::record, Duration.ofMillis(20), Duration.ofSeconds(5));
        LeasedEndpoint blog =
                new LeasedEndpoint("blog@10.0.0.7:3000", InetAddress.getByName("10.0.0.7"), http("blog"), FACTS);

        for (int i = 0; i < 2; i++) {
            ControlStatus status =
                    loop.change(registry -> registry.leased(blog)).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);

            assertThat(last().routes()).hasSize(1);
            assertThat(status.registry().leases()).hasSize(1);
        }
        assertThat(applied).hasSize(2);
    }

    @Test
    void aChangeThatThrowsFails() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        RuntimeException bug = new IllegalStateException("this stack trace is part of a test");

        CompletableFuture<ControlStatus> result = loop.change(registry -> {
            throw bug;
        });

        assertThatThrownBy(() -> result.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .hasCause(bug);
    }

    @Test
    void anErrorInOneChangeDoesNotLoseTheChangesBehindIt() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        CountDownLatch posted = new CountDownLatch(1);
        loop.ask(registry -> {
                    // Both are posted while the control thread is busy, so it takes them together.
                    loop.change(known -> {
                        throw new StackOverflowError("this stack trace is part of a test");
                    });
                    return loop.change(known -> {
                        posted.countDown();
                        return false;
                    });
                })
                .join();

        loop.change(registry -> false).join();

        assertThat(posted.getCount()).isZero();
    }

    @Test
    void aChangeIsNotCompleteWhileTheProxyRefusesItsSpec() throws Exception {
        AtomicBoolean failing = new AtomicBoolean();
        CountDownLatch failed = new CountDownLatch(1);
        start(
                spec -> {
                    if (failing.get()) {
                        failed.countDown();
                        throw new IllegalStateException("this stack trace is part of a test");
                    }
                    return record(spec);
                },
                Duration.ZERO,
                Duration.ofHours(1));
        LeasedEndpoint blog =
                new LeasedEndpoint("blog@10.0.0.7:3000", InetAddress.getByName("10.0.0.7"), http("blog"), FACTS);
        failing.set(true);
        CompletableFuture<ControlStatus> result = loop.change(registry -> registry.leased(blog));
        failed.await();

        // The second answer shows that a whole turn has passed.
        loop.ask(registry -> true).join();
        loop.ask(registry -> true).join();
        assertThat(result).isNotDone();
        assertThat(suspended).as("the proxy takes no spec at all").isTrue();
        assertThatThrownBy(() -> loop.confirm().get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .hasMessageContaining("all requests wait");

        failing.set(false);
        loop.applyAgain();
        result.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(suspended).isFalse();
        assertThat(last().routes()).hasSize(1);
    }

    /** So that a backend that drains gets no request from a load balancer that has just started. */
    @Test
    void theNamesOfMembersAreKnownBeforeTheirEndpointsAreRouted() {
        Set<String> strangers = ConcurrentHashMap.newKeySet();
        start(
                spec -> {
                    spec.upstreams().stream()
                            .flatMap(upstream -> upstream.endpoints().stream())
                            .map(EndpointSpec::member)
                            .filter(member -> !known.contains(member))
                            .forEach(strangers::add);
                    return record(spec);
                },
                Duration.ofMillis(20),
                Duration.ofSeconds(5));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        await().until(() -> last().routes().size() == 1);
        assertThat(strangers).isEmpty();
    }

    @Test
    void theOnlyBackendOfAnApplicationCanRestartWhileTheClockIsSet() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        loop.announced(backend(1), new Announcement(2, null, List.of(http("blog")), true, TunnelMode.OFF), FACTS);
        loop.viewChanged(view());

        loop.change(registry -> {
                    ahead.set(Duration.ofDays(3));
                    return false;
                })
                .join();

        loop.change(registry -> true).join();
        assertThat(last().upstreams().get(0).endpoints()).hasSize(1);
    }

    @Test
    @Tag(Part.TIMING)
    void aBurstOfJoinsIsAFewSwaps() {
        start(this::record, Duration.ofSeconds(1), Duration.ofSeconds(5));
        Member[] members = new Member[100];
        for (int i = 0; i < members.length; i++) {
            members[i] = backend(i + 1);
            Member[] present = new Member[i + 1];
            System.arraycopy(members, 0, present, 0, i + 1);
            loop.viewChanged(view(present));
            loop.announced(members[i], announcement(1, http("blog")), FACTS);
        }
        await().until(() -> !last().upstreams().isEmpty()
                && last().upstreams().get(0).endpoints().size() == 100);
        assertThat(applied).hasSizeLessThan(6);
    }

    @Test
    void aFailedBindIsRetriedAndShownUntilItSucceeds() {
        CountDownLatch freed = new CountDownLatch(1);
        start(
                spec -> {
                    applied.add(spec);
                    return freed.getCount() == 0
                            ? List.of()
                            : List.of(new SpecProblem(
                                    SpecProblem.Kind.LISTENER,
                                    "8080",
                                    "port 8080 is taken",
                                    SpecProblem.Reason.PORT_IN_USE));
                },
                Duration.ZERO,
                Duration.ofMillis(50));
        assertThat(loop.status().problems()).extracting(Problem::code).containsExactly(RoutingProblem.PORT_IN_USE);
        assertThat(loop.status().listeners()).extracting(ListenerStatus::bound).containsExactly(false);
        await().until(() -> applied.size() >= 3);
        freed.countDown();
        await().until(() -> loop.status().problems().isEmpty());
        assertThat(loop.status().listeners()).extracting(ListenerStatus::bound).containsExactly(true);
    }

    @Test
    void aChangeThatCannotBeAppliedIsAnErrorAndClosesOnlyWhatItConcernsUntilARetrySucceeds() {
        start(this::record, Duration.ZERO, Duration.ofMillis(20));
        Application api = file("api", "wiki.test/api", OPEN, 1);
        Application shop = file("shop", "shop.test/", OPEN, 1);
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, file("wiki", "wiki.test/", OPEN, 1), api, shop), FACTS);
        loop.change(registry -> false).join();

        lacksMemory = true;
        loop.announced(backend(1), announcement(2, file("wiki", "wiki.test/", ALLOW, 2), api, shop), FACTS);

        await().untilAsserted(() -> assertThat(answers()).containsExactly("503", "503", "shop open"));
        await().untilAsserted(() -> assertThat(loop.status().problems())
                .singleElement()
                .matches(problem -> problem.isError() && problem.details().contains("out of memory")));

        lacksMemory = false;

        await().until(() -> loop.status().problems().isEmpty());
        assertThat(answers()).containsExactly("wiki protected", "api protected", "shop open");
    }

    @Test
    void aSiteWhoseProtectionFromTheConsoleCannotBeAppliedIsClosed() {
        start(this::record, Duration.ZERO, Duration.ofHours(1));
        loop.viewChanged(view(backend(1)));
        loop.announced(
                backend(1),
                announcement(1, file("wiki", "wiki.test/", OPEN, 1), file("shop", "shop.test/", OPEN, 1)),
                FACTS);
        loop.change(registry -> false).join();

        lacksMemory = true;
        loop.policy(TestCluster.policy(SharedConfigReader.read(Map.of("applications", Map.of("wiki", ALLOW)))
                .config()));

        await().untilAsserted(() -> assertThat(answers()).containsExactly("503", "503", "shop open"));
    }

    private List<String> answers() {
        ProxySpec spec = last();
        return Stream.of("wiki.test/", "wiki.test/api", "shop.test/")
                .map(url -> Definitions.answer(spec, url))
                .toList();
    }

    @Test
    void aFailedSwapIsRetried() {
        AtomicInteger calls = new AtomicInteger();
        start(
                spec -> {
                    if (calls.incrementAndGet() == 2) {
                        throw new IllegalStateException("the proxy has a bad day (this stack trace is part of a test)");
                    }
                    return record(spec);
                },
                Duration.ZERO,
                Duration.ofMillis(50));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        await().until(() -> last().routes().size() == 1);
    }

    @Test
    void onlyTheLatestAnnouncementOfAMemberIsHandledAfterABusyTime() throws InterruptedException {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        AtomicInteger calls = new AtomicInteger();
        start(
                spec -> {
                    if (calls.incrementAndGet() == 2) {
                        entered.countDown();
                        awaitQuietly(release);
                    }
                    return record(spec);
                },
                Duration.ZERO,
                Duration.ofSeconds(5));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("app1")), FACTS);
        assertThat(entered.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        for (int revision = 2; revision <= 10_000; revision++) {
            loop.announced(backend(1), announcement(revision, http("app" + revision)), FACTS);
        }
        release.countDown();
        await().until(() ->
                last().routes().stream().anyMatch(route -> route.upstream().equals("app10000")));
        assertThat(applied).hasSizeLessThan(6);
    }

    @Test
    void theStatusShowsWhetherEveryBackendHasAnnounced() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        assertThat(loop.status().settled()).isFalse();
        loop.viewChanged(view(backend(1)));
        await().until(() -> loop.status().registry().members().size() == 2);
        assertThat(loop.status().settled()).isFalse();
        loop.announced(backend(1), announcement(1), FACTS);
        await().until(() -> loop.status().settled());
    }

    @Test
    void anEndpointThatIsForbiddenLaterIsRemoved() {
        start(this::record, Duration.ZERO, Duration.ofSeconds(5));
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        await().until(() -> last().upstreams().size() == 1);
        loop.policy(TestCluster.forbidding(new InetSocketAddress("10.1.0.1", 3000)));
        await().until(() -> last().upstreams().get(0).endpoints().isEmpty());
    }

    @Test
    void aProblemOfTheClusterIsShown() {
        start(this::record, Duration.ofMillis(20), Duration.ofSeconds(5));
        loop.problemFound(ClusterProblem.Kind.JOIN_REFUSED.of("the seed 10.0.0.9:9999 does not answer"));
        await().until(() -> loop.status().problems().stream()
                .anyMatch(problem -> problem.message().contains("10.0.0.9")));
    }

    /** The loop also wakes up every 30 seconds, which would hide a missed wake-up from the other tests. */
    @Test
    @Tag(Part.TIMING)
    void eventsAndRetriesWakeTheLoop() {
        assertTimeout(Duration.ofSeconds(10), this::aFailedSwapIsRetried);
    }

    @Test
    void aClosedLoopAppliesNothing() {
        start(this::record, Duration.ZERO, Duration.ofMillis(20));
        loop.close();
        int before = applied.size();
        loop.viewChanged(view(backend(1)));
        loop.announced(backend(1), announcement(1, http("blog")), FACTS);
        loop.close();
        assertThat(applied).hasSize(before);
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
