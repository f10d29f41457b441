package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.proxy.filter.ClosedFilter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two load balancers that have each started alone, in simulated time. */
class FirstMeetingTest {
    private record Password(String application) {}

    private static final TableDefinition<Password> PASSWORDS =
            TableDefinition.of("passwords", Password.class, Password::application);

    private final Map<Host, FeatureContext> contexts = new HashMap<>();
    private final Map<Host, TestCluster> clusters = new HashMap<>();
    private final SimulatedFleet fleet = new SimulatedFleet(1, 2, this::open);
    private final Host own = fleet.hosts.get(0);
    private final Host other = fleet.hosts.get(1);
    private boolean otherHasCaughtUp = true;

    private void open(SimulatedFleet.Process process) {
        var context = new FeatureContext();
        var storage = new MapStorage<>(PASSWORDS, (first, second) -> first, process.files.file("passwords", ""), 10);
        new ReplicatedTable<>(PASSWORDS, storage, process.peers, process.roster, process.worker())
                .open(context, "waiting");
        var cluster = new TestCluster();
        process.peers.answer(
                FirstCatchUp.HAS_CAUGHT_UP,
                process.worker(),
                (sender, nothing) -> process.host.equals(own) || otherHasCaughtUp);
        Consumer<Predicate<Registry>> control = change -> {
            var unused = change.test(cluster.registry);
        };
        new FirstMeeting("lb", process.state, control, process.peers, process.worker()).open(context);
        contexts.put(process.host, context);
        clusters.put(process.host, cluster);
    }

    @BeforeEach
    void startApart() {
        fleet.partition(List.of(own));
        own.start();
        other.start();
        fleet.run(10_000);
        clusters.get(own).backend("near", http("shop", "shop.test"));
        assertThat(serves(own, "shop.test")).isTrue();
    }

    private void meetWithoutExchangingPasswords() {
        fleet.repairNetwork();
        fleet.network.lose(message -> message.topic().startsWith("passwords"));
        fleet.run(30_000);
        clusters.get(own).backend("far", http("blog", "blog.test"));
    }

    private boolean serves(Host host, String domain) {
        return clusters.get(host).upstreamAt(domain).filters().stream().noneMatch(ClosedFilter.class::isInstance);
    }

    private List<String> problems() {
        return contexts.get(own).problems().stream().map(Problem::sentence).toList();
    }

    @Test
    void onlyNewRoutesAreClosedUntilTheTablesHaveArrived() {
        meetWithoutExchangingPasswords();
        assertThat(serves(own, "blog.test")).isFalse();
        assertThat(serves(own, "shop.test")).isTrue();
        assertThat(problems()).anyMatch(problem -> problem.contains("503 for new routes"));

        fleet.network.lose(message -> false);
        fleet.run(2_000);

        assertThat(serves(own, "blog.test")).isTrue();
        assertThat(problems()).isEmpty();
    }

    @Test
    void neitherWaitsForTheOtherToStopWaiting() {
        fleet.repairNetwork();
        fleet.run(10_000);

        for (Host host : fleet.hosts) {
            clusters.get(host).backend("far", http("blog", "blog.test"));
            assertThat(serves(host, "blog.test")).isTrue();
        }
    }

    @Test
    void aFounderDoesNotWaitForTheTablesOfANewcomer() {
        otherHasCaughtUp = false;

        meetWithoutExchangingPasswords();

        assertThat(serves(own, "blog.test")).isTrue();
    }

    @Test
    void newRoutesStayClosedWhileALoadBalancerThatHasTheSettingsIsAway() {
        meetWithoutExchangingPasswords();
        other.kill();
        fleet.run(30_000);
        assertThat(serves(own, "blog.test")).isFalse();

        fleet.network.lose(message -> false);
        other.start();
        fleet.run(10_000);

        assertThat(serves(own, "blog.test")).isTrue();
    }

    @Test
    void theRestartThatTheProblemRecommendsOpensThem() {
        meetWithoutExchangingPasswords();
        other.kill();
        fleet.run(30_000);
        assertThat(problems()).anyMatch(problem -> problem.contains("restart"));

        restartWithBlog();

        assertThat(serves(own, "blog.test")).isTrue();
    }

    /** A newcomer may exit at once, for example because its HTTP port is taken. */
    @Test
    void aFounderDoesNotWaitForAPeerThatLeftWithoutAnAnswer() {
        fleet.repairNetwork();
        fleet.network.lose(message -> true);
        fleet.run(10_000);
        clusters.get(own).backend("far", http("blog", "blog.test"));
        assertThat(serves(own, "blog.test")).isFalse();

        other.kill();
        fleet.run(10_000);

        assertThat(serves(own, "blog.test")).isTrue();
    }

    @Test
    void theMeetingMayHappenDuringARestart() {
        own.kill();
        fleet.repairNetwork();
        fleet.network.lose(message -> message.topic().startsWith("passwords"));

        restartWithBlog();
        assertThat(serves(own, "blog.test")).isFalse();

        fleet.network.lose(message -> false);
        fleet.run(2_000);
        assertThat(serves(own, "blog.test")).isTrue();
    }

    private void restartWithBlog() {
        own.kill();
        own.start();
        fleet.run(30_000);
        clusters.get(own).backend("far", http("blog", "blog.test"));
    }

    @Test
    void guardsAreRecordedOnlyForTheRoutesThatAreServed() {
        meetWithoutExchangingPasswords();
        TestCluster cluster = clusters.get(own);
        String allow = "{\"allow\": \"198.51.100.0/24\"}";

        cluster.announce("near", Definitions.file("shop", "shop.test/", allow, 1));
        cluster.announce("far", Definitions.file("blog", "blog.test/", allow, 1));
        cluster.registry.plan();

        assertThat(cluster.guards).extracting(guard -> guard.route().host()).containsOnly("shop.test");
    }

    @Test
    void laterMeetingsCloseNothing() {
        fleet.repairNetwork();
        fleet.run(10_000);
        fleet.partition(List.of(own));
        fleet.run(30_000);

        meetWithoutExchangingPasswords();

        assertThat(serves(own, "blog.test")).isTrue();
    }
}
