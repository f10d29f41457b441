package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.Machine;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.app.fleet.orchestrator.scaling.Simulation.Node;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of the orchestrator, in seeded simulations. {@code -Dscrimp.test.seeds=N} runs more of them. */
@Tag(Part.SLOW)
class PromisesTest {
    private static final int SEEDS = Integer.getInteger("scrimp.test.seeds", TestSize.of(2, 20));
    private static final List<String> WORK =
            IntStream.range(0, 40).mapToObj(i -> "member" + i).toList();

    private static void forSeeds(LongConsumer story) {
        for (long seed = 0; seed < SEEDS; seed++) {
            try {
                story.accept(seed);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static Simulation settled(long seed, int size, int min, int max, boolean database) {
        Simulation fleet = new Simulation(seed, size, min, max, database);
        fleet.run(3_000);
        fleet.nodes.get(0).local.skipWait();
        fleet.run(5_000 + fleet.random.nextInt(1_000));
        assertThat(fleet.masters()).hasSize(1);
        return fleet;
    }

    private static List<String> shares(List<Node> nodes) {
        return nodes.stream()
                .flatMap(node -> WORK.stream().filter(node.roles::owns))
                .toList();
    }

    @Test
    void anotherMasterTakesOverWithinThreeSeconds() {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 3 + (int) (seed % 3), 1, 9, true);
            Node old = fleet.masters().get(0);
            old.alive = false;
            fleet.run(3_000);
            assertThat(fleet.masters()).hasSize(1);
            Node next = fleet.masters().get(0);
            assertThat(shares(fleet.awake())).containsExactlyInAnyOrderElementsOf(WORK);
            fleet.run(1_000);
            assertThat(next.controller.ledger().version().term())
                    .isGreaterThan(old.controller.ledger().version().term());
        });
    }

    @Test
    void theShareOfADeadWorkerIsTakenOverWithinFiveSecondsAndNoOtherMoves() {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 5, 1, 9, false);
            Node master = fleet.masters().get(0);
            List<String> before = shares(List.of(master));
            fleet.nodes.stream().filter(node -> node != master).findFirst().orElseThrow().alive = false;
            fleet.run(5_000);
            assertThat(fleet.masters()).containsExactly(master);
            assertThat(shares(fleet.awake())).containsExactlyInAnyOrderElementsOf(WORK);
            assertThat(shares(List.of(master))).containsAll(before);
        });
    }

    @Test
    void whereMembersHearEachOtherNoShareIsWorkedOnTwiceForThreeSeconds() {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 5, 1, 9, false);
            for (int round = 0; round < 15; round++) {
                fleet.disturb();
                fleet.run(3_000);
                for (int look = 0; look < 4; look++) {
                    fleet.awake().stream()
                            .filter(node -> !node.deaf)
                            .collect(Collectors.groupingBy(node -> node.side))
                            .values()
                            .forEach(side -> assertThat(shares(side)).doesNotHaveDuplicates());
                    fleet.run(fleet.random.nextInt(500));
                }
            }
            fleet.heal();
            fleet.run(5_000);
            assertThat(fleet.masters()).hasSize(1);
            assertThat(shares(fleet.nodes)).containsExactlyInAnyOrderElementsOf(WORK);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyOneSideOfAPartitionBuys(boolean database) {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 5, 1, 6, database);
            fleet.nodes.forEach(node -> node.side = fleet.random.nextInt(2));
            Set<Integer> buyers = new HashSet<>();
            fleet.onOrder = node -> buyers.add(node.side);
            fleet.load = () -> 90.0;
            fleet.run(30_000);
            boolean primaryHasMost = fleet.nodes.stream()
                            .filter(node -> node.side == fleet.nodes.get(0).side)
                            .count()
                    > 2;
            assertThat(buyers).hasSize(database || primaryHasMost ? 1 : 0);
        });
    }

    @Test
    void whileThePrimaryIsAwayAnotherMasterWatchesAndSaysSo() {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 3, 3, 9, false);
            fleet.nodes.get(0).alive = false;
            fleet.run(3_000);
            assertThat(fleet.masters()).hasSize(1);
            assertThat(shares(fleet.awake())).containsExactlyInAnyOrderElementsOf(WORK);
            fleet.run(100_000);
            ScalingController watcher = fleet.masters().get(0).controller;
            assertThat(watcher.obstacle().orElseThrow().message()).contains("The primary host0 is away");
            assertThat(watcher.demands().get("load balancers").reason())
                    .isEqualTo("the machine count is 2, and 'min' is 3");
            assertThat(fleet.ordered).isEmpty();

            fleet.nodes.get(0).start();
            fleet.nodes.get(1).alive = false;
            fleet.run(8_000);
            assertThat(fleet.masters()).containsExactly(fleet.nodes.get(0));
            assertThat(fleet.ordered).hasSize(1);
        });
    }

    @ParameterizedTest
    @CsvSource({"1,false", "1,true", "3,false", "3,true"})
    void aPrimaryThatRestartsInTheMiddleOfAPurchaseLeavesOneMachine(int size, boolean losesItsDisk) {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, size, 1, 20, false);
            fleet.load = () -> fleet.booted() == 0 ? 90.0 : 50.0;
            fleet.loss = seed % 2;
            fleet.onOrder = node -> fleet.after(0, () -> {
                fleet.loss = 0;
                node.saved = losesItsDisk ? PrimaryLedgerStore.Saved.NONE : node.saved;
                node.start();
            });
            fleet.run(100_000);
            assertThat(fleet.ordered).hasSize(1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPrimaryThatHasLostItsDiskGetsItsMachinesBackFromTheOthers(boolean cutOffAtFirst) {
        Simulation fleet = settled(1, 3, 1, 20, false);
        fleet.load = () -> fleet.booted() == 0 ? 90.0 : 50.0;
        fleet.run(30_000);
        Node primary = fleet.nodes.get(0);
        primary.saved = PrimaryLedgerStore.Saved.NONE;
        primary.side = cutOffAtFirst ? 1 : 0;
        primary.start();
        fleet.load = () -> 10.0;
        fleet.run(60_000);
        fleet.heal();
        fleet.run(100_000);
        assertThat(fleet.ordered).hasSize(1);
        assertThat(fleet.cloud).isEmpty();
        assertThat(fleet.terms).isSorted();
        assertThat(fleet.nodes).allMatch(node -> node.saved.ledger().machines().isEmpty());
    }

    @Test
    void aPrimaryOrdersNothingThatItCannotWriteDown() {
        Simulation fleet = settled(1, 3, 1, 9, false);
        Node primary = fleet.nodes.get(0);
        primary.diskFull = true;
        fleet.load = () -> fleet.booted() == 0 ? 90.0 : 50.0;
        fleet.run(20_000);
        assertThat(fleet.ordered).isEmpty();
        assertThat(primary.controller.obstacle().orElseThrow().message()).contains("no space left");
        primary.diskFull = false;
        fleet.run(2_000);
        assertThat(fleet.ordered).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoHostsWithTheNameOfThePrimaryBuyOneMachine(boolean cloned) {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 3, 1, 20, false);
            Node first = fleet.nodes.get(0);
            Node twin = fleet.nodes.get(1);
            twin.name = first.name;
            twin.saved = cloned ? first.saved : twin.saved;
            twin.start();
            fleet.run(5_000);
            assertThat(first.roles.primaries()).hasSize(2);
            fleet.load = () -> fleet.booted() == 0 ? 90.0 : 50.0;
            fleet.run(fleet.random.nextInt(4_000));
            fleet.nodes.get((int) (seed % 3)).side = 1;
            fleet.run(100_000);
            fleet.heal();
            fleet.run(100_000);
            assertThat(fleet.ordered).hasSize(1);
            assertThat(fleet.nodes).filteredOn(node -> node.saved.writer()).hasSize(1);
        });
    }

    @Test
    void aMasterThatIsCutOffReportsWhatItSeesNow() {
        Simulation fleet = settled(1, 3, 3, 9, false);
        Node master = fleet.masters().get(0);
        master.side = 1;
        fleet.run(5_000);
        assertThat(master.controller.demands().get("load balancers").reason())
                .isEqualTo("the machine count is 1, and 'min' is 3");
        fleet.nodes.stream().filter(node -> node != master).findFirst().ifPresent(node -> {
            node.side = 1;
            node.deaf = true;
        });
        fleet.run(2_500);
        assertThat(master.controller.demands().get("load balancers").reason())
                .isEqualTo("the machine count is 2, and 'min' is 3");
    }

    @Test
    void anOrderToForgetLapsesAtAMasterThatMayNotAct() {
        Simulation fleet = settled(1, 3, 1, 9, true);
        fleet.cloud.putAll(Map.of("a", 0L, "b", 0L, "c", 0L));
        fleet.run(2_000);
        Node master = fleet.masters().get(0);
        fleet.nodes.forEach(node -> node.alive = node == master);
        fleet.cloud.clear();
        fleet.databaseUp = false;
        fleet.run(5_000);
        master.controller.forgetAbsent();
        fleet.run(1_000);
        fleet.heal();
        fleet.run(20_000);
        assertThat(master.controller.obstacle().orElseThrow().message()).contains("sees only 3 of 6");
    }

    @Test
    void withoutADatabaseEqualHalvesWatchButDoNotBuy() {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 4, 4, 9, false);
            fleet.nodes.subList(0, 2).forEach(node -> node.side = 1);
            fleet.run(30_000);
            assertThat(fleet.ordered).isEmpty();
            assertThat(fleet.masters())
                    .map(master -> master.controller.obstacle().orElseThrow().message())
                    .satisfiesExactly(
                            why -> assertThat(why).contains("has stopped adding and removing", "sees only 2 of 4"),
                            why -> assertThat(why).contains("has stopped adding and removing", "host0 is away"));
        });
    }

    @Test
    void aMasterThatMissesMostLoadBalancersNeitherAddsNorRemovesUntilItIsTold() {
        Simulation fleet = settled(1, 1, 3, 9, false);
        fleet.run(60_000);
        assertThat(fleet.ordered).hasSize(2);
        Node master = fleet.nodes.get(0);
        master.side = 1;
        fleet.run(2 * ScalingController.FORGET_MILLIS);
        assertThat(fleet.ordered).hasSize(2);
        assertThat(fleet.removed).isEmpty();
        assertThat(master.controller.obstacle().orElseThrow().message()).contains("sees only 1 of 3 load balancers");

        master.controller.forgetAbsent();
        fleet.run(5_000);
        assertThat(fleet.ordered).hasSize(3);
    }

    @Test
    void aMasterThatDiesInTheMiddleOfAPurchaseLeavesOneMachine() {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 3, 1, 20, true);
            fleet.load = () -> fleet.booted() == 0 ? 90.0 : 50.0;
            fleet.onOrder = node -> node.alive = false;
            fleet.run(100_000);
            assertThat(fleet.ordered).hasSize(1);
            assertThat(fleet.masters().get(0).controller.ledger().machines())
                    .containsExactly(new Machine(fleet.ordered.get(0), "load balancers", State.RUNNING));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whateverFailsOneNeedBuysOneMachine(boolean database) {
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 3 + (int) (seed % 3), 1, 20, database);
            fleet.loss = 0.1;
            fleet.load = () -> fleet.booted() == 0 ? 90.0 : 50.0;
            fleet.onOrder = node -> fleet.after(0, fleet::disturb);
            Runnable atMostOne = () -> assertThat(fleet.cloud.size() <= 1)
                    .as("at most one machine")
                    .isTrue();
            for (int round = 0; round < 20; round++) {
                fleet.disturb();
                fleet.run(fleet.random.nextInt(6_000), atMostOne);
            }
            fleet.onOrder = node -> {};
            fleet.heal();
            fleet.run(150_000, atMostOne);
            assertThat(fleet.booted()).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withAFaultyProviderItKeepsTheMaximumRemovesOnlyItsOwnAndLeavesNothingBehind(boolean database) {
        AtomicInteger orders = new AtomicInteger();
        forSeeds(seed -> {
            Simulation fleet = settled(seed, 3, 1, 6, database);
            fleet.cloud.put("scrimp-lb-000000000000", 0L);
            fleet.providerFaults = 0.3;
            fleet.wipesDisks = false;
            for (int round = 0; round < 30; round++) {
                double load = round % 10 < 7 ? 90 : 10;
                fleet.load = () -> load;
                fleet.disturb();
                // The master cannot count the operator's machines that it does not see, but it counts itself.
                fleet.run(fleet.random.nextInt(20_000));
                assertThat(fleet.cloud.keySet().stream().filter(fleet.ordered::contains))
                        .hasSizeLessThan(6);
            }
            fleet.heal();
            fleet.providerFaults = 0;
            fleet.load = () -> 10.0;
            fleet.run(200_000);
            assertThat(fleet.ordered).doesNotHaveDuplicates();
            assertThat(fleet.removed).doesNotContain("scrimp-lb-000000000000");
            assertThat(fleet.terms).isSorted();
            assertThat(fleet.cloud).containsOnlyKeys("scrimp-lb-000000000000");
            orders.addAndGet(fleet.ordered.size());
        });
        assertThat(orders).hasValueGreaterThan(SEEDS);
    }
}
