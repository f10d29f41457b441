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
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.proxy.filter.ClosedFilter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Load balancers that have started apart, in simulated time. */
class FirstMeetingTest {
    private record Password(String application) {}

    private static final TableDefinition<Password> PASSWORDS =
            TableDefinition.of("passwords", Password.class, Password::application);

    private static final String ALLOW = "{\"allow\": \"198.51.100.0/24\"}";

    private final Map<Host, FeatureContext> contexts = new HashMap<>();
    private final Map<Host, TestCluster> clusters = new HashMap<>();
    private final SimulatedFleet fleet = new SimulatedFleet(1, 3, this::open);
    private final Host own = fleet.hosts.get(0);
    private final Host other = fleet.hosts.get(1);
    private final Host third = fleet.hosts.get(2);
    private boolean otherHasCaughtUp = true;

    private void open(SimulatedFleet.Process process) {
        var context = new FeatureContext();
        var storage = new MapStorage<>(PASSWORDS, (first, second) -> first, process.files.file("passwords", ""), 10);
        new ReplicatedTable<>(PASSWORDS, storage, process.peers, process.roster, process.worker())
                .open(context, "waiting");
        var cluster = new TestCluster();
        Supplier<CatchUpState> state =
                () -> process.host.equals(other) && !otherHasCaughtUp ? CatchUpState.WAITING : CatchUpState.COMPLETE;
        Consumer<Predicate<Registry>> control = change -> {
            var unused = change.test(cluster.registry);
        };
        new FirstMeeting(
                        "lb",
                        process.state,
                        state,
                        cluster.registry,
                        control,
                        process.peers,
                        process.roster,
                        process.worker())
                .open(context);
        contexts.put(process.host, context);
        clusters.put(process.host, cluster);
    }

    @BeforeEach
    void startApart() {
        fleet.partition(List.of(own));
        own.start();
        other.start();
        fleet.run(10_000);
        announceShop();
        assertThat(serves(own, "shop.test")).isTrue();
    }

    private void announceShop() {
        clusters.get(own).backendAt("near", "10.7.0.1", Definitions.file("shop", "shop.test/", Definitions.OPEN, 1));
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

        for (Host host : List.of(own, other)) {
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
    void theWaitOutlastsARestart() {
        meetWithoutExchangingPasswords();
        other.kill();

        restartWithBlog();
        announceShop();
        assertThat(serves(own, "blog.test")).isFalse();
        assertThat(serves(own, "shop.test")).isTrue();

        fleet.network.lose(message -> false);
        other.start();
        fleet.run(10_000);
        assertThat(serves(own, "blog.test")).isTrue();

        other.kill();
        restartWithBlog();
        assertThat(serves(own, "blog.test")).as("after a further restart").isTrue();
    }

    @Test
    void theWaitOutlastsARestartBeforeTheFirstAnswer() {
        fleet.repairNetwork();
        fleet.network.lose(message -> true);
        fleet.run(10_000);

        restartWithBlog();
        assertThat(serves(own, "blog.test")).isFalse();

        other.kill();
        fleet.run(10_000);
        assertThat(serves(own, "blog.test")).isTrue();
    }

    @Test
    void aDamagedRecordOfTheWaitOpensNothing() throws Exception {
        meetWithoutExchangingPasswords();
        Files.writeString(savedWait(), "{\"acq");

        restartWithBlog();
        assertThat(serves(own, "blog.test")).isFalse();

        fleet.network.lose(message -> false);
        fleet.run(10_000);
        assertThat(serves(own, "blog.test")).isTrue();
    }

    private Path savedWait() {
        return own.disk().resolve(SavedStates.DIRECTORY).resolve("first-meeting.json");
    }

    @Test
    void anApplicationOfTheOthersNeitherTakesNorJoinsARouteThatWasServed() {
        meetWithoutExchangingPasswords();
        TestCluster cluster = clusters.get(own);
        List<String> before = cluster.membersAt("shop.test");

        cluster.backend("far", http("admin", "shop.test"), http("shop", "shop.test"));
        assertThat(cluster.membersAt("shop.test")).isEqualTo(before);
        assertThat(serves(own, "shop.test")).isTrue();

        cluster.announce("near");
        assertThat(serves(own, "shop.test")).as("without its own application").isFalse();

        fleet.network.lose(message -> false);
        fleet.run(2_000);
        assertThat(serves(own, "shop.test")).isTrue();
    }

    @Test
    void twoThatFormedAClusterOfTheirOwnWaitForAThird() {
        fleet.partition(List.of(own, third));
        third.start();
        fleet.run(10_000);

        fleet.network.lose(message ->
                message.topic().startsWith("passwords") && message.from().startsWith(other.name));
        fleet.repairNetwork();
        fleet.run(30_000);
        clusters.values().forEach(cluster -> cluster.backend("far", http("blog", "blog.test")));
        assertThat(List.of(own, third)).noneMatch(host -> serves(host, "blog.test"));

        fleet.network.lose(message -> false);
        fleet.run(2_000);
        assertThat(fleet.hosts).allMatch(host -> serves(host, "blog.test"));
    }

    @Test
    void theTablesOfAThirdDoNotReplaceThoseOfTheOneThatLeft() {
        meetWithoutExchangingPasswords();
        other.kill();

        fleet.network.lose(message -> false);
        third.start();
        fleet.run(30_000);

        assertThat(serves(own, "blog.test")).isFalse();
        assertThat(problems()).anyMatch(problem -> problem.contains("has met " + other.name + " for"));
    }

    @Test
    void theOneThatLeftMayReturnAtAnotherAddress() {
        meetWithoutExchangingPasswords();
        other.kill();

        fleet.network.lose(message -> false);
        other.address = "127.0.0.2";
        other.start();
        fleet.run(10_000);

        assertThat(serves(own, "blog.test")).isTrue();
    }

    @Test
    void aNewDefinitionThatProtectsAServedRouteClosesIt() {
        meetWithoutExchangingPasswords();

        clusters.get(own).joinBackends("new");
        clusters.get(own).announce("new", Definitions.file("private", "shop.test/", ALLOW, 1));

        assertThat(serves(own, "shop.test")).isFalse();
    }

    @Test
    void aMeetingAtTheStartDelaysReadinessForSomeSecondsAtMost() {
        own.kill();
        fleet.repairNetwork();
        fleet.network.lose(message -> message.topic().startsWith("caught-up"));

        own.start();
        fleet.run(4_900);
        assertThat(contexts.get(own).isCaughtUp()).isFalse();

        fleet.run(5_000);
        assertThat(contexts.get(own).isCaughtUp()).isTrue();
    }

    @Test
    void aMeetingWhileItServesLeavesItReady() {
        fleet.repairNetwork();
        fleet.network.lose(message -> message.topic().startsWith("caught-up"));

        fleet.run(4_900);

        assertThat(contexts.get(own).isCaughtUp()).isTrue();
    }

    @Test
    void theStepsThatTheProblemRecommendsOpenThem() throws Exception {
        meetWithoutExchangingPasswords();
        other.kill();
        fleet.run(30_000);
        assertThat(problems()).anyMatch(problem -> problem.contains("delete " + savedWait() + " and restart"));

        Files.delete(savedWait());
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

        cluster.announce("near", Definitions.file("shop", "shop.test/", ALLOW, 1));
        cluster.announce("far", Definitions.file("blog", "blog.test/", ALLOW, 1));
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
