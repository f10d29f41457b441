package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.Route;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies the {@linkplain Guard guards} for one round of the planner, or for one command: which of them a definition
 * must satisfy, and which definition may change them. {@link GuardRule} compares one definition with one guard.
 */
final class Guards {

    /** Maximum number of ended filters that a child announces for an application. The newest come first. */
    private static final int MAX_EXPORTED_HASHES = 16;

    private final RegistryPolicy policy;
    private final GuardStore store;

    /** The accepted definitions of each route. */
    private final Map<Route, List<Candidate>> definitions = new HashMap<>();

    /** The guarded routes by kind, for finding conflicts between protocols. */
    private final Map<Route.Kind, List<Route>> byKind = new EnumMap<>(Route.Kind.class);

    /** The routes that have entries of an application, by its name. */
    private final Map<String, Set<Route>> byApplication = new HashMap<>();

    /** Caches {@link #carried}, which is needed for each route of a candidate. */
    private final Map<Candidate, List<Protection>> carried = new IdentityHashMap<>();

    /** The routes that have a guard or may get one. */
    private final Set<Route> reserved = new HashSet<>();

    Guards(Collection<Guard> stored, RegistryPolicy policy, List<Candidate> accepted) {
        this.policy = policy;
        this.store = new GuardStore(stored, policy.claims());
        for (Guard guard : store.all()) {
            Route route = guard.route();
            guard.protections()
                    .forEach(entry -> byApplication
                            .computeIfAbsent(entry.application(), name -> new HashSet<>())
                            .add(route));
            if (!guard.hasEnded()) {
                reserved.add(route);
                byKind.computeIfAbsent(route.kind(), kind -> new ArrayList<>()).add(route);
            }
        }
        byKind.values().forEach(routes -> routes.sort(Route.ORDER));
        for (Candidate candidate : accepted) {
            candidate
                    .routes()
                    .forEach(route -> definitions
                            .computeIfAbsent(route, first -> new ArrayList<>(1))
                            .add(candidate));
        }
    }

    Guard of(Route route) {
        return store.get(route);
    }

    /** Returns the route that a stored guard has on this load balancer. */
    Route resolved(Route saved) {
        return store.resolved(saved);
    }

    /** Returns a route as a stored guard names it. */
    Route storable(Route route) {
        return store.storable(route);
    }

    /** Returns the routes whose guards have not ended, in order. */
    List<Route> routes() {
        return store.all().stream()
                .filter(guard -> !guard.hasEnded())
                .map(Guard::route)
                .sorted(Route.ORDER)
                .toList();
    }

    /** Returns the guards that differ from the stored guards, sorted by route. */
    List<Guard> changes() {
        return store.changes();
    }

    // ---- Holding back: a definition must satisfy each guard whose requests it would get.

    /**
     * The protection that is missing on a guarded route.
     */
    record Requirement(Route route, List<Protection> lost) {
        /** Returns the name under which the route was served. */
        String application() {
            return lost.get(0).application();
        }

        /** Returns the filters and their layers, in the operator's words. */
        String protection() {
            return ProtectionText.of(lost);
        }
    }

    /** Returns what a guarded route asks of a definition that has nothing. */
    Requirement requirement(Route route) {
        return new Requirement(route, of(route).inForce());
    }

    /** Returns the protection that a candidate lacks on a route, in whole or for some paths. */
    Optional<Requirement> loss(Candidate candidate, Route route) {
        if (byApplication.isEmpty()) {
            return Optional.empty();
        }
        Offer offer = offer(candidate, route);
        return Stream.concat(rivals(route).map(store::get), Stream.of(guardFor(candidate, route)))
                .map(guard -> new Requirement(guard.route(), new GuardRule(guard, offer).lost()))
                .filter(required -> !required.lost().isEmpty())
                .findFirst();
    }

    /** Returns the loss that keeps a candidate from a route. A loss for some paths does not, and a redirect exposes nothing. */
    Optional<Requirement> obstacle(Candidate candidate, Route route) {
        return loss(candidate, route)
                .filter(required -> !candidate.onlyRedirects())
                .filter(required -> route.kind() != Route.Kind.HTTP
                        || !required.route().equals(route)
                        || required.lost().stream()
                                .anyMatch(entry -> entry.coverage().spans(route)));
    }

    /** Returns the protection that only the key {@code public} of a limited machine keeps from a route. It may be none. */
    Requirement lossForOthers(Candidate limited, Route route) {
        List<Protection> lost = new GuardRule(of(route), limited.offer().withoutPublic()).lost();
        return new Requirement(
                route, lost.stream().filter(entry -> !entry.limited()).toList());
    }

    /** The key {@code public} is ignored while another present definition protects the route. */
    private Offer offer(Candidate candidate, Route route) {
        Offer offer = candidate.offer();
        boolean isOverruled = offer.publicMillis().isPresent()
                && definitionsOf(route).stream()
                        .anyMatch(other -> other.isPresent() && other.offer().protectsMoreThan(offer));
        return isOverruled ? offer.withoutPublic() : offer;
    }

    /** The domains and ports of one application are one site, so its protection follows it to any other route. */
    Guard guardFor(Candidate candidate, Route route) {
        return of(route).with(carried.computeIfAbsent(candidate, this::carried));
    }

    /** Returns the entries that follow an application from any of its routes to the others. */
    List<Protection> carried(Candidate candidate) {
        Set<Route> routes = byApplication.get(candidate.name());
        if (routes == null) {
            return List.of();
        }
        long reopened = candidate.routes().stream()
                .mapToLong(route -> of(route).reopenedMillis())
                .max()
                .orElse(0);
        List<Protection> entries = routes.stream()
                .filter(candidate.source()::allows)
                .flatMap(route -> of(route).protections().stream())
                .filter(entry -> entry.application().equals(candidate.name()))
                .toList();
        return Guard.of(candidate.routes().get(0), entries).inForce().stream()
                .filter(entry -> entry.timeMillis() > reopened)
                .filter(entry -> entry.layer() == Layer.OVERRIDE
                        || entry.limited() == candidate.source().isLimited())
                // Before state format 4, an application could leave its protection behind on purpose.
                .filter(entry -> entry.kind() != Restriction.Kind.UNKNOWN
                        || entry.timeMillis() > candidate.definition().timeMillis())
                .toList();
    }

    /** Returns the guarded routes of other protocols whose traffic a route would receive. */
    Stream<Route> rivals(Route route) {
        return byKind.entrySet().stream()
                .filter(kind -> kind.getKey() != route.kind())
                .flatMap(kind -> kind.getValue().stream())
                .filter(other -> ListenPort.of(route).equals(ListenPort.of(other))
                        && (route.kind().takesWholePort()
                                || other.kind().takesWholePort()
                                || route.host().equals(other.host())));
    }

    /** Returns whether any guard could keep a definition from the route. */
    boolean concerns(Route route) {
        return store.isGuarded(route) || rivals(route).anyMatch(store::isGuarded);
    }

    /** Returns the protection that a candidate lacks only because it is older than the guard. */
    List<Protection> outdated(Candidate candidate, Route route) {
        Guard guard = guardFor(candidate, route);
        if (guard.hasEnded()) {
            return List.of();
        }
        Offer offer = offer(candidate, route);
        List<Protection> lost = new ArrayList<>(new GuardRule(guard, offer).lost());
        lost.removeAll(new GuardRule(guard, offer.savedAgain()).lost());
        return lost;
    }

    /** Returns how to accept a candidate if it is older than the route's guard, or else an empty string. */
    String adviceOnAge(Candidate candidate, Route route) {
        return outdated(candidate, route).isEmpty() ? "" : ProtectionText.olderFile(candidate.definition());
    }

    /**
     * Returns whether the requests of a guarded route that nobody defines may go to the application that covers it.
     * Another application's protection for its whole site replaces nothing, because the path may have been meant for fewer
     * users.
     */
    boolean passToCovering(Route route, MergedApplication application) {
        Candidate covering = application.first();
        Guard guard = of(route);
        boolean isOwn = guard.application().equals(covering.name());
        Offer offer = coveringOffer(route, covering);
        var rule = new GuardRule(guard, offer);
        if (!rule.lost().isEmpty()) {
            return false;
        }
        if (!covering.isDormant() && (isOwn || !offer.protections().isEmpty())) {
            store.put(rule.afterServing(false));
        }
        return true;
    }

    /** Returns what counts for a route that a definition only covers. */
    Offer coveringOffer(Route route, Candidate covering) {
        return of(route).application().equals(covering.name())
                ? covering.offer()
                : covering.offer()
                        .withoutPublic()
                        .withOnly(offered -> offered.coverage().paths().stream()
                                .anyMatch(path ->
                                        Admission.withoutTrailingSlash(path).equals(route.path())));
    }

    // ---- Recording: only the served definition changes a guard.

    /** Reserves room for the guards that a candidate needs, and returns false if the table is full. */
    boolean reserve(Candidate candidate) {
        if (candidate.offer().protections().isEmpty() || reserved.containsAll(candidate.routes())) {
            return true;
        }
        List<Route> added = candidate.routes().stream()
                .filter(route -> !reserved.contains(route))
                .toList();
        return reserved.size() + added.size() <= limitFor(candidate) && reserved.addAll(added);
    }

    /** Guards outlast a revocation, so limited credentials must leave room for the operator. */
    static int limitFor(Candidate candidate) {
        return candidate.source().isLimited() ? Guard.MAX_ROUTES / 2 : Guard.MAX_ROUTES;
    }

    /**
     * Records that an application serves a route, to which {@link #obstacle} has admitted it. A container that does not
     * answer can only create a guard, so that the operator can go back to its predecessor.
     *
     * @param absent the applications that are absent or stopped. A stand-in leaves their guards as they are, so that
     *     they get their routes back after a restart
     */
    void recordServed(Route route, MergedApplication application, Set<String> absent) {
        Candidate first = application.first();
        Guard guard = guardFor(first, route);
        if (guard.hasEnded() && first.offer().protections().isEmpty()) {
            return;
        }
        boolean isStandIn =
                absent.contains(guard.application()) && !guard.application().equals(first.name());
        if (application.rollout().plan().keepsWaiting(first.version())
                || (concerns(route) && (first.isDormant() || isStandIn))
                || (first.onlyRedirects() && loss(first, route).isPresent())) {
            return;
        }
        Offer offer = offer(first, route);
        List<Protection> current = offer.protections().stream()
                .filter(offered -> first.isPresent() || offered.timeMillis() >= guard.reopenedMillis())
                .toList();
        if (current.size() < offer.protections().size()) {
            // Only a present definition says that its filters still hold after the route has been reopened.
            store.put(guard.with(current));
            return;
        }
        boolean othersSayPublic = definitionsOf(route).stream()
                .anyMatch(other -> other.offer().publicMillis().isPresent()
                        && !first.definition().succeeds(other.definition()));
        store.put(new GuardRule(guard, offer).afterServing(othersSayPublic || first.saysPublic()));
        store.setRequestedPort(route, first.application().listenPort());
    }

    /** See {@link Guard#sharesServer}. */
    void recordSharedServer(Route route) {
        if (store.isGuarded(route)) {
            store.put(of(route).withSharedServer());
        }
    }

    boolean sharesServer(Route route) {
        return store.isGuarded(route) && of(route).sharesServer();
    }

    /** See {@link Guard#heirs}. */
    void recordHeir(Route route, Guard.Heir heir) {
        if (store.isGuarded(route) && !of(route).heirs().contains(heir)) {
            store.put(of(route).withHeir(heir));
        }
    }

    /** See {@link Guard#offline}. */
    void recordOffline(Route route, String name) {
        store.put(of(route).withOffline(new Guard.Mark(name, policy.shared().overrideMillis(name))));
    }

    // ---- Ending: by a command, the console or the API.

    /** Applies the endings that a definition brings from its machine. */
    void applyEndingsOf(Candidate candidate) {
        Source source = candidate.source();
        for (Ending ending : candidate.application().origin().endings()) {
            end(
                    candidate.name(),
                    List.of(candidate),
                    ending,
                    source::allows,
                    entry ->
                            mayEnd(source, entry) && !candidate.offer().hashes().contains(entry.hash()));
        }
    }

    /**
     * Ends an application's entries.
     *
     * @param named the definitions of the application
     * @param permitted selects the entries that the ending may concern
     */
    void end(
            String name,
            List<Candidate> named,
            Ending ending,
            Predicate<Route> allowed,
            Predicate<Protection> permitted) {
        Set<Route> defined = new HashSet<>();
        Map<Route, Guard> concerned = new HashMap<>();
        byApplication.getOrDefault(name, Set.of()).forEach(route -> concerned.put(route, of(route)));
        for (Candidate candidate : named) {
            defined.addAll(candidate.routes());
            candidate.routes().forEach(route -> concerned.put(route, guardFor(candidate, route)));
        }
        concerned.keySet().removeIf(allowed.negate());
        concerned.forEach((route, guard) -> store.put(of(route)
                .with(guard.inForce().stream()
                        .filter(entry -> entry.timeMillis() <= ending.millis() && permitted.test(entry))
                        .filter(entry -> ending.hashes().contains(entry.hash())
                                || (ending.hashes().contains(Ending.LOST) && defined.contains(route)))
                        .map(entry -> entry.endedAt(entry.timeMillis()))
                        .toList())));
        carried.clear();
    }

    /** Returns whether a machine can end an entry without asking at a load balancer. */
    static boolean mayEnd(Source machine, Protection entry) {
        return entry.layer() != Layer.OVERRIDE && (entry.limited() || !machine.isLimited());
    }

    /** Returns whether a backend can end all entries of a route. */
    boolean mayEnd(Source machine, Route route) {
        return withCarried(route).inForce().stream().allMatch(entry -> mayEnd(machine, entry));
    }

    List<Candidate> definitionsOf(Route route) {
        return definitions.getOrDefault(route, List.of());
    }

    private Guard withCarried(Route route) {
        return definitionsOf(route).stream()
                .map(candidate -> guardFor(candidate, route))
                .reduce(of(route), Guard::merge);
    }

    /** Ends a route's guard. An absent definition would keep the route, so that is removed too. */
    void reopen(Route route, Instant now) {
        Guard guard = withCarried(route);
        store.put(guard.reopened(now.toEpochMilli()).withRemoval(guard.application(), now.toEpochMilli()));
    }

    /** Records that the absent application of a route has been removed. Its guard stays. */
    void remove(Route route, String application, Instant now) {
        store.put(of(route).withRemoval(application, now.toEpochMilli()));
    }

    /** Returns what a parent load balancer needs in order to follow the guards of a served application. */
    List<Ending> endingsFor(Candidate served, long millis) {
        Set<String> inForce =
                served.restrictions(policy).stream().map(Restriction::hash).collect(Collectors.toSet());
        List<Guard> guards = served.routes().stream().map(this::of).toList();
        List<String> gone = guards.stream()
                .flatMap(guard -> guard.protections().stream())
                .map(Protection::hash)
                .filter(hash -> !inForce.contains(hash))
                .distinct()
                .limit(MAX_EXPORTED_HASHES)
                .toList();
        long reopened = guards.stream().mapToLong(Guard::reopenedMillis).max().orElse(0);
        return List.of(
                new Ending(gone, millis), new Ending(reopened == 0 ? List.of() : List.of(Ending.LOST), reopened));
    }
}
