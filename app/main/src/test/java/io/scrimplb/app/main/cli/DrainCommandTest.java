package io.scrimplb.app.main.cli;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.hosting.api.DrainResources;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.TestAdminServer;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.condition.DrainTracker;
import io.scrimplb.membership.ApplicationUsage;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.DrainRequest;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code scrimp drain} with the admin address of a backend, whose load balancer is played by the test. */
class DrainCommandTest {
    private static final String TOKEN = "a-token-that-nobody-guesses";
    private static final Member BACKEND = member("backend", Role.BACKEND);
    private static final Member LB = member("lb1", Role.LOAD_BALANCER);

    private final DrainTracker tracker = new DrainTracker();
    private final ConditionReports reports = new ConditionReports(condition -> {
        tracker.setRequest(condition.drain());
        asked = condition.drain();
    });
    private final Map<String, String> environment = new HashMap<>(Map.of("SCRIMP_ADMIN_TOKEN", TOKEN));
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private volatile Optional<DrainRequest> asked = Optional.empty();
    private final AtomicInteger requests = new AtomicInteger();
    private AdminServer server;

    @BeforeEach
    void start() throws Exception {
        reports.setAnnounced(List.of("blog", "shop"));
        tracker.viewChanged(new ClusterView(BACKEND, List.of(LB, BACKEND), Set.of()));
        server = serve(Optional.of(new DrainControl(reports, tracker)));
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void returnsAtOnceWithoutWait() {
        assertThat(run("blog")).isZero();

        assertThat(applications()).containsExactly("blog");
        assertThat(out.toString().strip()).isEqualTo("draining: blog");
    }

    @Test
    void waitsUntilNothingIsInFlightToTheApplication() throws Exception {
        // The load balancer has answered before the wait begins, because the command gives up on a silent one.
        environment.put("SCRIMP_TIMEOUTS_DRAIN", NEVER.toHours() + "h");
        run("blog");
        assertThat(applications()).containsExactly("blog");
        answer(Map.of("blog", 2));
        out.getBuffer().setLength(0);
        int before = requests.get();

        CompletableFuture<Integer> exit = CompletableFuture.supplyAsync(() -> run("blog", "--wait"));
        await().until(() -> requests.get() > before + 2 || exit.isDone());
        assertThat(exit).isNotDone();

        answer(Map.of("shop", 1));

        assertThat(exit.get()).isZero();
        assertThat(out.toString().strip()).isEqualTo("drained: blog");
    }

    @Test
    void anOpenWebSocketFailsTheWaitOnlyOnRequest() {
        environment.put("SCRIMP_TIMEOUTS_DRAIN", "100ms");
        run("blog");
        var socket = new ApplicationUsage.OfEndpoint("3000", ApplicationUsage.EndpointRole.SERVING, true, 0, 1);
        tracker.progressed(
                LB,
                new DrainProgress(
                        asked.orElseThrow().number(),
                        Map.of("blog", 1),
                        Set.of(),
                        List.of(),
                        Map.of("blog", new ApplicationUsage(0, 0, List.of(socket), Map.of(), false))));

        assertThat(run("blog", "--wait")).isZero();
        assertThat(out.toString()).contains("drained: blog; 1 WebSocket, stream or UDP flow is still open");
        assertThat(run("blog", "--wait-for-streams")).isEqualTo(1);
    }

    @Test
    void saysWhatIsInFlightWhenTheTimeIsUp() {
        environment.put("SCRIMP_TIMEOUTS_DRAIN", "300ms");
        run();
        answer(Map.of("blog", 2, "shop", 1));

        assertThat(run("--wait")).isEqualTo(1);

        assertThat(err.toString().strip())
                .isEqualTo("scrimp: timed out with requests or connections still in flight: 2 to blog, 1 to shop");
    }

    @Test
    void doesNotTakeSilenceForAnAnswer() {
        environment.put("SCRIMP_TIMEOUTS_DRAIN", "100ms");

        assertThat(run("--wait")).isEqualTo(1);
        assertThat(err.toString()).startsWith("scrimp: no response from lb1, so requests may still be in flight");

        tracker.viewChanged(new ClusterView(BACKEND, List.of(BACKEND), Set.of()));
        assertThat(run("--wait")).isEqualTo(1);
        assertThat(err.toString()).contains("the backend is not connected to any load balancer");
    }

    @Test
    void doesNotSayDrainedWhileALoadBalancerIsCutOff() {
        environment.put("SCRIMP_TIMEOUTS_DRAIN", "100ms");
        run();
        tracker.progressed(
                LB, new DrainProgress(asked.orElseThrow().number(), Map.of(), Set.of(), List.of("lb2"), Map.of()));

        assertThat(run("--wait")).isEqualTo(1);
        assertThat(err.toString()).contains("cannot confirm the drain", "lb2");
    }

    @Test
    void undoPutsOneOrAllBackIntoService() {
        run();
        assertThat(applications()).containsExactlyInAnyOrder("blog", "shop");

        assertThat(run("--undo", "blog")).isZero();
        assertThat(applications()).containsExactly("shop");

        assertThat(run("--undo")).isZero();
        assertThat(asked).isEmpty();
    }

    @Test
    void anUnknownApplicationIsAnErrorThatNamesThoseThatExist() {
        assertThat(run("blgo")).isEqualTo(1);

        assertThat(err.toString().lines()).singleElement().asString().endsWith("it has blog, shop");
        assertThat(asked).isEmpty();
    }

    @Test
    void aLoadBalancerSaysThatItIsNone() throws Exception {
        server.close();
        server = serve(Optional.empty());

        assertThat(run()).isEqualTo(1);
        assertThat(err.toString()).contains("this is a load balancer");
    }

    private AdminServer serve(Optional<DrainControl> drain) throws Exception {
        return TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TOKEN,
                List::of,
                new AdminSources(
                        List::of,
                        page -> {},
                        out -> {
                            throw new AssertionError("nobody asks for the status");
                        },
                        new DrainResources(() -> {
                                    requests.incrementAndGet();
                                    return drain;
                                })
                                .resources(),
                        (change, author) -> {}));
    }

    private Set<String> applications() {
        return asked.map(DrainRequest::applications).orElse(Set.of());
    }

    private void answer(Map<String, Integer> inFlight) {
        tracker.progressed(
                LB, new DrainProgress(asked.orElseThrow().number(), inFlight, Set.of(), List.of(), Map.of()));
    }

    private int run(String... flags) {
        String[] line = new String[flags.length + 3];
        line[0] = "drain";
        line[1] = "--admin-address";
        line[2] = "127.0.0.1:" + server.address().getPort();
        System.arraycopy(flags, 0, line, 3, flags.length);
        return new ScrimpProgram(
                        new DefaultRoleRunner(new PrintWriter(out)),
                        environment,
                        List.of(),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        () -> false)
                .run(line);
    }

    private static Member member(String name, Role role) {
        return new Member(name, name, role, new InetSocketAddress("10.0.0.1", 9999));
    }
}
