package io.scrimplb.app.routing.planner;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.Set;
import java.util.HashSet;
import io.scrimplb.app.model.application.Route;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the guards of a plan for an export, and works out what an export adds to them. Routes are named as in stored
 * guards.
 */
public final class GuardTransfer {

    /** The change of one route's guard. */
    public record Restored(Guard before, Guard after) {
        /** Returns the guard that drops the change again. It does not count as the operator's reopening. */
        public Guard takenBack(Instant now) {
            // A definition that was served in the meantime may have added entries of its own.
            return before.hasEnded()
                    ? before.withReopenedMillis(Math.max(now.toEpochMilli(), before.latestMillis() + 1))
                    : before.withReopenedMillis(before.reopenedMillis() + 1);
        }
    }

    private final Plan plan;
    private final Guards guards;
    private final Map<String, List<Candidate>> definitions;
private final Map<Route, Guard> stored = new HashMap<>();

    public GuardTransfer(Plan plan, Collection<Guard> storedGuards) {
        this.plan = plan;
        this.guards = new Guards(
                storedGuards, plan.settings().policy(), plan.admission().accepted());
        this.definitions = plan.admission().accepted().stream().collect(Collectors.groupingBy(Candidate::name));
storedGuards.forEach(guard -> stored.put(guard.route(), guard));
    }

    /** Returns the guards in force, and those that keep a definition from a route that it has moved to. */
    public Map<Route, PortableGuard> exported() {
        Map<Route, PortableGuard> exported = new HashMap<>();
        Map<Route, Guards.Requirement> closed = new HashMap<>(plan.routes().lacking());
        closed.putAll(plan.routes().unserved());
        guards.routes().forEach(route -> exported.put(guards.storable(route), ofSatisfied(route)));
        closed.forEach((route, lost) -> exported.put(guards.storable(route), ofClosed(route, lost.application())));
        return exported;
    }

    /** A key {@code public} that has failed to open the route would seem to be new on another machine. */
    private PortableGuard ofClosed(Route route, String application) {
        boolean saysPublic = guards.definitionsOf(route).stream()
                .anyMatch(candidate -> candidate.offer().publicMillis().isPresent());
        return portable(guards.withCarried(route), application, saysPublic);
    }

    /** The site that covers a route needs the very same filters, unless the guard is its own. */
    private PortableGuard ofSatisfied(Route route) {
        Guard guard = guards.of(route);
        String application = plan.routes().served().containsKey(route)
                ? guard.application()
                : plan.routes().fallback(route).map(MergedApplication::name).orElse(guard.application());
        return portable(guard, application, false);
    }

    private PortableGuard portable(Guard guard, String application, boolean ignoresPublic) {
Set<String> carried = definitions.getOrDefault(application, List.of()).stream()
                .flatMap(candidate -> guards.carried(candidate).stream())
                .map(Protection::key)
                .collect(Collectors.toSet());
        List<PortableGuard.Demand> demands = guard.inForce().stream()
                .map(entry -> ignoresPublic ? entry.withDespitePublic(true) : entry)
                .map(entry -> PortableGuard.Demand.of(entry, !carried.contains(entry.key())))
                .distinct()
                .sorted(Comparator.comparing(PortableGuard.Demand::toString))
                .toList();
        return new PortableGuard(application, demands, guard.sharesServer(), guard.heirs());
    }

    /** Returns what an exported guard adds. It ends nothing, and does not bring back what the operator has ended here. */
    public Optional<Restored> restoring(Route route, PortableGuard exported) {
        Guard present = guards.of(guards.resolved(route));
        boolean isReopened = present.reopenedMillis() > 0 && present.removal().isPresent();
        List<Protection> added = exported.protection().stream().map(demand -> demand.toEntry(exported.application()))
                .filter(entry -> !isReopened && !isKnown(entry, present))
                .toList();
        boolean addsLinks =
                !present.heirs().containsAll(exported.heirs()) || (exported.sharesServer() && !present.sharesServer());
        if (added.isEmpty() && (present.hasEnded() || !addsLinks)) {
            return Optional.empty();
        }
        Guard before = stored.getOrDefault(route, Guard.of(route, List.of()));
        var addition = new Guard(
                route,
                added,
                before.reopenedMillis(),
                exported.sharesServer(),
                exported.heirs(),
                Optional.empty(),
                Optional.empty());
        return Optional.of(new Restored(before, before.merge(addition)));
    }

    /** An entry that has ended keeps no coverage, so it speaks for all entries of its kind. */
    private static boolean isKnown(Protection entry, Guard present) {
        return present.protections().stream()
                .filter(known -> known.ended() || known.layer() == entry.layer())
                .anyMatch(known -> known.restriction().covers(entry.restriction(), present.route()));
    }
}
