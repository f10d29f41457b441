package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Route;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
        Map<Route, String> names = new HashMap<>();
        guards.routes().forEach(route -> names.put(route, guards.of(route).application()));
        plan.routes().lacking().forEach((route, lost) -> names.putIfAbsent(route, lost.application()));
        plan.routes().unserved().forEach((route, lost) -> names.putIfAbsent(route, lost.application()));
        Map<Route, PortableGuard> exported = new HashMap<>();
        names.forEach((route, name) -> exported.put(guards.storable(route), portable(route, name)));
        return exported;
    }

    private PortableGuard portable(Route route, String application) {
        Set<String> following = keysOf(definitions.getOrDefault(application, List.of()).stream()
                .flatMap(candidate -> followers(candidate).stream())
                .toList());
        // A key that has failed to open the route would seem to be new on another machine.
        boolean ignoresPublic = isClosed(route)
                && guards.definitionsOf(route).stream()
                        .anyMatch(candidate -> candidate.offer().publicMillis().isPresent());
        List<PortableGuard.Demand> demands = Guard.of(route, entriesOf(route)).inForce().stream()
                .map(entry -> ignoresPublic ? entry.withDespitePublic(true) : entry)
                .map(entry -> PortableGuard.Demand.of(entry, !following.contains(entry.key())))
                .sorted(Comparator.comparing(PortableGuard.Demand::toString))
                .toList();
        Guard guard = guards.of(route);
        return new PortableGuard(application, demands, guard.sharesServer(), guard.heirs());
    }

    private boolean isClosed(Route route) {
        return plan.routes().unserved().containsKey(route)
                || plan.routes().lacking().containsKey(route);
    }

    /**
     * Returns entries that have the same effect as a route's guard, even without their times. Those that are replaced are
     * left out. A filter that is too old to replace one is added, because it would seem to be new on another machine.
     */
    private List<Protection> entriesOf(Route route) {
        Optional<GuardRule> ofClaimant = Optional.ofNullable(
                        plan.routes().served().get(route))
                .map(MergedApplication::first)
                .or(() -> Optional.ofNullable(plan.routes().heldBack().get(route)))
                .map(candidate -> new GuardRule(guards.guardFor(candidate, route), candidate.offer()));
        Optional<GuardRule> rule = ofClaimant.or(() -> plan.routes()
                .fallback(route)
                .map(covering -> new GuardRule(guards.of(route), guards.coveringOffer(route, covering.first()))));
        return rule.map(known -> Stream.concat(known.unreplaced().stream(), known.successors().stream())
                        .toList())
                .orElseGet(() -> guards.of(route).inForce());
    }

    /** Returns the entries that a definition would take along to another route. */
    private List<Protection> followers(Candidate candidate) {
        Guard carried = Guard.of(candidate.routes().get(0), guards.carried(candidate));
        return new GuardRule(carried, candidate.offer()).unreplaced();
    }

    /** Returns what an exported guard adds. It ends nothing, and does not bring back what the operator has ended here. */
    public Optional<Restored> restoring(Route route, PortableGuard exported) {
        Guard present = guards.of(guards.resolved(route));
        boolean isReopened = present.reopenedMillis() > 0 && present.removal().isPresent();
        List<Protection> entries = exported.protection().stream()
                .map(demand -> demand.toEntry(exported.application()))
                .filter(entry -> !isReopened && !hasEndedKind(present, entry))
                .toList();
        boolean addsEntries = !keysOf(present.inForce()).containsAll(keysOf(entries));
        boolean addsLinks =
                !present.heirs().containsAll(exported.heirs()) || (exported.sharesServer() && !present.sharesServer());
        if (!addsEntries && (present.hasEnded() || !addsLinks)) {
            return Optional.empty();
        }
        Guard before = stored.getOrDefault(route, Guard.of(route, List.of()));
        var addition = new Guard(
                route,
                List.of(),
                before.reopenedMillis(),
                exported.sharesServer(),
                exported.heirs(),
                Optional.empty(),
                Optional.empty());
        // The entries that are here already become as old as the others, so that they do not replace those.
        return Optional.of(new Restored(before, before.merge(addition).with(entries)));
    }

    /** A filter may have been changed before it was ended, so an ending speaks for all filters of its kind. */
    private static boolean hasEndedKind(Guard guard, Protection entry) {
        return guard.protections().stream().anyMatch(known -> known.ended() && known.kind() == entry.kind());
    }

    private static Set<String> keysOf(List<Protection> entries) {
        return entries.stream().map(Protection::key).collect(Collectors.toSet());
    }
}
