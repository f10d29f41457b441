package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Chooses the applications that fit into the heap, before the planner spends memory on them. The choice follows from
 * the present definitions alone.
 *
 * <p>The machines take turns, so the one that offers the most loses first. Each machine's protected applications come
 * before its others, and then the name decides. An application is taken or left out with all its definitions. If a
 * protected one is left out, so is everything that {@linkplain ProtectedHosts might inherit} from it.
 */
final class HeapLimit {
    /** Heap for an application with its counters and history, for an endpoint, and for a route. Measured and rounded up. */
    static final long APPLICATION_BYTES = 7_500;

    static final long ENDPOINT_BYTES = 10_000;
    static final long ROUTE_BYTES = 900;

    private final long limitBytes;
    private final long wantedBytes;
    private final Map<String, List<Definition>> admitted;
    private final Map<String, List<Definition>> excess = new TreeMap<>();

    /** The applications that are left out because they might inherit from a machine whose announcement is not read. */
    private final Set<String> belowUnread = new HashSet<>();

    HeapLimit(Collection<Definition> definitions, PlanSettings settings) {
        limitBytes = settings.heapLimitBytes();
        admitted = byName(definitions);
        wantedBytes = admitted.values().stream().mapToLong(HeapLimit::bytesOf).sum();
        var unseen = new ProtectedHosts(settings.policy().claims().defaults());
        settings.unreadHosts().forEach(unseen::add);
        // These come first, so that they take no room from the others.
        unseen.findHeirs(admitted).forEach(name -> {
            leaveOut(name);
            belowUnread.add(name);
        });
        if (wantedBytes > limitBytes) {
            leaveOutExcess(unseen);
        }
    }

    static Map<String, List<Definition>> byName(Collection<Definition> definitions) {
        Map<String, List<Definition>> byName = new HashMap<>();
        definitions.forEach(
                definition -> byName.computeIfAbsent(definition.application().name(), name -> new ArrayList<>(1))
                        .add(definition));
        return byName;
    }

    private static long bytesOf(List<Definition> named) {
        long endpoints = 0;
        long routes = 0;
        for (Definition definition : named) {
            Application application = definition.application();
            endpoints += Math.max(1, definition.addresses().size());
            routes = Math.max(
                    routes,
                    (long) Math.max(1, application.domains().size())
                            * Math.max(1, application.paths().size()));
        }
        return APPLICATION_BYTES + endpoints * ENDPOINT_BYTES + routes * ROUTE_BYTES;
    }

    private void leaveOutExcess(ProtectedHosts unseen) {
        long freeBytes = limitBytes;
        for (Turn turn : turns(unseen)) {
            if (turn.bytes() <= freeBytes) {
                freeBytes -= turn.bytes();
            } else {
                leaveOut(turn.name()).forEach(unseen::add);
            }
        }
        unseen.findHeirs(admitted).forEach(this::leaveOut);
    }

    private List<Definition> leaveOut(String name) {
        List<Definition> definitions = admitted.getOrDefault(name, List.of());
        admitted.remove(name);
        excess.put(name, definitions);
        return definitions;
    }

    /** @param shareBytes what the machine of an application has taken once that application has had its turn */
    private record Turn(String name, long bytes, long shareBytes) {}

    private List<Turn> turns(ProtectedHosts unseen) {
        Map<Boolean, List<String>> byProtection = admitted.keySet().stream()
                .sorted()
                .collect(Collectors.partitioningBy(
                        name -> admitted.getOrDefault(name, List.of()).stream().anyMatch(unseen::isProtected)));
        Map<String, Long> shares = new HashMap<>();
        List<Turn> turns = new ArrayList<>();
        for (boolean isProtected : List.of(true, false)) {
            for (String name : byProtection.getOrDefault(isProtected, List.of())) {
                List<Definition> definitions = admitted.getOrDefault(name, List.of());
                long bytes = bytesOf(definitions);
                long share = Long.MAX_VALUE;
                for (String machine : machinesOf(definitions)) {
                    share = Math.min(share, shares.merge(machine, bytes, Long::sum));
                }
                turns.add(new Turn(name, bytes, share));
            }
        }
        turns.sort(Comparator.comparingLong(Turn::shareBytes));
        return turns;
    }

    /** All leases count as one machine, and so do the shared documents. */
    private static Set<String> machinesOf(List<Definition> definitions) {
        return definitions.stream()
                .map(Definition::source)
                .map(source -> source.machine().isEmpty() ? " " + source.kind() : source.machine())
                .collect(Collectors.toSet());
    }

    List<Definition> admitted() {
        return admitted.values().stream().flatMap(List::stream).toList();
    }

    /** Returns the definitions that are left out, sorted by name. */
    List<Definition> excess() {
        return excess.values().stream().flatMap(List::stream).toList();
    }

    boolean leavesOut(String name) {
        return excess.containsKey(name);
    }

    /** Returns whether these definitions need more memory than some others did, at the cost of an application. */
    boolean displacesMoreThan(HeapLimit before) {
        return wantedBytes > before.wantedBytes && !before.excess.keySet().containsAll(excess.keySet());
    }

    /** Reports one problem for each source, because thousands of problems would need the memory that is lacking. */
    void report(Findings findings) {
        excess().stream()
                .collect(Collectors.groupingBy(definition -> List.of(
                        definition.source().handle(),
                        belowUnread.contains(definition.application().name()))))
                .values()
                .forEach(ofSource -> findings.add(
                        ofSource.get(0),
                        problem(ofSource.stream()
                                .map(definition -> definition.application().name())
                                .distinct()
                                .toList())));
    }

    Problem problem(List<String> names) {
        if (belowUnread.contains(names.get(0))) {
            return RegistryProblem.PROTECTION_NOT_READ.about(names.get(0), arg("names", Findings.listed(names)));
        }
        return RegistryProblem.TOO_MANY_APPLICATIONS.about(
                names.get(0),
                arg("names", Findings.listed(names)),
                arg("limit", limitBytes / (APPLICATION_BYTES + ENDPOINT_BYTES + ROUTE_BYTES)));
    }
}
