package io.scrimplb.app.fleet.orchestrator.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Rule;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Timing;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ScalerTest {
    private static final Timing TIMING = new Timing(
            Duration.ofSeconds(10),
            Duration.ofSeconds(60),
            Duration.ofSeconds(100),
            Duration.ofSeconds(20),
            Duration.ofSeconds(200));
    private static final Rule CPU = new Rule(Optional.of(Metric.CPU), Optional.empty(), 70, 50);
    private static final Group GROUP =
            new Group(Optional.empty(), List.of(), 1, 3, List.of(CPU), TIMING, Optional.empty());

    private Scaler scaler = new Scaler(GROUP, false, new Random(1), 0);
    private Ledger ledger = Ledger.EMPTY;
    private long now;
    /** By name; negative for a member whose report lacks the figure. */
    private final Map<String, Double> cpu = new TreeMap<>(Map.of("own", 60.0));

    private final Set<String> silent = new HashSet<>();

    private final List<Scaler.Call> calls = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private Optional<String> failure = Optional.empty();
    private boolean refused;

    private void run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            now += 1_000;
            Map<String, LoadReport> reports = new HashMap<>();
            cpu.forEach((name, value) -> reports.put(name, new LoadReport(true, true, Map.of("/cpu", value))));
            reports.keySet().removeAll(silent);
            LoadSnapshot snapshot = new LoadSnapshot(
                    cpu.keySet().stream().map(Simulation::member).toList(), reports, Map.of(), Map.of());
            scaler.decide(ledger, snapshot, true, true, now).ifPresent(step -> {
                ledger = Json.read(Json.tree(step.ledger()), Ledger.class);
                step.event().ifPresent(event -> events.add(event.kind() + ": " + event.message()));
                step.call().ifPresent(call -> {
                    calls.add(call);
                    scaler.finished(new Scaler.Outcome(call, failure, refused));
                });
            });
        }
    }

    private String buyOne() {
        cpu.put("own", 90.0);
        run(61);
        String name = calls.get(0).machine().name();
        cpu.putAll(Map.of("own", 60.0, name, 60.0));
        run(2);
        return name;
    }

    @Test
    void aShortPeakAndALoadBetweenTheLimitsChangeNothing() {
        run(100);
        cpu.put("own", 99.0);
        run(9);
        cpu.put("own", 69.0);
        run(100);
        assertThat(events).isEmpty();
    }

    @Test
    void quietSecondsDoNotHideAHighLoadAndBusyOnesDoNotMakeOne() {
        for (int second = 0; second < 300; second++) {
            cpu.put("own", second % 4 < 2 ? 60.0 : 95.0);
            run(1);
        }
        assertThat(calls).isEmpty();
        cpu.putAll(Map.of("second", 70.0, "third", 70.0));
        for (int second = 0; second < 300; second++) {
            cpu.put("own", second % 8 == 0 ? 60.0 : 95.0);
            run(1);
        }
        assertThat(events).singleElement().asString().endsWith("above 70, but max is reached");
    }

    @Test
    void aLoadBalancerThatDoesNotAnswerNeitherAddsNorRemovesOne() {
        cpu.putAll(Map.of("own", 90.0, "other", 10.0));
        silent.add("other");
        run(500);
        assertThat(events).isEmpty();

        cpu.remove("other");
        cpu.putAll(Map.of(buyOne(), 1.0, "own", 1.0, "other", 100.0));
        run(500);
        assertThat(events).hasSize(2);
        assertThat(scaler.problem(now).orElseThrow().argument("reason")).isEqualTo("metrics are missing for cpu");
    }

    @Test
    void aMemberThatClaimsTheNameOfANewMachineDoesNotHaveItRemoved() {
        cpu.put("own", 90.0);
        run(61);
        String name = calls.get(0).machine().name();
        Member impostor = new Member("impostor", name, Role.LOAD_BALANCER, new InetSocketAddress(1));
        LoadSnapshot snapshot = new LoadSnapshot(
                List.of(impostor, Simulation.member(name)),
                Map.of(name, new LoadReport(true, true, Map.of())),
                Map.of(),
                Map.of());
        assertThat(scaler.decide(ledger, snapshot, true, true, now).flatMap(Scaler.Step::event))
                .hasValueSatisfying(event -> assertThat(event.kind()).isEqualTo("machine-joined"));
    }

    @Test
    void addsWithAReasonWaitsForTheCoolDownAndStopsAtTheMaximum() {
        String name = buyOne();
        assertThat(events)
                .containsExactly(
                        "machine-ordered: adds " + name + ": cpu is 90, above 70",
                        "machine-joined: " + name + " serves");
        cpu.replaceAll((machine, value) -> 90.0);
        run(55);
        assertThat(calls).hasSize(1);
        run(10);
        cpu.put(calls.get(1).machine().name(), 90.0);
        run(500);
        assertThat(calls).hasSize(2);
        assertThat(events).containsOnlyOnce("scaling-limited: cpu is 90, above 70, but max is reached");
    }

    @Test
    void drainsAndStopsAMachineBeforeItIsRemovedAndLooksForItOnceMore() {
        String name = buyOne();
        cpu.replaceAll((machine, value) -> 10.0);
        run(65);
        assertThat(ledger.machines().get(0).state()).isEqualTo(State.DRAINING);
        run(30);
        assertThat(ledger.machines().get(0).state()).isEqualTo(State.STOPPING);
        assertThat(calls).hasSize(1);
        cpu.remove(name);
        run(500);
        assertThat(calls).extracting(Scaler.Call::adds).containsExactly(true, false, false);
        assertThat(ledger.machines()).isEmpty();
    }

    @Test
    void keepsAMachineThatTheOthersWouldAskForAgain() {
        buyOne();
        cpu.replaceAll((machine, value) -> 40.0);
        run(500);
        assertThat(events).hasSize(2);
    }

    @Test
    void aMissingFigureRemovesNothingAndIsAProblem() {
        cpu.putAll(Map.of(buyOne(), 1.0, "own", -1.0));
        run(500);
        assertThat(events).hasSize(2);
        assertThat(scaler.problem(now).orElseThrow().argument("reason")).isEqualTo("metrics are missing for cpu");
    }

    @Test
    void aLostMachineIsRemovedButALostOneOfTheOperatorIsNot() {
        cpu.remove(buyOne());
        cpu.remove("own");
        cpu.put("another", 60.0);
        run(195);
        assertThat(calls).hasSize(1);
        run(500);
        assertThat(calls)
                .extracting(call -> call.machine().name())
                .hasSize(3)
                .containsOnly(calls.get(0).machine().name());
    }

    @Test
    void machinesThatNeverJoinAreRemovedAndOrderedLessAndLessOften() {
        cpu.put("own", 90.0);
        run(4 * 3_600);
        assertThat(calls.stream().filter(Scaler.Call::adds)).hasSize(9);
        assertThat(calls.stream().filter(call -> !call.adds())).hasSize(18);
        assertThat(scaler.problem(now).orElseThrow().message()).contains("was not ready within 100 s");
    }

    @Test
    void anOrderWithoutAnswerIsNotRepeatedAndItsMachineIsUsed() {
        failure = Optional.of("timeout");
        String name = buyOne();
        run(500);
        assertThat(calls).hasSize(1);
        assertThat(events).endsWith("machine-joined: " + name + " serves");
        assertThat(scaler.problem(now)).isEmpty();
    }

    @Test
    void aRefusedOrderLeavesNothingToRemove() {
        failure = Optional.of("no money");
        refused = true;
        cpu.put("own", 90.0);
        run(100);
        assertThat(ledger.machines()).isEmpty();
        assertThat(scaler.problem(now).orElseThrow().argument("error")).endsWith("was refused: no money");

        cpu.put("own", 60.0);
        run(3_500);
        assertThat(scaler.problem(now)).isPresent();
        run(200);
        assertThat(scaler.problem(now)).as("after an hour without need").isEmpty();
    }

    @Test
    void aRemovalIsTriedOnceAMinuteUntilItSucceeds() {
        cpu.remove(buyOne());
        failure = Optional.of("status 500");
        run(200 + 150);
        assertThat(calls).hasSize(1 + 3);
        assertThat(scaler.problem(now).orElseThrow().message()).contains("may still cost money");
        failure = Optional.empty();
        run(60);
        assertThat(scaler.problem(now)).isEmpty();
    }

    @Test
    void aDryRunOnlyTells() {
        scaler = new Scaler(GROUP, true, new Random(1), 0);
        cpu.put("own", 90.0);
        run(100);
        assertThat(events).containsExactly("scaling-dry-run: would add a machine: cpu is 90, above 70");
        assertThat(calls).isEmpty();
        assertThat(ledger).isEqualTo(Ledger.EMPTY);
    }

    @Test
    void aMemberThatGetsNoClientsIsNoCapacityAndTheTrafficOfAnApplicationIsSummed() {
        Member backend = new Member("b", "b", Role.BACKEND, new InetSocketAddress(1));
        LoadSnapshot snapshot = new LoadSnapshot(
                List.of(Simulation.member("lb"), Simulation.member("dns"), backend),
                Map.of(
                        "lb", new LoadReport(true, true, Map.of("shop/requests", 30.0)),
                        "dns", new LoadReport(false, true, Map.of("shop/requests", 2.0))),
                Map.of("shop", Map.of("b", true)),
                Map.of());
        Rule requests = new Rule(Optional.of(Metric.REQUESTS), Optional.empty(), 20, 10);
        Group shop = new Group(Optional.of("shop"), List.of(), 1, 3, List.of(requests), TIMING, Optional.empty());

        assertThat(snapshot.membersOf(GROUP)).extracting(Member::name).containsExactly("lb");
        assertThat(Demand.of(shop, snapshot.membersOf(shop), snapshot))
                .isEqualTo(new Demand(Demand.Kind.MORE, "requests is 32, above 20"));
    }
}
