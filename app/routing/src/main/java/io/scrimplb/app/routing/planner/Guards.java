package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.planner.Guard.Layer;
import io.scrimplb.app.routing.planner.Guard.Protection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A working copy of the {@linkplain Guard guards}, for one round of the planner. It records them, holds definitions back,
 * and ends them, which are sentences 1 and 5 of "The rule of the guards" in {@code architecture.md}. {@link GuardRule}
 * compares one definition with one guard.
 */
final class Guards {

    /** Maximum number of sources that one guard names. The newest are kept. */
    private static final int MAX_SOURCES = 16;

    private static final Comparator<Protection> ORDER = Comparator.comparing(Protection::layer)
            .thenComparingLong(Protection::timeMillis)
            .thenComparingLong(Protection::configMillis)
            .thenComparing(Protection::source)
            .reversed();

    /** The guard of one route on this load balancer. */
    private static final class Entry {
        /** There are several stored guards if the default port has changed to a port that had its own guard. */
        private final List<Guard> stored = new ArrayList<>(1);

        private String application = "";
        private List<Protection> protections = new ArrayList<>();
        private boolean sharesServer;
        private boolean removed;
        private boolean reopened;

        /** See {@link Guard#replacedMillis}. */
        private long replacedMillis;

        /** The route as the served definition asks for it, or null if none has been recorded in this run. */
        private @Nullable Route requested;
    }

    private final RegistryPolicy policy;
    private final Map<Route, Entry> entries = new HashMap<>();

    /** The routes of the stored guards by kind, for finding conflicts between protocols. */
    private final Map<Route.Kind, List<Route>> byKind = new EnumMap<>(Route.Kind.class);

    /** The routes of the stored guards by the name of their application. */
    private final Map<String, List<Route>> byApplication = new HashMap<>();

    /** Caches {@link #unsatisfiedLaterGuards}, which is needed for each route of a candidate. */
    private final Map<Candidate, List<Route>> laterGuards = new IdentityHashMap<>();

    /** The routes that have a guard or may get one. */
    private final Set<Route> reserved = new HashSet<>();

    Guards(Collection<Guard> stored, RegistryPolicy policy) {
        this.policy = policy;
        for (Guard guard : stored) {
            Route route = resolved(guard.route());
            Entry entry = entry(route);
            if (entry.stored.isEmpty() || !guard.hasEnded()) {
                entry.application = guard.application();
            }
            entry.stored.add(guard);
            entry.protections.addAll(guard.protections());
            entry.sharesServer |= guard.sharesServer();
            entry.replacedMillis = Math.max(entry.replacedMillis, guard.replacedMillis());
            if (!guard.hasEnded() && reserved.add(route)) {
                byKind.computeIfAbsent(route.kind(), kind -> new ArrayList<>()).add(route);
                byApplication
                        .computeIfAbsent(guard.application(), name -> new ArrayList<>())
                        .add(route);
            }
        }
    }

    private Entry entry(Route route) {
        return entries.computeIfAbsent(route, absent -> new Entry());
    }

    private Route resolved(Route stored) {
        ClaimPolicy claims = policy.claims();
        if (stored.port() == Route.UNKNOWN_PORT) {
            return stored.withPort(claims.defaultListenPort());
        }
        boolean moves = !stored.kind().takesWholePort() && claims.tls().movesToHttps(stored.port());
        return moves ? stored.withPort(claims.tls().httpsPort()) : stored;
    }

    private Route storable(Route route) {
        boolean onDefaultPort = route.kind() == Route.Kind.HTTP
                && route.port() == policy.claims().defaultListenPort();
        return onDefaultPort ? route.withPort(Route.UNKNOWN_PORT) : route;
    }

    /** A port that the definition names does not follow the default port, even if the two are the same now. */
    private Route requested(Route route, Candidate candidate) {
        Integer named = candidate.application().listenPort();
        return named == null ? storable(route) : route.withPort(named);
    }

    // ---- Recording: a route that is served with protection gets a guard.

    /** Reserves room for the guards that a candidate needs, and returns false if the table is full. */
    boolean reserve(Candidate candidate) {
        if (!candidate.isProtected() || reserved.containsAll(candidate.routes())) {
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
     * Records that an application serves a route, to which {@link #obstacle} has admitted it.
     *
     * @param absent the applications that are absent or stopped. A stand-in leaves their guards as they are, so that
     *     they get their routes back after a restart
     */
    void recordServed(Route route, MergedApplication application, Set<String> absent) {
        Candidate first = application.first();
        if (!first.isProtected()
                || !isInService(first, route)
                || application.rollout().plan().keepsWaiting(first.version())) {
            return;
        }
        Entry entry = entry(route);
        if (isStandIn(first, entry, absent) || wasLiftedElsewhere(first, entry)) {
            return;
        }
        List<Protection> protections = withServed(entry, application);
        if (!protections.equals(entry.protections)) {
            entry.application = first.name();
            entry.protections = protections;
        }
        entry.requested = requested(route, first);
        if (GuardRule.isRestrictedBeyondDefaults(policy, first)) {
            entry.replacedMillis = Math.max(entry.replacedMillis, latest(first.protections()));
        }
    }

    /**
     * Visitors meet the filters of a starting container, and wait for it, so it sets a guard. It changes one only once it
     * answers, so that the operator can go back to its predecessor.
     */
    private boolean isInService(Candidate served, Route route) {
        return !served.isDormant() || (served.isStarting() && !concerns(route));
    }

    private static boolean isStandIn(Candidate served, Entry entry, Set<String> absent) {
        return !entry.protections.isEmpty()
                && absent.contains(entry.application)
                && !entry.application.equals(served.name());
    }

    /** Another load balancer has newer word from an absent machine. An override does not depend on that machine. */
    private static boolean wasLiftedElsewhere(Candidate served, Entry entry) {
        return !entry.stored.isEmpty()
                && entry.stored.stream().allMatch(Guard::hasEnded)
                && entry.application.equals(served.name())
                && served.source().isAbsent()
                && served.protectsItself();
    }

    /** Returns the served filters, once for each source that has set them, newest first. */
    private static List<Protection> withServed(Entry entry, MergedApplication application) {
        Candidate first = application.first();
        List<Protection> all = new ArrayList<>(entry.protections);
        all.removeIf(known -> first.protections().stream()
                .map(current -> toRecord(current, entry))
                .noneMatch(current ->
                        current.layer() == known.layer() && current.hash().equals(known.hash())));
        List<Protection> serving = application.members().stream()
                .flatMap(member -> member.protections().stream())
                .map(current -> toRecord(current, entry))
                .toList();
        if (!all.containsAll(serving)) {
            // A source that a later one has replaced can no longer lift the guard. Later sources stay, because another
            // load balancer may serve them, and the two would keep overwriting each other's guard.
            all.removeIf(known -> known.timeMillis() < first.definition().timeMillis());
            all.addAll(0, serving);
        }
        all.sort(ORDER);
        Set<String> sources = new HashSet<>();
        all.removeIf(protection -> !sources.add(protection.source()) || sources.size() > MAX_SOURCES);
        return all;
    }

    /**
     * Keeps an older state of a source from turning its guard's time back, which would let any state in between lift the
     * guard. An older override changes nothing, because another load balancer may serve the newer one.
     */
    private static Protection toRecord(Protection served, Entry entry) {
        for (Protection known : entry.protections) {
            if (known.source().equals(served.source())) {
                boolean stays = known.timeMillis() > served.timeMillis()
                        && (served.layer() == Layer.OVERRIDE || served.hash().equals(known.hash()));
                return stays ? known : served.noOlderThan(known);
            }
        }
        return served;
    }

    /** Records that a served route shares its server, for as long as its guard lasts; see {@link Guard#sharesServer}. */
    void recordSharedServer(Route route) {
        entry(route).sharesServer = true;
    }

    boolean sharesServer(Route route) {
        Entry entry = entries.get(route);
        return entry != null && entry.sharesServer && !entry.protections.isEmpty();
    }

    // ---- Holding back: a definition must satisfy each guard whose requests it would get.

    /**
     * What a guard asks for.
     *
     * @param route the guarded route
     * @param application the name under which that route was served
     * @param protection the access filters and their places, in the operator's words
     */
    record Requirement(Route route, String application, String protection, List<Restriction> restrictions) {}

    Requirement requirement(Route route) {
        Entry entry = entry(route);
        return new Requirement(
                route,
                entry.application,
                ProtectionText.of(entry.protections),
                entry.protections.stream()
                        .map(recorded ->
                                Restriction.unknown(Restriction.Layer.DEFINITION, recorded.hash(), recorded.summary()))
                        .toList());
    }

    /** Returns the requirement of the guard that keeps a candidate from a route, if any. */
    Optional<Requirement> obstacle(Candidate candidate, Route route) {
        return guardsOf(candidate, route).stream()
                .filter(guarded -> !unmet(candidate, guarded).isEmpty())
                .findFirst()
                .map(this::requirement);
    }

    private List<Protection> unmet(Candidate candidate, Route guarded) {
        return rule(candidate, entry(guarded)).unmet();
    }

    private GuardRule rule(Candidate candidate, Entry entry) {
        return new GuardRule(policy, candidate, entry.application, List.copyOf(entry.protections));
    }

    /**
     * Returns the routes of the guards that {@link #obstacle} considers. A definition that is older than the protection of
     * its application must also satisfy the guards of the routes that the application has had since.
     */
    List<Route> guardsOf(Candidate candidate, Route route) {
        List<Route> guarded = affectedRoutes(route);
        guarded.addAll(laterGuards.computeIfAbsent(candidate, this::unsatisfiedLaterGuards));
        return guarded;
    }

    /** Returns the route if it has a guard, and the guarded routes of other protocols whose traffic it would receive. */
    List<Route> affectedRoutes(Route route) {
        List<Route> affected = new ArrayList<>(1);
        if (entries.containsKey(route)) {
            affected.add(route);
        }
        byKind.forEach((kind, routes) -> {
            if (kind != route.kind()) {
                routes.stream().filter(other -> overlap(route, other)).forEach(affected::add);
            }
        });
        return affected;
    }

    /** Returns whether two routes of different kinds would compete for the same connections. */
    static boolean overlap(Route first, Route second) {
        return first.kind() != second.kind()
                && ListenPort.of(first).equals(ListenPort.of(second))
                && (first.kind().takesWholePort()
                        || second.kind().takesWholePort()
                        || first.host().equals(second.host()));
    }

    private List<Route> unsatisfiedLaterGuards(Candidate candidate) {
        Set<Route> own = new HashSet<>(candidate.routes());
        List<Route> found = new ArrayList<>();
        for (Route route : byApplication.getOrDefault(candidate.name(), List.of())) {
            if (!own.contains(route)
                    && unmet(candidate, route).stream()
                            .anyMatch(required -> predates(candidate.definition(), required))) {
                found.add(route);
            }
        }
        return found;
    }

    private static boolean predates(Definition definition, Protection recorded) {
        return definition.timeMillis() < recorded.timeMillis()
                && (recorded.layer() == Layer.OVERRIDE || recorded.source().equals(definition.identity()));
    }

    /** Returns whether any guard could keep a definition from the route. */
    boolean concerns(Route route) {
        return affectedRoutes(route).stream().map(this::entry).anyMatch(entry -> !entry.protections.isEmpty());
    }

    /** Returns the guarded routes, each with the name of its application. */
    Map<Route, String> routes() {
        Map<Route, String> routes = new HashMap<>();
        entries.forEach((route, entry) -> {
            if (!entry.protections.isEmpty()) {
                routes.put(route, entry.application);
            }
        });
        return routes;
    }

    // ---- Ending: a guard ends when its protection is withdrawn altogether, or the operator reopens the route.

    /** Lifts the protection that a candidate's source had given to its routes, if it now defines them without any. */
    void liftFor(Candidate candidate) {
        if (candidate.protectsItself()) {
            return;
        }
        for (Route route : candidate.routes()) {
            Entry entry = entries.get(route);
            if (entry != null) {
                GuardRule rule = rule(candidate, entry);
                entry.protections.removeIf(
                        recorded -> recorded.layer() == Layer.DEFINITION && rule.isWithdrawn(recorded));
            }
        }
    }

    /**
     * Returns whether the requests of a guarded route that nobody defines may go to the application that covers it. They
     * may if that application protects this very path, and then gets the guard. They also may if it is the route's own
     * application, as when {@code /admin} is changed to {@code /}. If that has dropped its protection, the guard ends.
     */
    boolean passToCovering(Route route, MergedApplication application) {
        Candidate covering = application.first();
        Entry entry = entry(route);
        GuardRule rule = rule(covering, entry);
        if (rule.takesOver(route.path())) {
            recordServed(route, application, Set.of());
            return true;
        }
        boolean own = entry.application.equals(covering.name())
                && entry.protections.stream()
                        .allMatch(required ->
                                covering.accessHashes().contains(required.hash()) || rule.isWithdrawn(required));
        if (own && !covering.isProtected()) {
            entry.protections.clear();
        }
        return own;
    }

    /**
     * Follows the edits of overrides, and lifts the protection that the operator has taken out of them. This needs no
     * definition, because an override outlasts its application.
     */
    void liftForOverrides() {
        for (Entry entry : entries.values()) {
            entry.protections.removeIf(recorded -> GuardRule.isRemovedFromOverride(policy, recorded));
            entry.protections.replaceAll(recorded -> GuardRule.atCurrentRevision(policy, recorded));
        }
    }

    /** Ends a route's guard. An absent definition would set it again, so that is removed too. */
    void reopen(Route route) {
        Entry entry = entry(route);
        entry.protections.clear();
        entry.removed = true;
        entry.reopened = true;
    }

    /** Records that the absent application of a route has been removed. Its guard stays. */
    void remove(Route route, String application) {
        Entry entry = entry(route);
        entry.application = application;
        entry.removed = true;
    }

    /** Returns whether only the definitions of one machine have guarded a route. */
    boolean isSetOnlyBy(Route route, Source machine) {
        return entry(route).protections.stream()
                .allMatch(protection -> protection.source().startsWith(machine.machine() + ' '));
    }

    // ---- Advice for a definition that is held back

    /** Returns the guards that hold a candidate back, but could take a later time for the operator's consent. */
    List<OutdatedDefinition> outdated(Candidate candidate) {
        List<OutdatedDefinition> found = new ArrayList<>();
        for (Route route : candidate.routes()) {
            for (Route guarded : guardsOf(candidate, route)) {
                unmet(candidate, guarded).stream()
                        .filter(required -> required.source()
                                        .equals(candidate.definition().identity())
                                || (required.timeMillis()
                                                >= candidate.definition().timeMillis()
                                        && GuardRule.isRestrictedBeyondDefaults(policy, candidate)))
                        .forEach(required -> found.add(new OutdatedDefinition(
                                candidate.definition(), policy.claims().tls().url(route), required)));
            }
        }
        return found;
    }

    /** Returns how to accept a candidate's file if it is older than the route's guard, or else an empty string. */
    String adviceOnAge(Candidate candidate, Route route) {
        Definition definition = candidate.definition();
        Origin origin = candidate.application().origin();
        boolean needsReload =
                origin.kind() == Origin.Kind.CONFIGURATION && origin.id().startsWith("/");
        boolean isOlder = guardsOf(candidate, route).stream()
                .flatMap(guarded -> unmet(candidate, guarded).stream())
                .anyMatch(required -> required.source().equals(definition.identity())
                        && required.timeMillis() > definition.timeMillis());
        return isOlder && (needsReload || origin.kind() == Origin.Kind.FILE)
                ? ProtectionText.olderFile(origin.id(), candidate.source().machine(), needsReload)
                : "";
    }

    // ---- Saving

    /** Returns the guards that differ from the stored guards, sorted by route. */
    List<Guard> changes(Instant now) {
        List<Guard> changes = new ArrayList<>();
        entries.forEach((route, entry) -> {
            List<Protection> protections = entry.protections.stream().distinct().toList();
            // The stamp is the time of the definition, so that a load balancer with an empty disk or an outdated copy
            // cannot overwrite the guard of a later definition.
            long time = entry.removed ? now.toEpochMilli() : Math.min(latest(protections), now.toEpochMilli());
            long replaced = entry.reopened ? now.toEpochMilli() : Math.min(entry.replacedMillis, now.toEpochMilli());
            boolean shares = sharesServer(route);
            if (lacksStoredGuard(entry) && (entry.removed || !protections.isEmpty())) {
                Route key = Objects.requireNonNullElse(entry.requested, storable(route));
                changes.add(new Guard(key, entry.application, protections, shares, entry.removed, time, replaced));
            }
            for (Guard stored : entry.stored) {
                if (entry.removed || !stored.protections().equals(protections) || stored.sharesServer() != shares) {
                    changes.add(new Guard(
                            stored.route(),
                            entry.application,
                            protections,
                            shares,
                            entry.removed,
                            Math.max(time, stored.stampMillis() + 1),
                            Math.max(replaced, stored.replacedMillis())));
                }
            }
        });
        changes.sort(Comparator.comparing(Guard::route, Route.ORDER));
        return changes;
    }

    private static boolean lacksStoredGuard(Entry entry) {
        return entry.stored.stream()
                .noneMatch(stored -> entry.requested == null || stored.route().equals(entry.requested));
    }

    private static long latest(List<Protection> protections) {
        return protections.stream().mapToLong(Protection::timeMillis).max().orElse(0);
    }
}
