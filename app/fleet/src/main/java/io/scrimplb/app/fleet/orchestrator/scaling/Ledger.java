package io.scrimplb.app.fleet.orchestrator.scaling;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.fleet.orchestrator.actuator.MachineOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What one master leaves to the next. It has no times, because clocks differ: a new master starts all waits again.
 *
 * @param machines all that the orchestrator has ordered and not forgotten, the oldest first. It removes no others. A
 *     document without this list is refused, because to take it for an empty ledger would lose machines
 * @param failures orders in a row that came to nothing, by group
 * @param balancers the load balancers that the master knows, as {@code name@address}
 */
record Ledger(
        @JsonUnwrapped Version version,
        @JsonProperty(required = true) List<Machine> machines,
        Map<String, Integer> failures,
        Set<String> balancers) {
    static final Ledger EMPTY = new Ledger(new Version(0, 0), List.of(), Map.of(), Set.of());

    /** With {@link #MAX_BALANCERS}, so that a ledger fits in a message: 250 times 130 characters, and 200 times 120. */
    static final int MAX_MACHINES = 250;

    static final int MAX_BALANCERS = 200;

    /** @param term of the master that wrote it */
    record Version(
            @JsonInclude(NON_DEFAULT) long term,
            @JsonInclude(NON_DEFAULT) long serial) {
        boolean isAfter(Version other) {
            return term != other.term ? term > other.term : serial > other.serial;
        }
    }

    /** @param name unique; also its host name */
    record Machine(String name, String group, State state) {
        Machine {
            if (!MachineOrder.isName(name)) {
                throw new IllegalArgumentException("no orchestrator has named this machine");
            }
        }
    }

    enum State {
        /** The provider may or may not have been called. It is never called for this machine again. */
        ORDERED,
        RUNNING,
        /** Gets no new clients. */
        DRAINING,
        /** Is told to stop. */
        STOPPING,
        /** The provider is called until it succeeds. */
        REMOVING,
        /** The provider is called once more, later, in case that an order was still on its way. */
        REMOVED
    }

    Ledger {
        if (machines.size() > MAX_MACHINES) {
            throw new IllegalArgumentException("it has more than " + MAX_MACHINES + " machines");
        }
        machines = List.copyOf(machines);
        failures = Map.copyOf(failures);
        balancers = Set.copyOf(balancers);
    }

    List<Machine> machinesOf(String group) {
        return machines.stream().filter(each -> each.group().equals(group)).toList();
    }

    /** The same content as the next version. */
    Ledger next(long term) {
        return new Ledger(new Version(term, version.serial() + 1), machines, failures, balancers);
    }

    /** Adds a machine, or changes its state. */
    Ledger with(Machine machine, State state) {
        Map<String, Machine> all = new LinkedHashMap<>();
        machines.forEach(each -> all.put(each.name(), each));
        all.put(machine.name(), new Machine(machine.name(), machine.group(), state));
        return new Ledger(version, List.copyOf(all.values()), failures, balancers);
    }

    /** Adds the machines that only the other ledger has. */
    Ledger withMachinesOf(Ledger other) {
        Map<String, Machine> all = new LinkedHashMap<>();
        machines.forEach(each -> all.put(each.name(), each));
        other.machines.forEach(each -> all.putIfAbsent(each.name(), each));
        return new Ledger(version, all.values().stream().limit(MAX_MACHINES).toList(), failures, balancers);
    }

    Ledger without(Machine machine) {
        List<Machine> rest = new ArrayList<>(machines);
        rest.removeIf(each -> each.name().equals(machine.name()));
        return new Ledger(version, rest, failures, balancers);
    }

    Ledger withFailures(String group, int count) {
        Map<String, Integer> all = new HashMap<>(failures);
        all.put(group, count);
        return new Ledger(version, machines, all, balancers);
    }

    Ledger withBalancers(Set<String> known) {
        return new Ledger(version, machines, failures, known);
    }
}
