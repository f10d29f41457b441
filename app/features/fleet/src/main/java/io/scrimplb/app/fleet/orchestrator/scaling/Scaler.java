package io.scrimplb.app.fleet.orchestrator.scaling;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Timing;
import io.scrimplb.app.fleet.orchestrator.actuator.MachineOrder;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.Machine;
import io.scrimplb.app.fleet.orchestrator.scaling.Ledger.State;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.status.ClusterEvent.Severity;
import io.scrimplb.io.Backoff;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Makes the scaling decisions for one group of machines, ordering one machine at a time. A new instance is created
 * whenever a master orchestrator takes over. Not thread-safe.
 */
final class Scaler {
    /** Delay before retrying the removal of a machine. It is also the initial delay before retrying a failed order. */
    static final long RETRY_MILLIS = 60_000;

    /**
     * Delay before ordering another machine after a failed order. Each consecutive failure doubles the delay, up to 64
     * minutes.
     */
    private static final Backoff ORDER_RETRY = Backoff.ofMillis(RETRY_MILLIS, 64 * RETRY_MILLIS);

    /**
     * The longest allowed gap between two load checks. After a longer gap, the scaler restarts its timers, because the
     * load during the gap is unknown.
     */
    private static final long GAP_MILLIS = 5_000;

    /**
     * Each second of normal load cancels three seconds of high load. This keeps occasional spikes from adding up and
     * triggering a new machine.
     */
    private static final int PAUSE_WEIGHT = 3;

    /**
     * We show a warning when the hosting provider fails to create a machine. If we no longer need the machine, the
     * warning disappears after an hour.
     */
    private static final long UNWANTED_MILLIS = 3_600_000;

    /**
     * A call to the hosting provider. It creates the machine if the machine's state is {@code ORDERED}, and removes the
     * machine otherwise.
     */
    record Call(Machine machine, long term) {
        boolean adds() {
            return machine.state() == State.ORDERED;
        }
    }

    /**
     * The result of a provider call.
     *
     * @param failure the error message, or empty on success
     * @param refused whether it is certain that no machine was created
     */
    record Outcome(Call call, Optional<String> failure, boolean refused) {}

    /**
     * A scaling decision. The caller must save {@code ledger}, the updated list of machines, durably before it reports
     * the event or calls the provider.
     */
    record Step(Ledger ledger, Optional<ClusterEvent> event, Optional<Call> call) {}

    private final Group group;
    private final Timing timing;
    private final boolean dryRun;
    private final RandomGenerator random;
    /**
     * When each machine entered its current state or, for a running machine, when it was last seen. Timeouts are
     * measured from this time.
     */
    private final Map<Machine, Long> since = new HashMap<>();

    private final Map<Machine, Long> removalTried = new HashMap<>();
    private final Queue<Outcome> outcomes = new ArrayDeque<>();
    private Demand demand = new Demand(Demand.Kind.SAME, "not evaluated yet");
    private long demandSince;
    /**
     * Accumulated time under high load, in milliseconds. It shrinks again while the load is normal. When it reaches the
     * configured {@code sustain} time, the group may grow.
     */
    private long pressure;

    private long wanted;
    private long observedAt;
    private long changed;
    private long failed;
    private boolean calling;
    private boolean limitReported;
    private Optional<String> failure = Optional.empty();

    Scaler(Group group, boolean dryRun, RandomGenerator random, long now) {
        this.group = group;
        this.timing = group.timing();
        this.dryRun = dryRun;
        this.random = random;
        this.demandSince = now;
        this.wanted = now;
        this.observedAt = now;
        this.changed = now;
        this.failed = now;
    }

    /**
     * Records that a request to create or remove a machine is in progress. The scaler makes no further decisions until
     * {@link #finished} reports the result.
     */
    void markCalling() {
        calling = true;
    }

    void finished(Outcome outcome) {
        calling = false;
        outcomes.add(outcome);
    }

    Demand demand() {
        return demand;
    }

    /** Returns a problem that needs the operator's attention, if there is one. */
    Optional<Problem> problem(long now) {
        boolean blind = demand.kind() == Demand.Kind.UNKNOWN && isOver(demandSince, timing.sustain(), now);
        return failure.map(error -> FleetProblem.SCALING_FAILED.of(arg("group", group.name()), arg("error", error)))
                .or(() -> blind
                        ? Optional.of(FleetProblem.SCALING_LOAD_UNKNOWN.of(
                                arg("group", group.name()), arg("reason", demand.reason())))
                        : Optional.empty());
    }

    /**
     * Decides what to do next for this group, such as ordering or draining a machine. Returns empty if there is nothing
     * to do. Call this several times per second. If the caller cannot carry out a decision, a later call decides again.
     */
    Optional<Step> decide(Ledger ledger, LoadSnapshot snapshot, boolean mayAdd, boolean mayRemove, long now) {
        List<Machine> own = ledger.machinesOf(group.name());
        List<Member> members = snapshot.membersOf(group);
        observe(own, members, snapshot, mayRemove, now);
        Outcome outcome = outcomes.poll();
        if (outcome != null) {
            return own.contains(outcome.call().machine())
                    ? Optional.of(applyOutcome(outcome, ledger, now))
                    : Optional.empty();
        }
        if (calling) {
            return Optional.empty();
        }
        for (Machine machine : dryRun ? List.<Machine>of() : own) {
            if (machine.state() == State.ORDERED
                    && named(machine, members).anyMatch(it -> snapshot.isReady(it, group))) {
                changed = now;
                failure = Optional.empty();
                return Optional.of(step(
                        ledger.with(machine, State.RUNNING).withFailures(group.name(), 0),
                        info("machine-joined", machine.name() + " serves")));
            }
            Optional<Step> step =
                    mayRemove ? advance(machine, isPresent(machine, members), ledger, now) : Optional.empty();
            if (step.isPresent()) {
                return step;
            }
        }
        long lasted = demand.kind() == Demand.Kind.MORE ? pressure : now - demandSince;
        if (lasted < timing.sustain().toMillis() || has(own, State.ORDERED)) {
            return Optional.empty();
        }
        boolean cool = isOver(changed, timing.coolDown(), now);
        return switch (demand.kind()) {
            case REPLACE -> mayAdd && (cool || !dryRun) ? add(ledger, own, members, now) : Optional.empty();
            case MORE -> mayAdd && cool ? add(ledger, own, members, now) : Optional.empty();
            case FEWER -> mayRemove && cool ? drain(ledger, own, members, now) : Optional.empty();
            case SAME, UNKNOWN -> Optional.empty();
        };
    }

    private void observe(List<Machine> own, List<Member> members, LoadSnapshot snapshot, boolean seesMost, long now) {
        long passed = now - observedAt;
        boolean gap = passed > GAP_MILLIS;
        observedAt = now;
        since.keySet().retainAll(own);
        removalTried.keySet().retainAll(own);
        List<Member> present = new ArrayList<>(members);
        for (Machine machine : own) {
            // Track how long the machine has been missing. Restart the timer whenever our own view of the cluster is
            // unreliable, to avoid removing a working machine.
            if (gap || !seesMost || (machine.state() == State.RUNNING && isPresent(machine, members))) {
                since.remove(machine);
            }
            since.putIfAbsent(machine, now);
            if (machine.state().compareTo(State.RUNNING) > 0) {
                present.removeIf(member -> member.name().equals(machine.name()));
            }
        }
        follow(Demand.of(group, present, snapshot), passed, now);
    }

    private void follow(Demand fresh, long passed, long now) {
        boolean gap = passed > GAP_MILLIS;
        boolean more = fresh.kind() == Demand.Kind.MORE;
        // When the load drops, reduce the accumulated high-load time gradually instead of resetting it. Each sample
        // covers only one second, and even a busy machine has occasional quiet seconds.
        if (gap || !more) {
            pressure = gap ? 0 : Math.max(0, pressure - PAUSE_WEIGHT * passed);
        } else if (demand.kind() == Demand.Kind.MORE) {
            pressure = Math.min(timing.sustain().toMillis(), pressure + passed);
        }
        if (gap || fresh.kind() != demand.kind()) {
            demandSince = now;
            limitReported = limitReported && pressure > 0;
        }
        demand = fresh;
        if (more || fresh.kind() == Demand.Kind.REPLACE) {
            wanted = now;
        } else if (removalTried.isEmpty() && now - Math.max(wanted, failed) > UNWANTED_MILLIS) {
            failure = Optional.empty();
        }
    }

    /**
     * Moves a machine one step closer to removal if it has spent too long in its current state. For example, a draining
     * machine is stopped when its drain time is over.
     */
    private Optional<Step> advance(Machine machine, boolean present, Ledger ledger, long now) {
        Duration wait = switch (machine.state()) {
            case ORDERED, REMOVED -> timing.joinTimeout();
            case RUNNING -> timing.lostAfter();
            case DRAINING, STOPPING -> timing.drainTime();
            case REMOVING -> Duration.ZERO;
        };
        Long tried = removalTried.get(machine);
        if (!isOver(since.getOrDefault(machine, now), wait, now) || (tried != null && now - tried < RETRY_MILLIS)) {
            return Optional.empty();
        }
        String name = machine.name();
        return Optional.of(
                switch (machine.state()) {
                    case ORDERED ->
                        giveUp(
                                ledger.with(machine, present ? State.DRAINING : State.REMOVING),
                                name + " was not ready within " + wait.toSeconds()
                                        + " s and is being removed; check the image and the start command",
                                now);
                    case RUNNING ->
                        step(
                                ledger.with(machine, State.REMOVING),
                                warning(
                                        "machine-lost",
                                        name + " has been absent from the cluster for " + wait.toSeconds()
                                                + " s and is being removed"));
                    case DRAINING -> quiet(ledger.with(machine, State.STOPPING));
                    case STOPPING -> quiet(ledger.with(machine, State.REMOVING));
                    case REMOVING, REMOVED ->
                        present && machine.state() == State.REMOVED
                                ? step(
                                        ledger.with(machine, State.DRAINING),
                                        info("machine-draining", name + " joined too late"))
                                : new Step(
                                        ledger,
                                        Optional.empty(),
                                        Optional.of(new Call(
                                                machine, ledger.version().term())));
                });
    }

    private Step applyOutcome(Outcome outcome, Ledger ledger, long now) {
        Machine machine = outcome.call().machine();
        String why = outcome.failure().orElse(null);
        if (outcome.call().adds()) {
            if (why == null) {
                return quiet(ledger);
            }
            if (outcome.refused()) {
                return giveUp(ledger.without(machine), machine.name() + " was refused: " + why, now);
            }
            return fail(
                    ledger,
                    machine.name() + " may not have been created, because the request to the provider failed (" + why
                            + "). If the machine does not join the cluster in time, it will be removed");
        }
        if (why != null) {
            removalTried.put(machine, now);
            return fail(ledger, machine.name() + " cannot be removed and may still cost money: " + why);
        }
        if (removalTried.containsKey(machine)) {
            failure = Optional.empty();
        }
        return machine.state() == State.REMOVED
                ? quiet(ledger.without(machine))
                : step(ledger.with(machine, State.REMOVED), info("machine-removed", machine.name() + " is removed"));
    }

    private Optional<Step> add(Ledger ledger, List<Machine> own, List<Member> members, long now) {
        int failures = ledger.failures().getOrDefault(group.name(), 0);
        if (failures > 0 && now - failed < ORDER_RETRY.after(failures).toMillis()) {
            return Optional.empty();
        }
        long absent = own.stream()
                .filter(machine -> machine.state() != State.REMOVED && !isPresent(machine, members))
                .count();
        if (members.size() + absent >= group.max() || ledger.machines().size() >= Ledger.MAX_MACHINES) {
            return limit(ledger, warning("scaling-limited", demand.reason() + ", but max is reached"));
        }
        changed = now;
        if (dryRun) {
            return Optional.of(step(ledger, info("scaling-dry-run", "would add a machine: " + demand.reason())));
        }
        String name = MachineOrder.newName(group.application().isPresent(), random);
        Machine machine = new Machine(name, group.name(), State.ORDERED);
        return Optional.of(new Step(
                ledger.with(machine, State.ORDERED),
                Optional.of(info("machine-ordered", "adds " + name + ": " + demand.reason())),
                Optional.of(new Call(machine, ledger.version().term()))));
    }

    private Optional<Step> drain(Ledger ledger, List<Machine> own, List<Member> members, long now) {
        Optional<Machine> newest = own.stream()
                .filter(machine -> machine.state() == State.RUNNING && isPresent(machine, members))
                .reduce((older, newer) -> newer);
        if (has(own, State.DRAINING) || (newest.isEmpty() && !dryRun)) {
            return Optional.empty();
        }
        changed = now;
        if (dryRun) {
            String text =
                    newest.map(machine -> "would remove " + machine.name()).orElse("could remove a machine");
            return Optional.of(step(ledger, info("scaling-dry-run", text + ": " + demand.reason())));
        }
        return newest.map(machine -> step(
                ledger.with(machine, State.DRAINING),
                info("machine-draining", "drains " + machine.name() + ": " + demand.reason())));
    }

    private Optional<Step> limit(Ledger ledger, ClusterEvent event) {
        boolean reported = limitReported;
        limitReported = true;
        return reported ? Optional.empty() : Optional.of(step(ledger, event));
    }

    private Step giveUp(Ledger ledger, String why, long now) {
        failed = now;
        return fail(ledger.withFailures(group.name(), ledger.failures().getOrDefault(group.name(), 0) + 1), why);
    }

    private Step fail(Ledger ledger, String why) {
        failure = Optional.of(why);
        return step(ledger, warning("machine-failed", why));
    }

    /**
     * Returns the members with the machine's name. There may be several, such as the old and new process after a
     * restart, or another member that claims the name.
     */
    private static Stream<Member> named(Machine machine, List<Member> members) {
        return members.stream().filter(member -> member.name().equals(machine.name()));
    }

    private static boolean isPresent(Machine machine, List<Member> members) {
        return named(machine, members).findAny().isPresent();
    }

    private static boolean has(List<Machine> machines, State state) {
        return machines.stream().anyMatch(machine -> machine.state() == state);
    }

    private static boolean isOver(long start, Duration time, long now) {
        return now - start >= time.toMillis();
    }

    private static Step step(Ledger ledger, ClusterEvent event) {
        return new Step(ledger, Optional.of(event), Optional.empty());
    }

    private static Step quiet(Ledger ledger) {
        return new Step(ledger, Optional.empty(), Optional.empty());
    }

    private ClusterEvent info(String kind, String message) {
        return new ClusterEvent(Severity.INFO, kind, ClusterEvent.Target.named(group.name()), message);
    }

    private ClusterEvent warning(String kind, String message) {
        return new ClusterEvent(Severity.WARNING, kind, ClusterEvent.Target.named(group.name()), message);
    }
}
