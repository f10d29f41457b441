package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.Machine;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.status.ClusterEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * Runs one {@link Scaler} per group of machines on the master orchestrator. Each decision is stored durably in the
 * ledger before it is carried out. So if the master crashes just after ordering a machine, its successor still knows
 * about that machine. Not thread-safe.
 */
final class ScalingController {
    /**
     * How long an unreachable load balancer still counts toward the size of the cluster. The size matters because the
     * master orchestrator removes machines only while it can reach a majority of the load balancers.
     */
    static final long FORGET_MILLIS = 600_000;

    private final OrchestratorConfig config;
    private final LedgerStore store;
    private final boolean addsInMinority;
    private final RandomGenerator random;
    private final Consumer<ClusterEvent> events;
    private final Map<String, Scaler> scalers = new LinkedHashMap<>();
    private final Map<String, Long> balancersSeen = new HashMap<>();
    /**
     * Each group's demand for machines while scaling is suspended, for display only. We track it separately, so that a
     * past load peak cannot add machines when scaling resumes.
     */
    private final Map<String, Demand> watched = new LinkedHashMap<>();

    private Ledger ledger = Ledger.EMPTY;
    private Optional<Scaler.Step> pending = Optional.empty();
    private Optional<Problem> minority = Optional.empty();
    private boolean forget;

    /** @param addsInMinority whether machines may be added even if most load balancers are unreachable */
    ScalingController(
            OrchestratorConfig config,
            LedgerStore store,
            boolean addsInMinority,
            RandomGenerator random,
            Consumer<ClusterEvent> events) {
        this.config = config;
        this.store = store;
        this.addsInMinority = addsInMinority;
        this.random = random;
        this.events = events;
    }

    /**
     * Decides whether to add or remove a machine. The master orchestrator calls this at each heartbeat. Each decision
     * must be stored before it is carried out, so it is returned only by a later call.
     *
     * @return the request to send to the provider, if any. Send it immediately, and pass the result to {@link
     *     #finished}
     */
    Optional<Scaler.Call> tick(LoadSnapshot snapshot, long now) {
        Ledger held = store.held().orElse(null);
        watched.clear();
        if (held == null) {
            if (store.obstacle().isPresent()) {
                forget = false;
                config.groups()
                        .forEach(group ->
                                watched.put(group.name(), Demand.of(group, snapshot.membersOf(group), snapshot)));
            }
            return Optional.empty();
        }
        if (held.version().term() != ledger.version().term()) {
            balancersSeen.clear();
            config.groups()
                    .forEach(group -> scalers.put(group.name(), new Scaler(group, config.dryRun(), random, now)));
        }
        ledger = held;
        Optional<Scaler.Step> safe = pending.filter(step -> step.ledger().equals(held) || isUnsentOrder(step));
        pending = Optional.empty();
        safe.flatMap(Scaler.Step::event).ifPresent(events);
        Optional<Scaler.Call> call = safe.flatMap(Scaler.Step::call)
                .map(due -> new Scaler.Call(due.machine(), held.version().term()));
        if (call.isPresent()) {
            scalerOf(call.get()).ifPresent(Scaler::markCalling);
        } else {
            decide(snapshot, now).ifPresent(step -> {
                Ledger next = step.ledger().next(held.version().term());
                pending = Optional.of(new Scaler.Step(next, step.event(), step.call()));
                store.propose(next);
            });
        }
        return call;
    }

    /**
     * Returns whether we have recorded a decision to create a machine, but have not yet called the provider.
     *
     * <p>We must make that call even if another orchestrator has taken over. Our successor sees the record and assumes
     * that the call was made.
     */
    private boolean isUnsentOrder(Scaler.Step step) {
        return step.call()
                .filter(call -> call.adds() && ledger.machines().contains(call.machine()))
                .isPresent();
    }

    private Optional<Scaler.Step> decide(LoadSnapshot snapshot, long now) {
        Set<String> known = knownBalancers(snapshot.balancers(), now);
        if (!known.equals(ledger.balancers())) {
            return Optional.of(new Scaler.Step(ledger.withBalancers(known), Optional.empty(), Optional.empty()));
        }
        for (Scaler scaler : scalers.values()) {
            Optional<Scaler.Step> step =
                    scaler.decide(ledger, snapshot, addsInMinority || minority.isEmpty(), minority.isEmpty(), now);
            if (step.isPresent()) {
                return step;
            }
        }
        return Optional.empty();
    }

    private Set<String> knownBalancers(Set<String> seen, long now) {
        Set<String> known = new HashSet<>(forget ? Set.of() : ledger.balancers());
        forget = false;
        seen.stream()
                .sorted()
                .filter(balancer -> known.size() < Ledger.MAX_BALANCERS)
                .forEach(known::add);
        for (Machine machine : ledger.machines()) {
            if (machine.state().compareTo(State.RUNNING) > 0) {
                known.removeIf(balancer -> balancer.startsWith(machine.name() + "@"));
            }
        }
        long present = known.stream().filter(seen::contains).count();
        boolean most = 2 * present > known.size();
        minority = most
                ? Optional.empty()
                : Optional.of(
                        FleetProblem.ORCHESTRATOR_IN_MINORITY.of(arg("present", present), arg("known", known.size())));
        balancersSeen.keySet().removeIf(balancer -> !most || seen.contains(balancer) || !known.contains(balancer));
        known.removeIf(balancer -> now - balancersSeen.computeIfAbsent(balancer, absent -> now) > FORGET_MILLIS);
        return known;
    }

    void finished(Scaler.Outcome outcome) {
        // Ignore results from an earlier master's term. Each term gets new scalers, which are rebuilt from the ledger.
        if (outcome.call().term() == ledger.version().term()) {
            scalerOf(outcome.call()).ifPresent(scaler -> scaler.finished(outcome));
        }
    }

    private Optional<Scaler> scalerOf(Scaler.Call call) {
        return Optional.ofNullable(scalers.get(call.machine().group()));
    }

    /**
     * Scaling requires a majority of the load balancers to be reachable. This method lets the operator stop counting
     * the unreachable ones, so that scaling can resume.
     *
     * <p>The call has no effect while the stored scaling state is unavailable.
     */
    void forgetAbsent() {
        forget = true;
    }

    /** Returns the latest ledger that was stored durably. */
    Ledger ledger() {
        return ledger;
    }

    /** Returns the scaling action that each group's rules currently call for, keyed by group name. */
    Map<String, Demand> demands() {
        Map<String, Demand> demands = new LinkedHashMap<>();
        scalers.forEach((name, scaler) -> demands.put(name, scaler.demand()));
        demands.putAll(watched);
        return demands;
    }

    /** Returns the reason why the master cannot add or remove machines, if any. */
    Optional<Problem> obstacle() {
        return store.obstacle()
                .or(() -> minority.filter(why -> !addsInMinority))
                .map(why -> FleetProblem.SCALING_SUSPENDED.of().withCause(why))
                .or(() -> minority.map(
                        why -> FleetProblem.SCALING_DOWN_SUSPENDED.of().withCause(why)));
    }

    /** Returns the problems that need the operator's attention, keyed by group name. */
    Map<String, Problem> problems(long now) {
        Map<String, Problem> problems = new TreeMap<>();
        scalers.forEach((name, scaler) -> scaler.problem(now).ifPresent(problem -> problems.put(name, problem)));
        ledger.machines().stream()
                .filter(machine -> !scalers.containsKey(machine.group()) && machine.state() != State.REMOVED)
                .forEach(machine -> problems.put(
                        machine.group(),
                        FleetProblem.SCALING_GROUP_ABANDONED.of(
                                arg("group", machine.group()), arg("host", machine.name()))));
        return problems;
    }
}
