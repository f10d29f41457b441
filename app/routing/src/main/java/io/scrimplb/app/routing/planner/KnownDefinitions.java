package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Route;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The definitions that a load balancer had when it met another, whose settings may protect all further definitions.
 * Immutable.
 *
 * @param keys one for each definition. A key survives edits, restarts and re-created containers
 */
public record KnownDefinitions(Set<String> keys) {

    public KnownDefinitions {
        keys = Set.copyOf(keys);
    }

    public static KnownDefinitions of(Collection<Definition> definitions) {
        return new KnownDefinitions(
                definitions.stream().map(KnownDefinitions::key).collect(Collectors.toSet()));
    }

    /** The key has the address, because two machines can have one name. */
    private static String key(Definition definition) {
        InetAddress address = definition.source().address();
        return String.join(
                " ",
                definition.application().name(),
                address == null ? "" : address.getHostAddress(),
                definition.identity());
    }

    boolean has(Candidate candidate) {
        return keys.contains(key(candidate.definition()));
    }

    /** Returns the routes that the known definitions among these ask for. */
    Set<Route> routesAmong(List<Candidate> candidates) {
        return candidates.stream()
                .filter(this::has)
                .flatMap(candidate -> candidate.routes().stream())
                .collect(Collectors.toSet());
    }

    /**
     * Leaves out the other definitions that would join or displace a known one, which thus keeps serving. One that adds
     * protection stays, because taking access away must always work.
     */
    List<Candidate> withoutRivals(List<Candidate> candidates) {
        Map<String, Candidate> byName = new HashMap<>();
        Map<Route, Candidate> byRoute = new HashMap<>();
        for (Candidate known :
                candidates.stream().filter(this::has).sorted(Candidate.ORDER).toList()) {
            byName.putIfAbsent(known.name(), known);
            known.routes().forEach(route -> byRoute.putIfAbsent(route, known));
        }
        Predicate<Candidate> isRival = candidate -> {
            List<Candidate> affected = Stream.concat(
                            Stream.ofNullable(byName.get(candidate.name())),
                            candidate.routes().stream().flatMap(route -> Stream.ofNullable(byRoute.get(route))))
                    .toList();
            return !affected.isEmpty()
                    && affected.stream().allMatch(known -> known.accessHashes().containsAll(candidate.accessHashes()));
        };
        return candidates.stream()
                .filter(candidate -> has(candidate) || !isRival.test(candidate))
                .toList();
    }
}
