package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.ReplicatedTable;
import io.scrimplb.app.platform.peers.SimulatedFleet;
import io.scrimplb.app.platform.peers.SimulatedFleet.Host;
import io.scrimplb.app.platform.peers.SimulatedNetwork.Message;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A founder and two invited load balancers in simulated time, with one table on which protection depends. */
class FirstCatchUpTest {
    private record Password(String application) {}

    private static final TableDefinition<Password> PASSWORDS = TableDefinition.of(
                    "passwords", Password.class, Password::application)
            .withInterval(Duration.ofMinutes(10));

    private final Map<Host, FeatureContext> contexts = new HashMap<>();
    private final Map<Host, MapStorage<Password>> passwords = new HashMap<>();
    private final Set<Host> withSecret = new HashSet<>();
    private SimulatedFleet fleet = new SimulatedFleet(1, 3, this::open);
    private final Host founder = fleet.hosts.get(0);
    private final Host invited = fleet.hosts.get(1);
    private final Host alsoInvited = fleet.hosts.get(2);

    private void open(SimulatedFleet.Process process) {
        var context = new FeatureContext();
        var storage = new MapStorage<>(PASSWORDS, (first, second) -> first, process.files.file("passwords", ""), 10);
        new ReplicatedTable<>(PASSWORDS, storage, process.peers, process.roster, process.worker())
                .open(context, "waiting");
        var registry = new Registry("lb", TestCluster.policy(List.of()), process.clock, TestCluster.NO_CERTIFICATES);
        var control = new ControlLoop(registry, spec -> List.of(), ControlLoop.Timing.defaults(), process.clock);
        boolean isInvited = !process.host.equals(founder) && !withSecret.contains(process.host);
        var catchUp =
                new FirstCatchUp("lb", isInvited, process.state, control, registry, process.peers, process.worker());
        try {
            catchUp.open(context);
        } catch (StartException e) {
            throw new IllegalStateException(e);
        }
        new FirstMeeting(
                        "lb",
                        process.state,
                        catchUp::state,
                        registry,
                        control::change,
                        process.peers,
                        process.roster,
                        process.worker())
                .open(context);
        if (process.host.equals(founder)) {
            storage.merge(List.of(new Password("blog")));
        }
        contexts.put(process.host, context);
        passwords.put(process.host, storage);
    }

    /** Starts load balancers that were given the secret by hand. */
    private void startWithSecret(Host... hosts) {
        withSecret.addAll(List.of(hosts));
        List.of(hosts).forEach(Host::start);
    }

    private boolean serves(Host host) {
        return contexts.get(host).isCaughtUp();
    }

    private String problems(Host host) {
        return contexts.get(host).problems().stream().map(Problem::sentence).collect(Collectors.joining());
    }

    private static boolean isAboutPasswords(Message message) {
        return message.topic().startsWith("passwords");
    }

    @Test
    void itIsClosedWhileATableIsMissingAndOpensSecondsAfterThePeerAnswersAgain() {
        runFounderAndStopIt();
        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        founder.start();
        invited.start();
        fleet.run(30_000);
        assertThat(serves(invited)).isFalse();

        fleet.network.lose(message -> false);
        fleet.run(2_000);

        assertThat(serves(invited)).isTrue();
        assertThat(passwords.get(invited).get("blog")).isPresent();
        assertThat(problems(invited)).isEmpty();
    }

    @Test
    void withoutAnInvitationItAlsoWaitsForAPeerThatIsSlowToSendATable() {
        Host second = fleet.hosts.get(1);
        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        founder.start();
        fleet.run(10_000);
        startWithSecret(second);
        fleet.run(30_000);
        assertThat(serves(second)).isFalse();

        second.kill();
        startWithSecret(second);
        fleet.run(30_000);
        assertThat(serves(second)).as("after a restart").isFalse();
        assertThat(problems(second)).contains("'passwords'");

        fleet.network.lose(message -> false);
        fleet.run(2_000);
        assertThat(serves(second)).isTrue();
        assertThat(passwords.get(second).get("blog")).isPresent();
    }

    @Test
    void withoutAnInvitationItStaysClosedWhileThePeerThatItHasMetIsAway() {
        Host second = fleet.hosts.get(1);
        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        founder.start();
        fleet.run(10_000);
        startWithSecret(second);
        fleet.run(10_000);

        founder.kill();
        fleet.run(10_000);
        assertThat(serves(second)).isFalse();

        second.kill();
        startWithSecret(second);
        fleet.run(10_000);
        assertThat(serves(second)).as("after a restart").isFalse();
        assertThat(problems(second)).contains("not-caught-up and restart it");

        fleet.network.lose(message -> false);
        founder.start();
        fleet.run(10_000);
        assertThat(serves(second)).isTrue();
    }

    @Test
    void withoutAWritableStateDirectoryItWaitsUntilItHasTheTablesInMemory() throws Exception {
        Host second = fleet.hosts.get(1);
        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        founder.start();
        fleet.run(10_000);
        Files.createDirectories(second.disk());
        Files.createFile(second.disk().resolve(SavedStates.DIRECTORY));
        startWithSecret(second);
        fleet.run(30_000);
        assertThat(serves(second)).isFalse();

        fleet.network.lose(message -> false);
        fleet.run(2_000);

        assertThat(serves(second)).isTrue();
    }

    @Test
    void twoNewLoadBalancersWithoutInvitationsDoNotWaitForEachOther() {
        List<Host> both = fleet.hosts.subList(1, 3);
        startWithSecret(both.get(0), both.get(1));

        fleet.run(10_000);

        assertThat(both).allMatch(this::serves);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewcomerThatJoinsAWaitingLoadBalancerIsNoFounder(boolean firstIsInvited) {
        Host first = fleet.hosts.get(1);
        Host newcomer = fleet.hosts.get(2);
        if (!firstIsInvited) {
            withSecret.add(first);
        }
        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        founder.start();
        fleet.run(10_000);
        first.start();
        fleet.run(10_000);
        founder.kill();
        first.kill();
        first.start();
        fleet.run(10_000);

        fleet.network.lose(message -> false);
        startWithSecret(newcomer);
        fleet.run(30_000);
        assertThat(List.of(first, newcomer)).noneMatch(this::serves);
        assertThat(problems(newcomer)).contains("not-caught-up and restart it");

        founder.start();
        fleet.run(10_000);
        assertThat(fleet.hosts).allMatch(this::serves);
    }

    @Test
    void aNewcomerDoesNotCatchUpWithOneThatStillLacksTheSettingsOfAnother() {
        Host apart = fleet.hosts.get(1);
        fleet.partition(List.of(apart));
        founder.start();
        startWithSecret(apart);
        fleet.run(10_000);
        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        fleet.repairNetwork();
        fleet.run(10_000);
        founder.kill();

        fleet.network.lose(message -> false);
        alsoInvited.start();
        fleet.run(30_000);
        assertThat(serves(alsoInvited)).isFalse();

        founder.start();
        fleet.run(10_000);
        assertThat(serves(alsoInvited)).isTrue();
        assertThat(passwords.get(alsoInvited).get("blog")).isPresent();
    }

    @Test
    void anInvitationEndsTheWaitForAnEarlierCluster() throws Exception {
        Path saved = Files.createDirectories(invited.disk().resolve(SavedStates.DIRECTORY));
        Files.writeString(saved.resolve("first-meeting.json"), "");
        founder.start();
        fleet.run(10_000);

        invited.start();
        fleet.run(10_000);

        assertThat(serves(invited)).isTrue();
        assertThat(problems(invited)).isEmpty();
    }

    static IntStream seeds() {
        // In this history, an old answer arrives after a newer one.
        return IntStream.concat(SimulatedFleet.seeds(20), IntStream.of(2810));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void loadBalancersThatStartInAnyOrderAllServeOnceTheFaultsEnd(int seed) {
        fleet = new SimulatedFleet(seed, 4, this::open);
        fleet.check(() -> {
            for (Host host : fleet.hosts) {
                withSecret.add(host);
                fleet.after(fleet.random.nextInt(20_000), host::start);
            }
            for (int fault = 0; fault < 12; fault++) {
                fleet.injectFault(false);
                fleet.run(fleet.random.nextInt(4_000));
            }

            fleet.repairNetwork();
            fleet.run(60_000);

            assertThat(fleet.hosts)
                    .allMatch(host -> serves(host) && problems(host).isEmpty());
        });
    }

    /** Only a load balancer that has run can have invited others. */
    private void runFounderAndStopIt() {
        founder.start();
        fleet.run(10_000);
        founder.kill();
    }

    @Test
    void theClusterPortIsBlamedOnlyWhileNoLoadBalancerWithTheSettingsIsConnected() {
        runFounderAndStopIt();
        invited.start();
        alsoInvited.start();
        fleet.run(10_000);
        assertThat(problems(invited)).contains("cluster port");

        fleet.network.lose(
                message -> isAboutPasswords(message) || message.topic().startsWith("caught-up"));
        founder.start();
        fleet.run(10_000);
        assertThat(problems(invited)).contains("waiting for an answer").doesNotContain("cluster port");

        fleet.network.lose(FirstCatchUpTest::isAboutPasswords);
        fleet.run(10_000);
        assertThat(problems(invited)).contains("'passwords'").doesNotContain("cluster port");
    }

    @Test
    void whatItFetchedFromAPeerBeforeThatPeerCaughtUpDoesNotCount() {
        runFounderAndStopIt();
        invited.start();
        alsoInvited.start();
        fleet.run(2_000);
        String id = invited.process().id;
        fleet.network.lose(message -> isAboutPasswords(message) && message.to().equals(id));
        founder.start();
        fleet.run(20_000);
        assertThat(serves(alsoInvited)).isTrue();
        assertThat(serves(invited)).isFalse();

        founder.kill();
        fleet.network.lose(message -> false);
        fleet.run(10_000);

        assertThat(serves(invited)).isTrue();
        assertThat(passwords.get(invited).get("blog")).isPresent();
    }
}
