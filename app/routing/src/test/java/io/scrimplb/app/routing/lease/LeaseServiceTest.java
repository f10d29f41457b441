package io.scrimplb.app.routing.lease;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Roster;
import io.scrimplb.app.platform.peers.SimulatedNetwork;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.ClusterMark;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlOutput;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.registry.LeasedEndpoint;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.app.routing.registry.TestRoutes;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With a real proxy and a real disk. */
class LeaseServiceTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();
    private static final Claims EXAMPLE_COM = new Claims(List.of("*.example.com"), List.of(new PortRange(1, 65_535)));

    @TempDir
    Path directory;

    private final ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults());
    private ControlLoop control;
    private LeaseService leases;
    private SavedStates files;

    private ClusterMark mark = new ClusterMark("cluster", "0000", "0000");

    @BeforeEach
    void start() {
        RegistryPolicy usual = TestCluster.policy(List.of());
        RegistryPolicy policy = new RegistryPolicy(
                new ClaimPolicy(
                        List.of(), List.of(), 0, ApplicationDefaults.BUILT_IN, ListenerTlsPolicy.OFF, Optional.empty()),
                usual.retention(),
                usual.forwarding(),
                usual.forbiddenEndpoints(),
                SharedConfig.EMPTY);
        control = new ControlLoop(
                new Registry("lb", policy, Clock.systemUTC(), TestCluster.NO_CERTIFICATES),
                new ControlOutput() {
                    @Override
                    public List<SpecProblem> apply(ProxySpec spec) {
                        return proxy.apply(spec);
                    }
                },
                ControlLoop.Timing.defaults(),
                Clock.systemUTC());
        leases = service();
        control.start(policy, List.of(), List.of(), open(), TestCluster.NO_CERTIFICATES);
    }

    private LeaseService service() {
        return service(new Peers(), new PatientWorker("leases"));
    }

    private LeaseService service(Peers peers, Worker worker) {
        return service(peers, worker, PatientWorker::new);
    }

    private LeaseService service(Peers peers, Worker worker, Function<String, Worker> disk) {
        files = new SavedStates(new StateDirectory(directory), disk);
        Roster roster = new Roster(peers, files, new ManualWorker(), Clock.systemUTC());
        roster.open();
        return new LeaseService(
                control,
                proxy.healthChecks(),
                new LeaseTable(files, mark, peers, roster, () -> HERE, worker, 2L << 30),
                peers);
    }

    private List<LeasedEndpoint> open() {
        leases.start();
        return leases.takeRestored();
    }

    private void stop() {
        leases.close();
        files.close();
    }

    @AfterEach
    void end() {
        stop();
        control.close();
        proxy.close();
    }

    private static LeaseRequest request(int port, Claims claims, String domain) {
        return request(port, claims, domain, null);
    }

    private static LeaseRequest request(int port, Claims claims, String domain, String version) {
        Application application = Application.named("blog")
                .withDomains(List.of(domain))
                .withPort(port)
                .withVersion(version);
        return new LeaseRequest(application, HERE, HERE, claims, CredentialRef.NONE, "alice", Duration.ofMinutes(1));
    }

    private LeaseView announce(LeaseRequest request) throws Exception {
        return leases.announce(request)
                .get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                .result();
    }

    @Test
    void aLeaseDoesNotKeepTheStatusOfItsTime() throws Exception {
        announce(request(RefusingAddress.portForLater(), Claims.UNLIMITED, "blog.test"));
        WeakReference<Object> first = new WeakReference<>(control.status().registry());

        announce(request(RefusingAddress.portForLater(), Claims.UNLIMITED, "blog.test"));

        await().until(() -> {
            System.gc();
            return first.get() == null;
        });
    }

    @Test
    void theAnswerSaysWhetherTheServerAnswers() throws Exception {
        int port = RefusingAddress.portForLater();
        LeaseView dead = announce(request(port, Claims.UNLIMITED, "blog.test"));
        assertThat(dead.problems()).isEmpty();
        assertThat(dead.routes()).containsExactly(TestRoutes.route(":0 blog.test/"));
        assertThat(dead.failure()).isEqualTo("connection refused");
        assertThat(dead.answered()).isEmpty();

        try (ServerSocket server = new ServerSocket(port, 50, HERE)) {
            LeaseView alive = announce(request(server.getLocalPort(), Claims.UNLIMITED, "blog.test"));
            assertThat(alive.failure()).isEmpty();
            assertThat(alive.answered()).isPresent();
        }
    }

    @Test
    void leasesOfAnEarlierRunAreRestored() throws Exception {
        LeaseView before = announce(request(8081, Claims.UNLIMITED, "blog.test"));
        stop();

        leases = service();
        List<LeasedEndpoint> known = open();

        assertThat(known).extracting(LeasedEndpoint::id).containsExactly(before.id());
        assertThat(leases.list(Claims.UNLIMITED).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .singleElement()
                .satisfies(after -> assertThat(after.left()).isLessThanOrEqualTo(before.length()));
    }

    @Test
    void theLeaseOfAVersionThatWaitsHasNoRouteAndSaysWhy() throws Exception {
        assertThat(announce(request(8081, Claims.UNLIMITED, "blog.test", "1.0.0"))
                        .routes())
                .isNotEmpty();

        LeaseView waiting = announce(request(8082, Claims.UNLIMITED, "blog.test", "2.0.0"));

        assertThat(waiting.routes()).isEmpty();
        assertThat(waiting.problems()).first().asString().startsWith("version 2.0.0 waits");
    }

    @Test
    void leasesOutliveTheSecretUnlessOneOfItsJoinTokensHasAnnouncedThem() throws Exception {
        LeaseView ofOperator = announce(request(8081, Claims.UNLIMITED, "blog.test"));
        announce(request(8082, new Claims(List.of("blog.test"), List.of(PortRange.of(80))), "blog.test"));
        stop();

        mark = new ClusterMark("cluster", "1111", "1111");
        leases = service();

        assertThat(open()).extracting(LeasedEndpoint::id).containsExactly(ofOperator.id());
    }

    @Test
    void anAnnouncementAndItsEndAreOnDiskWhenTheyAreAnswered() throws Exception {
        Path file = directory.resolve("cluster/leases.jsonl");

        announce(request(RefusingAddress.portForLater(), Claims.UNLIMITED, "blog.test"));
        assertThat(file).content().contains("blog.test");

        leases.end("blog", InetAddress.getByName("192.0.2.1"), Claims.UNLIMITED)
                .get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(file).as("after another machine has ended its own").content().contains("blog.test");

        leases.end("blog", HERE, Claims.UNLIMITED).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(file).content().doesNotContain("blog.test");
    }

    @Test
    void anAnnouncementThatTheOtherLoadBalancerDoesNotStoreIsProvisional() throws Exception {
        stop();
        SimulatedNetwork network = new SimulatedNetwork();
        network.join("other", new Peers());
        ManualWorker worker = new ManualWorker();
        leases = service(network.join("own", new Peers()), worker, name -> worker);
        runUntilDone(worker, Worker.callOnce("open", this::open));
        network.partition("other");

        var announced = leases.announce(request(RefusingAddress.portForLater(), Claims.UNLIMITED, "blog.test"));
        worker.advance(Duration.ofSeconds(3));

        assertThat(runUntilDone(worker, announced).replication().message())
                .isEqualTo("provisional: saved on 1 of 2: other is away");
    }

    private static <T> T runUntilDone(ManualWorker worker, CompletableFuture<T> result) {
        await().until(() -> {
            worker.runDue();
            return result.isDone();
        });
        return result.join();
    }

    @Test
    @Tag(Part.TIMING)
    void timersDoNotKeepItsThreadAfterTheEnd() throws Exception {
        Set<Thread> others = threadsOfLeases();
        stop();
        leases = service();
        open();
        announce(request(8081, Claims.UNLIMITED, "blog.test"));
        Set<Thread> own = threadsOfLeases();
        own.removeAll(others);

        stop();

        assertThat(own).isNotEmpty();
        await().atMost(Duration.ofSeconds(10)).until(() -> own.stream().noneMatch(Thread::isAlive));
    }

    private static Set<Thread> threadsOfLeases() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("scrimp-leases"))
                .collect(Collectors.toCollection(HashSet::new));
    }

    @Test
    @Tag(Part.SCENARIOS)
    void theRegularComparisonGoesOnAfterAnError() throws Exception {
        announce(request(8081, Claims.UNLIMITED, "blog.test"));
        stop();
        SimulatedNetwork network = new SimulatedNetwork();
        network.join("other", new Peers());
        leases = service(network.join("own", new Peers()), Worker.named("leases"));
        AtomicInteger digests = new AtomicInteger();
        network.tap(message -> {
            // A mutual comparison greets the other load balancer, and is not a regular one.
            if (message.topic().equals("leases-digest")
                    && message.text().contains("\"mutual\":false")
                    && digests.incrementAndGet() == 1) {
                throw new OutOfMemoryError("in a test");
            }
        });

        open();

        await().until(() -> digests.get() > 1);
    }

    @Test
    void aStartThatFailsLosesNoLeases() throws Exception {
        LeaseView before = announce(request(8081, Claims.UNLIMITED, "blog.test"));
        stop();

        // A load balancer that cannot open its cluster port closes everything that it has made.
        leases = service();
        stop();
        leases = service();

        assertThat(open()).extracting(LeasedEndpoint::id).containsExactly(before.id());
    }

    @Test
    void aStoppingLoadBalancerRefusesRenewalsThatNobodyElseWouldHearOf() throws Exception {
        LeaseRequest request = request(8081, Claims.UNLIMITED, "blog.test");
        announce(request);
        stop();

        assertThatThrownBy(() -> announce(request))
                .hasCauseInstanceOf(LeaseException.class)
                .hasMessageContaining("stopping; try another load balancer");
    }

    @Test
    void anAnnouncementThatIsInFlightAtTheStopIsAnswered() throws Exception {
        CompletableFuture<Void> busy = new CompletableFuture<>();
        control.execute(busy::join);
        CompletableFuture<?> inFlight = leases.announce(request(8081, Claims.UNLIMITED, "blog.test"));

        leases.close();
        busy.complete(null);

        assertThatThrownBy(() -> inFlight.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .hasCauseInstanceOf(LeaseException.class)
                .hasMessageContaining("stopping; try another load balancer");
    }

    @Test
    void aTokenSeesAndEndsOnlyWhatWasAnnouncedWithTheSameRights() throws Exception {
        int port = RefusingAddress.portForLater();
        LeaseView operators = announce(request(port, Claims.UNLIMITED, "blog.example.com"));
        LeaseView tokens = announce(request(port, EXAMPLE_COM, "blog.example.com"));

        assertThat(tokens.problems()).anyMatch(problem -> problem.contains("does not allow"));
        assertThat(leases.list(EXAMPLE_COM).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .extracting(LeaseView::id)
                .containsExactly(tokens.id());
        assertThat(leases.end("blog", HERE, EXAMPLE_COM)
                        .get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                        .result())
                .containsExactly(tokens.id());
        assertThat(leases.list(Claims.UNLIMITED).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .extracting(LeaseView::id)
                .containsExactly(operators.id());
        assertThat(control.status().registry().leases()).hasSize(1);
    }

    @Test
    void tokensWhoseDomainsHaveTheSameHashCodeHaveSeparateLeases() throws Exception {
        Claims owner = new Claims(List.of("an.example.com"), List.of(PortRange.ALL));
        Claims other = new Claims(List.of("c0.example.com"), List.of(PortRange.ALL));
        int port = RefusingAddress.portForLater();
        LeaseView lease = announce(request(port, owner, "an.example.com"));

        assertThat(leases.list(other).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .isEmpty();
        announce(request(port, other, "c0.example.com"));
        assertThat(leases.end("blog", HERE, other)
                        .get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)
                        .result())
                .hasSize(1)
                .doesNotContain(lease.id());
        assertThat(leases.list(owner).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                .flatMap(view -> view.application().domains())
                .containsExactly("an.example.com");
    }
}
