package io.scrimplb.app.routing.planner;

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
    private final Map<Route, Guard> stored = new HashMap<>();

    public GuardTransfer(Plan plan, Collection<Guard> storedGuards) {
        this.plan = plan;
        this.guards = new Guards(
                storedGuards, plan.settings().policy(), plan.admission().accepted());
        storedGuards.forEach(guard -> stored.put(guard.route(), guard));
    }

    /** Returns the guards of the routes that are served with protection, or are closed for the lack of it. */
    public Map<Route, PortableGuard> exported() {
        Map<Route, PortableGuard> exported = new HashMap<>();
        guards.routes().stream()
                .filter(plan.routes().served()::containsKey)
                .forEach(route -> exported.put(guards.storable(route), portable(guards.of(route), false)));
        for (Route route : plan.closedRoutes().keySet()) {
            boolean saysPublic = guards.definitionsOf(route).stream()
                    .anyMatch(candidate -> candidate.offer().publicMillis().isPresent());
            exported.put(guards.storable(route), portable(guards.withCarried(route), saysPublic));
        }
        exported.values().removeIf(guard -> guard.protection().isEmpty());
        return exported;
    }

    /** @param ignoresPublic whether the key has failed to open the route. On another machine, it would seem to be new */
    private PortableGuard portable(Guard guard, boolean ignoresPublic) {
        List<PortableGuard.Demand> demands = guard.inForce().stream()
                .map(entry -> PortableGuard.Demand.of(ignoresPublic ? entry.withDespitePublic(true) : entry))
                .distinct()
                .sorted(Comparator.comparing(PortableGuard.Demand::toString))
                .toList();
        boolean left = guards.definitionsOf(guard.route()).stream()
                .noneMatch(candidate -> candidate.name().equals(guard.application()));
        return new PortableGuard(guard.application(), left, demands, guard.sharesServer(), guard.heirs());
    }

    /** Returns what an exported guard adds. It ends nothing, and does not bring back what the operator has ended here. */
    public Optional<Restored> restoring(Route route, PortableGuard exported) {
        Guard present = guards.of(guards.resolved(route));
        boolean isReopened = present.reopenedMillis() > 0 && present.removal().isPresent();
        List<Protection> added = exported.entries().stream()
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
