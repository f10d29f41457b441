package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.fleet.orchestrator.actuator.MachineOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What one master leaves to the next. It has no times, because clocks differ: a new master starts all waits again.
 *
 * @param machines all that the orchestrator has ordered and not forgotten, the oldest first. It removes no others
 * @param failures orders in a row that came to nothing, by group
 * @param balancers the load balancers that the master knows, as {@code name@address}
 */
record Ledger(Version version, List<Machine> machines, Map<String, Integer> failures, Set<String> balancers) {
    static final Ledger EMPTY = new Ledger(new Version(0, 0), List.of(), Map.of(), Set.of());

    /** With {@link #MAX_BALANCERS}, so that a ledger fits in a message: 250 times 130 characters, and 200 times 120. */
    static final int MAX_MACHINES = 250;

    static final int MAX_BALANCERS = 200;

    /** @param term of the master that wrote it */
    record Version(long term, long serial) {
        boolean isAfter(Version other) {
            return term != other.term ? term > other.term : serial > other.serial;
        }
    }

    /** @param name unique; also its host name */
    record Machine(String name, String group, State state) {}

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
        REMOVED;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    Ledger {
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

    ObjectNode toJson() {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("term", version.term()).put("serial", version.serial());
        ArrayNode list = json.putArray("machines");
        machines.forEach(machine -> list.addObject()
                .put("name", machine.name())
                .put("group", machine.group())
                .put("state", machine.state().label()));
        failures.forEach(json.putObject("failures")::put);
        balancers.stream().sorted().forEach(json.putArray("balancers")::add);
        return json;
    }

    /** @throws IllegalArgumentException if it is not a ledger. To take it for an empty one would lose machines */
    static Ledger of(JsonNode json) {
        if (!json.path("machines").isArray() || json.path("machines").size() > MAX_MACHINES) {
            throw new IllegalArgumentException("it has no usable list of machines");
        }
        List<Machine> machines = new ArrayList<>();
        for (JsonNode each : json.path("machines")) {
            String name = each.path("name").asText();
            if (!MachineOrder.isName(name)) {
                throw new IllegalArgumentException("it has a machine that no orchestrator has named");
            }
            State state = State.valueOf(each.path("state").asText().toUpperCase(Locale.ROOT));
            machines.add(new Machine(name, each.path("group").asText(), state));
        }
        Map<String, Integer> failures = new HashMap<>();
        json.path("failures").forEachEntry((group, count) -> failures.put(group, count.asInt()));
        return new Ledger(
                new Version(json.path("term").asLong(), json.path("serial").asLong()),
                machines,
                failures,
                json.path("balancers").valueStream().map(JsonNode::asText).collect(Collectors.toSet()));
    }
}
