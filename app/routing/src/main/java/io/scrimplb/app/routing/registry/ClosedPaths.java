package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.ClosedPath.Place;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps requests from bypassing an application's protective filters when the application disappears. For example, if a
 * password-protected {@code /admin} stops, its requests must not fall through to the unprotected application at {@code
 * /}. Its routes are blocked ("closed") instead, and answer 503. An application with an unreadable definition is
 * treated the same way, because it may have such filters. Not thread-safe.
 *
 * <p>The routes are recorded in a {@link ClosedPath} as soon as the application is announced. That record reserves them
 * in the {@link ClaimTable} at a low priority, so it takes effect only when the application is gone.
 *
 * <p>The application's owner (a tenant or the operator) unblocks the routes by deploying a replacement or running
 * {@code scrimp remove}. An application that was already competing for them is not a replacement; see {@link Rivals}.
 *
 * <p>A <em>source</em> in this class is a backend, a lease or a static backend.
 */
final class ClosedPaths {
    /**
     * Maximum number of routes stored for the operator's applications, as counted by {@link ClosedPath#routes}. Routes
     * beyond the limit are not blocked when their application stops. Stored routes are never evicted, because that
     * would unblock them. The two tenant limits below work the same way.
     */
    static final int MAX_ROUTES_OF_OPERATOR = 5_000;

    /** Maximum number of routes stored for one tenant. */
    static final int MAX_ROUTES_PER_TENANT = 500;

    /** Maximum number of routes stored for all tenants together. */
    static final int MAX_ROUTES_OF_TENANTS = 5_000;

    /**
     * Maximum total size of the tombstones, measured in routes like the other limits. A tombstone records that an
     * application's routes were unblocked, so that a stale copy of its entry cannot block them again. The oldest
     * tombstones are dropped first.
     *
     * <p>Together, the limits in this class keep the saved file within 3 MB.
     */
    static final int MAX_REOPENED = 2_000;

    /**
     * Maximum number of vanished containers whose filters are remembered, per tenant and for the operator. It applies
     * only to containers that leave no blocked routes behind. Users never see those records, so without a limit they
     * would pile up and fill the storage.
     */
    private static final int MAX_GONE_CONTAINERS = 50;

    /**
     * How long an application must be without a backend before a warning says that its routes are blocked. The delay
     * keeps an ordinary restart from causing a warning.
     */
    private static final Duration REPORT_AFTER = Duration.ofSeconds(15);

    /**
     * Maximum number of warnings about blocked applications, for the operator and for each tenant. Also the maximum
     * number of sites listed in one warning.
     */
    private static final int MAX_REPORTED = 20;

    /**
     * What this class needs to know about one announced endpoint.
     *
     * @param rights identifies the tenant or operator that runs the application
     * @param closes whether to block the routes when the application stops. True if it has protective filters or an
     *     unreadable definition
     * @param readable false if nothing but the routes could be parsed
     * @param accepted whether the load balancer accepted the whole definition. Only then can it unblock earlier routes
     * @param ofContainer whether the definition comes from the labels of a container
     */
    record Definition(
            String name,
            Claims rights,
            Place place,
            boolean closes,
            boolean readable,
            boolean accepted,
            boolean ofContainer) {
        Definition {
            place = ofContainer && !place.canFallThrough() ? Place.NOWHERE : place;
        }

        private Key key() {
            return new Key(name, rights);
        }

        private boolean needsEntry() {
            return closes && (ofContainer || place.canFallThrough());
        }
    }

    /**
     * Identifies an application by its name and by who runs it.
     *
     * @param rights the token rights of the tenant, or unlimited rights for the operator
     */
    record Key(String name, Claims rights) {
        Key(Claimant claimant) {
            this(claimant.application(), claimant.rights());
        }

        Key(ClosedPath entry) {
            this(entry.name(), entry.rights());
        }
    }

    /**
     * The routes of a currently announced application that must be blocked if it stops.
     *
     * @param readable false if nothing but the routes could be parsed
     */
    private record Offered(Key key, Place place, boolean readable) {}

    private record PortPath(int port, String path) {}

    private final ClaimTable claims;

    /**
     * The routes to block when an application is gone, by application name. Each immutable list has one element per
     * tenant (or operator) that uses the name.
     */
    private final Map<String, List<ClosedPath>> entries = new TreeMap<>();

    /**
     * The low-priority placeholder routes that this class has added to {@code claims}, by application name. They answer
     * 503 once the application is gone.
     */
    private final Map<String, List<RouteClaim.Request>> requests = new HashMap<>();

    /**
     * The names of applications with an unparseable domain. Their paths are blocked on every site of the same tenant or
     * operator, so they must be revisited whenever sites come or go.
     */
    private final Set<String> withUnknownDomain = new TreeSet<>();

    /**
     * The currently announced applications that have protective filters or an unreadable definition, keyed by backend
     * or lease.
     */
    private final Map<String, Set<Offered>> offered = new HashMap<>();

    private final Map<Claims, Integer> routesByOwner = new HashMap<>();
    private int reopenedRoutes;
    private OfferValidator validator;
    private long revision;

    ClosedPaths(ClaimTable claims, OfferValidator validator) {
        this.validator = validator;
        this.claims = claims;
    }

    /** Creates an independent copy of {@code original}, for use in the next routing plan. */
    ClosedPaths(ClosedPaths original, ClaimTable claims) {
        this(claims, original.validator);
        revision = original.revision;
        entries.putAll(original.entries);
        requests.putAll(original.requests);
        offered.putAll(original.offered);
        withUnknownDomain.addAll(original.withUnknownDomain);
        routesByOwner.putAll(original.routesByOwner);
        reopenedRoutes = original.reopenedRoutes;
    }

    /** Returns a number that grows whenever {@link #all} or {@link #toShare} may have changed. */
    long revision() {
        return revision;
    }

    void setValidator(OfferValidator next) {
        validator = next;
    }

    /**
     * Recomputes which routes to block. Call this after the claim table gets a new policy, because the result depends
     * on settings such as the default port and the allowed domains.
     */
    void policyChanged() {
        entries.keySet().forEach(this::claim);
    }

    /**
     * Processes the current applications of {@code source}, such as a backend. If an application has protective filters
     * or an unreadable definition, its routes are stored so that they can be blocked later. If it replaces an earlier
     * application, that application's routes are unblocked.
     */
    void define(String source, List<Definition> definitions, Instant now) {
        Set<Offered> own = new LinkedHashSet<>();
        for (Definition definition : definitions) {
            if (definition.needsEntry()) {
                // When an edit makes a definition unreadable, the backend keeps serving the last valid one and
                // announces both. If their routes are the same, treat the definition as readable, because those routes
                // still work.
                boolean readable = definition.readable()
                        || definitions.stream()
                                .anyMatch(other -> other.readable()
                                        && other.key().equals(definition.key())
                                        && other.place().equals(definition.place()));
                own.add(new Offered(definition.key(), definition.place(), readable));
            }
        }
        setOffered(source, own);
        if (!entries.isEmpty()) {
            definitions.stream().filter(Definition::accepted).forEach(accepted -> reopenReplaced(accepted, now));
        }
        for (Offered one : own) {
            if (!one.place().canFallThrough() && places(one.key()).isEmpty()) {
                forgetGoneContainers(one.key().rights(), now);
            }
            close(one.key(), one.place(), now);
        }
    }

    /**
     * Limits how many vanished containers are remembered for the tenant or operator {@code owner}. All but the newest
     * {@link #MAX_GONE_CONTAINERS} are forgotten. Containers that left blocked routes behind are exempt.
     */
    private void forgetGoneContainers(Claims owner, Instant now) {
        Set<Key> present = allOffered().stream().map(Offered::key).collect(Collectors.toSet());
        List<Key> surplus = all().stream()
                .filter(entry -> entry.rights().equals(owner) && entry.places().equals(List.of(Place.NOWHERE)))
                .sorted(ClosedPath.OLDEST_FIRST.reversed())
                .map(Key::new)
                .filter(key -> !present.contains(key))
                .skip(MAX_GONE_CONTAINERS)
                .toList();
        surplus.forEach(key -> update(key, places -> places.remove(Place.NOWHERE), now));
    }

    /**
     * Unblocks old routes now that {@code definition} has been deployed in their place. This affects:
     *
     * <ul>
     * <li>routes that the same application used before
     * <li>routes that it takes over from other applications of the same tenant or operator
     * </ul>
     *
     * <p>Routes that a backend still announces are kept. If the application was flagged as deleted by {@code scrimp
     * remove}, that flag is cleared.
     */
    private void reopenReplaced(Definition definition, Instant now) {
        if (isRemoved(definition.key())) {
            update(definition.key(), places -> true, now);
        }
        Place place = definition.place();
        Set<String> names = new HashSet<>(withUnknownDomain);
        names.add(definition.name());
        List<String> hosts = place.domains().isEmpty() ? List.of(Claims.ANY_DOMAIN) : place.domains();
        for (String host : hosts) {
            claims.at(host).stream()
                    .filter(claim -> claim.claimant().rank().closed())
                    .forEach(claim -> names.add(claim.claimant().application()));
        }
        for (String name : names) {
            Key key = new Key(name, definition.rights());
            boolean sameName = name.equals(definition.name());
            if (!sameName && !definition.closes() && rivals(key).isWaiting(definition.name())) {
                continue;
            }
            // A protected successor gets the routes anyway. Dropping the record would hand them to an unprotected
            // application that has waited longer, as soon as a restart makes the successor announce itself again.
            if (!sameName && definition.closes() && holdsBackOthers(key, definition.name(), hosts)) {
                continue;
            }
            Predicate<Place> replaced =
                    old -> sameName ? !(definition.closes() && old.equals(place)) : place.covers(old);
            update(
                    key,
                    places -> places.removeIf(
                            replaced.and(old -> sources(key, old).findAny().isEmpty())),
                    now);
        }
    }

    /** Returns whether the record of {@code key} excludes an application that still claims one of the hosts. */
    private boolean holdsBackOthers(Key key, String successor, List<String> hosts) {
        return rivals(key).waitingApplications().stream()
                .filter(rival -> !rival.equals(successor))
                .anyMatch(rival -> hosts.stream().anyMatch(host -> claims.isClaimedBy(rival, host)));
    }

    /**
     * Records who must not take over when an application with protective filters stops. These {@link Rivals} are the
     * applications and endpoints that already compete for its routes. They must be recorded now, because later they
     * would look like a deliberate replacement.
     */
    void followRivals(Map<String, RegisteredApplication> applications, Instant now) {
        withUnknownDomain.forEach(this::claim);
        Map<Key, Rivals> found = new HashMap<>();
        all().forEach(entry -> found.put(new Key(entry), withoutPreferredFiles(entry)));
        Set<Key> present = allOffered().stream().map(Offered::key).collect(Collectors.toSet());
        requests.values().stream()
                .flatMap(List::stream)
                .flatMap(request -> request.routes().hosts().stream())
                .distinct()
                .forEach(host ->
                        byRoute(claims.bySeniority(host)).forEach(inOrder -> addClaimants(inOrder, present, found)));
        found.forEach((key, rivals) -> {
            RegisteredApplication application = applications.get(key.name());
            setRivals(key, application == null ? rivals : withOffers(rivals, key, application), now);
        });
    }

    /**
     * Returns the rivals of a container, except the application files of its own machine. Such a file wins the route,
     * even if it was recorded as waiting by an older release or before it moved to that machine.
     */
    private Rivals withoutPreferredFiles(ClosedPath entry) {
        Rivals rivals = entry.rivals();
        for (String rival : rivals.waitingApplications()) {
            if (claims.prefersFile(rival, entry.name(), entry.rights())) {
                rivals = rivals.withoutWaiting(rival);
            }
        }
        return rivals;
    }

    /**
     * Returns the exclusion list {@code known}, updated from the current endpoints of {@code application}. An endpoint
     * can be excluded for having conflicting filters, or for belonging to another tenant.
     */
    private Rivals withOffers(Rivals known, Key key, RegisteredApplication application) {
        Rivals rivals = application.withoutSettled(known);
        for (Offer offer : application.offers()) {
            if (!offer.rights().equals(key.rights()) && rivals.isWaiting(key.name())) {
                // Exclude this backend, because it belongs to another tenant. Otherwise, its filters would take effect
                // while the original tenant is offline. The original tenant would then be rejected on its return for
                // having different filters.
                rivals = rivals.withForeign(offer);
            }
        }
        Offer decisive =
                application.mayHaveRivals() ? application.decisiveOffer().orElse(null) : null;
        // Remember the application's current filters, and exclude endpoints whose filters differ. Skip this if our
        // filters come from an outdated container, which happens when a peer has just told us about a newer one.
        return decisive != null && rivals.newerThan(decisive).isEmpty() && isProtected(application.name(), decisive)
                ? application.withLeftOut(application.withContainersInForce(rivals, decisive), decisive)
                : rivals;
    }

    private boolean isProtected(String name, Offer offer) {
        // Matching the name is not enough, so check the settings too. A backend can run several containers under one
        // application name, and only some may have protective filters.
        return offered
                        .getOrDefault(offer.isStatic() ? Source.Configuration.handleOf(name) : offer.source(), Set.of())
                        .stream()
                        .anyMatch(one -> one.readable() && one.key().name().equals(name))
                && validator.isProtected(name, offer.terms().written());
    }

    /**
     * Returns one list for each port and path in {@code onHost}. The list holds the applications that request that
     * route, highest priority first.
     */
    private static Collection<List<Claimant>> byRoute(List<RouteClaim> onHost) {
        Map<PortPath, List<Claimant>> claimants = new HashMap<>();
        for (RouteClaim claim : onHost) {
            claim.paths()
                    .forEach(path -> claimants
                            .computeIfAbsent(new PortPath(claim.port(), path), first -> new ArrayList<>())
                            .add(claim.claimant()));
        }
        return claimants.values();
    }

    /**
     * Works out which applications must not take over a route that another application protects with filters. A
     * competitor is exempt if it has protective filters too and belongs to the same tenant or operator.
     *
     * @param inOrder the applications that request the route, highest priority first
     * @param present the applications with protective filters that are currently announced
     * @param found the competitors of each such application; updated by this method
     */
    private void addClaimants(List<Claimant> inOrder, Set<Key> present, Map<Key, Rivals> found) {
        for (Claimant closed :
                inOrder.stream().filter(one -> one.rank().closed()).toList()) {
            Key key = new Key(closed);
            boolean behind = false;
            for (Claimant other : inOrder) {
                behind |= new Key(other).equals(key);
                boolean foreign = !other.rights().equals(key.rights());
                boolean isProtected = !places(new Key(other)).isEmpty();
                if (other.rank().limited() != closed.rank().limited()
                        || (isProtected && !(foreign && other.rank().closed()))) {
                    continue;
                }
                // Decide whether 'other' must be kept from taking over this route. If both applications have protective
                // filters, the first to request the route keeps it, even after it has stopped.
                boolean waits = isProtected
                        ? closed.compareTo(other) < 0 && !shareProtection(closed, other, inOrder)
                        : behind || (foreign && !present.contains(key));
                if (waits) {
                    found.computeIfPresent(key, (same, rivals) -> rivals.withWaiting(other.application()));
                } else if (foreign) {
                    found.computeIfPresent(key, (same, rivals) -> rivals.withEarlier(other.application()));
                }
            }
        }
    }

    /**
     * Returns whether the tenants {@code one} and {@code other} run the same application with the same filters, so that
     * either may take over from the other. The filters must be the same if both tenants get requests now, or if the
     * operator configured them.
     */
    private boolean shareProtection(Claimant one, Claimant other, List<Claimant> all) {
        List<Key> serving = all.stream()
                .filter(any -> !any.rank().remembered())
                .map(Key::new)
                .toList();
        return one.application().equals(other.application())
                && (serving.containsAll(List.of(new Key(one), new Key(other)))
                        || validator.isProtected(one.application(), null));
    }

    /**
     * Stores which competitors must not take over the routes of the application {@code key}. Returns the updated
     * record, or empty if nothing changed.
     */
    private Optional<ClosedPath> setRivals(Key key, Rivals rivals, Instant now) {
        Optional<ClosedPath> next = find(key)
                .filter(entry -> !entry.places().isEmpty() && !entry.rivals().equals(rivals))
                .map(entry -> new ClosedPath(
                        key.name(), key.rights(), entry.places(), nextStamp(key, now), entry.removed(), rivals));
        return next.isPresent() && put(next.get()) ? next : Optional.empty();
    }

    /**
     * Returns the applications and endpoints that must not take over from the application {@code name}. If several
     * tenants use that name, their lists are merged.
     */
    Rivals rivals(String name) {
        List<ClosedPath> named = entries.get(name);
        return named == null
                ? Rivals.NONE
                : named.stream().map(ClosedPath::rivals).reduce(Rivals::and).orElseThrow();
    }

    /**
     * Maps the name of an application to the applications whose routes it must not take over. For example, if {@code
     * blog} competes for the password-protected route of {@code admin}, the result maps {@code blog} to {@code admin}.
     */
    Map<String, Set<Key>> obstacles() {
        Map<String, Set<Key>> obstacles = new HashMap<>();
        for (ClosedPath entry : all()) {
            for (String rival : entry.rivals().waitingApplications()) {
                // Let the competitor take over in two cases. First, it has protective filters too and belongs to the
                // same tenant or operator. Second, the two applications exclude each other, which happens when load
                // balancers disagree about who came first.
                boolean passes = entries.getOrDefault(rival, List.of()).stream()
                        .filter(own -> !own.equals(entry) && !own.places().isEmpty())
                        .anyMatch(own -> own.rights().equals(entry.rights())
                                || own.rivals().isWaiting(entry.name()));
                if (!passes) {
                    obstacles.computeIfAbsent(rival, first -> new HashSet<>()).add(new Key(entry));
                }
            }
        }
        return obstacles;
    }

    /**
     * Records the routes to block for a backend that has left the cluster, using its last known {@code definitions}.
     * These may be out of date, so they never unblock a route or undo a {@code scrimp remove}.
     */
    void defineAway(List<Definition> definitions, Instant now) {
        definitions.stream()
                .filter(one -> one.needsEntry() && !isRemoved(one.key()))
                .forEach(one -> close(one.key(), one.place(), now));
    }

    /**
     * Records that the backend or lease {@code source} no longer announces any applications. Their routes stay stored,
     * because they may now have to be blocked.
     */
    void withdraw(String source) {
        setOffered(source, Set.of());
    }

    private void setOffered(String source, Set<Offered> next) {
        Set<Offered> before = next.isEmpty() ? offered.remove(source) : offered.put(source, next);
        if (!next.equals(Objects.requireNonNullElse(before, Set.of()))) {
            revision++;
        }
    }

    /**
     * Returns the backends and leases that currently announce the application {@code key} with the routes {@code
     * place}. Unreadable definitions count too.
     */
    private Stream<String> sources(Key key, Place place) {
        return Stream.concat(sources(new Offered(key, place, true)), sources(new Offered(key, place, false)));
    }

    private Stream<String> sources(Offered wanted) {
        return offered.entrySet().stream()
                .filter(source -> source.getValue().contains(wanted))
                .map(Map.Entry::getKey);
    }

    private Set<Offered> allOffered() {
        return offered.values().stream().flatMap(Set::stream).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /**
     * Prepares the records that unblock an application's routes for {@code scrimp remove}, without storing them. Routes
     * that another backend still announces in a readable definition are kept.
     *
     * @param name the application name given to the command. The operator may also name a tenant's application
     * @param rights the rights of the member that runs the command
     * @param withdrawing tests whether the command removes the application from a given backend
     * @param waitsForRemoval tests whether an application is down because its remaining endpoints lack its old filters.
     *     If so, those filters are forgotten, even if no route is unblocked
     */
    List<ClosedPath> removals(
            String name, Claims rights, Predicate<String> withdrawing, Predicate<String> waitsForRemoval, Instant now) {
        Stream<ClosedPath> named = rights.unlimited()
                ? entries.getOrDefault(name, List.of()).stream()
                : all().stream()
                        .filter(entry -> entry.rights().equals(rights)
                                && UpstreamSpec.localName(entry.name()).equals(name));
        List<ClosedPath> removals = new ArrayList<>();
        named.forEach(entry -> {
            Key key = new Key(entry);
            List<Place> kept = entry.places().stream()
                    .filter(place -> sources(new Offered(key, place, true)).anyMatch(withdrawing.negate()))
                    .toList();
            if (kept.size() < entry.places().size() || waitsForRemoval.test(entry.name())) {
                removals.add(
                        new ClosedPath(entry.name(), entry.rights(), kept, nextStamp(key, now), true, Rivals.NONE));
            }
        });
        return removals;
    }

    /**
     * Returns whether the application named in {@code removal} currently has routes stored for blocking. For some
     * containers, only the filters are stored.
     */
    boolean closesRoutes(ClosedPath removal) {
        return places(new Key(removal)).stream().anyMatch(Place::canFallThrough);
    }

    /**
     * Returns whether the application named in {@code entry} is still being announced with an unreadable definition.
     */
    boolean hasUnreadableDefinition(ClosedPath entry) {
        Key key = new Key(entry);
        return offered.values().stream()
                .flatMap(Set::stream)
                .anyMatch(one -> !one.readable() && one.key().equals(key));
    }

    /**
     * Merges in records of blocked routes that come from disk, from another load balancer, or from {@link #removals}.
     *
     * @return the records that have changed as a result
     */
    List<ClosedPath> merge(List<ClosedPath> others, Instant now) {
        List<ClosedPath> taken = new ArrayList<>();
        for (ClosedPath other : others) {
            boolean newer = find(new Key(other))
                    .map(known -> ClosedPath.OLDEST_FIRST.compare(other, known) > 0)
                    .orElse(true);
            Rivals before = rivals(new Key(other));
            if (newer && put(other)) {
                taken.add(other);
                if (!other.removed()) {
                    // The peer's record has replaced ours, but the peer may not have seen the application's newest
                    // container. Restore what we knew about the containers.
                    setRivals(new Key(other), other.rivals().withContainersOf(before), now)
                            .ifPresent(taken::add);
                }
            } else if (!newer && !isRemoved(new Key(other))) {
                // Our record is newer, so keep it, but add the competing applications that the peer knows of. The
                // author of our record may have started too late to see which application had the route first.
                Key key = new Key(other);
                setRivals(key, rivals(key).and(other.rivals()), now).ifPresent(taken::add);
            }
        }
        if (!taken.isEmpty()) {
            // Store the routes of the currently announced applications again. The peer's records may lack some of them,
            // and routes that exceeded a storage limit earlier may fit now.
            allOffered().stream()
                    .filter(one -> !isRemoved(one.key()))
                    .forEach(one -> close(one.key(), one.place(), now));
        }
        return taken;
    }

    List<ClosedPath> all() {
        return entries.values().stream().flatMap(List::stream).toList();
    }

    /**
     * Returns the records of blocked routes to send to other load balancers. Omits those that they can work out from
     * the backends' current announcements.
     */
    List<ClosedPath> toShare() {
        Set<Offered> present = allOffered();
        return all().stream()
                .filter(entry -> entry.places().isEmpty()
                        || entry.removed()
                        || !entry.rivals().equals(Rivals.NONE)
                        || !isDefined(entry, present))
                .toList();
    }

    private static boolean isDefined(ClosedPath entry, Set<Offered> present) {
        return entry.places().stream().allMatch(place -> present.contains(new Offered(new Key(entry), place, true)));
    }

    private Optional<ClosedPath> find(Key key) {
        return entries.getOrDefault(key.name(), List.of()).stream()
                .filter(entry -> entry.rights().equals(key.rights()))
                .findFirst();
    }

    private List<Place> places(Key key) {
        return find(key).map(ClosedPath::places).orElse(List.of());
    }

    private Rivals rivals(Key key) {
        return find(key).map(ClosedPath::rivals).orElse(Rivals.NONE);
    }

    private boolean isRemoved(Key key) {
        return find(key).filter(ClosedPath::removed).isPresent();
    }

    private long nextStamp(Key key, Instant now) {
        return Math.max(
                now.toEpochMilli(), find(key).map(ClosedPath::stampMillis).orElse(0L) + 1);
    }

    private void close(Key key, Place place, Instant now) {
        update(key, places -> places.add(place), now);
    }

    /**
     * Edits the set of routes to block when the application {@code key} is gone.
     *
     * @param change modifies the set in place, and returns true if the result should be stored
     */
    private void update(Key key, Predicate<Set<Place>> change, Instant now) {
        Set<Place> places = new HashSet<>(places(key));
        if (change.test(places)) {
            put(new ClosedPath(key.name(), key.rights(), List.copyOf(places), nextStamp(key, now), false, rivals(key)));
        }
    }

    /** Adds or replaces an entry. Returns false, and changes nothing, if that would exceed a limit. */
    private boolean put(ClosedPath entry) {
        Optional<ClosedPath> before = find(new Key(entry));
        int growth = closedRoutes(entry) - before.map(ClosedPaths::closedRoutes).orElse(0);
        if (growth > 0 && growth > room(entry.rights())) {
            return false;
        }
        before.ifPresent(old -> count(old, -1));
        count(entry, 1);
        while (reopenedRoutes > MAX_REOPENED) {
            count(
                    all().stream()
                            .filter(known -> known.places().isEmpty())
                            .min(ClosedPath.OLDEST_FIRST)
                            .orElseThrow(),
                    -1);
        }
        claim(entry.name());
        revision++;
        return true;
    }

    private static int closedRoutes(ClosedPath entry) {
        return entry.places().isEmpty() ? 0 : entry.routes();
    }

    private int room(Claims rights) {
        int own = routesByOwner.getOrDefault(rights, 0);
        if (rights.unlimited()) {
            return MAX_ROUTES_OF_OPERATOR - own;
        }
        int ofTenants = routesByOwner.entrySet().stream()
                .filter(owner -> !owner.getKey().unlimited())
                .mapToInt(Map.Entry::getValue)
                .sum();
        return Math.min(MAX_ROUTES_PER_TENANT - own, MAX_ROUTES_OF_TENANTS - ofTenants);
    }

    /** Adds an entry if {@code sign} is 1 or removes it if {@code sign} is -1, and updates the route counts. */
    private void count(ClosedPath entry, int sign) {
        List<ClosedPath> ofName = new ArrayList<>(entries.getOrDefault(entry.name(), List.of()));
        if (sign > 0) {
            ofName.add(entry);
        } else {
            ofName.remove(entry);
        }
        entries.compute(entry.name(), (name, old) -> ofName.isEmpty() ? null : List.copyOf(ofName));
        withUnknownDomain.remove(entry.name());
        if (ofName.stream().flatMap(known -> known.places().stream()).anyMatch(Place::hasUnknownDomain)) {
            withUnknownDomain.add(entry.name());
        }
        int routes = sign * entry.routes();
        if (entry.places().isEmpty()) {
            reopenedRoutes += routes;
        } else {
            routesByOwner.merge(entry.rights(), routes, (sum, more) -> sum + more == 0 ? null : sum + more);
        }
    }

    private void claim(String name) {

        List<RouteClaim.Request> next = new ArrayList<>();
        for (ClosedPath entry : entries.getOrDefault(name, List.of())) {
            Claimant.Rank rank =
                    entry.rights().unlimited() ? Claimant.Rank.TRUSTED_CLOSED : Claimant.Rank.LIMITED_CLOSED;
            for (Place place : entry.places()) {
                for (Place known : resolve(place, entry.rights())) {
                    next.add(new RouteClaim.Request(rank, entry.rights(), validator.routes(known, entry.rights())));
                }
            }
        }
        List<RouteClaim.Request> before = requests.getOrDefault(name, List.of());
        if (!next.equals(before)) {
            claims.replaceClosed(name, before, next);
            requests.compute(name, (same, old) -> next.isEmpty() ? null : next);
        }
    }

    /**
     * Returns the routes to block for {@code place}. An unparseable domain is replaced with every site that it may have
     * meant.
     *
     * @param rights identifies the tenant or operator whose sites are considered
     */
    private List<Place> resolve(Place place, Claims rights) {
        if (!place.hasUnknownDomain()) {
            return place.canFallThrough() ? List.of(place) : List.of();
        }
        Place unknown = place.withDomains(List.of(Application.UNKNOWN_DOMAIN));
        return Stream.of(unknown.withDomains(sites(rights, unknown)), place.withDomains(place.knownDomains()))
                .filter(part -> !part.domains().isEmpty() && part.canFallThrough())
                .toList();
    }

    /**
     * Returns the hosts that an unparseable domain in {@code place} may have meant. These are {@code *} and every host
     * on which the same tenant or operator serves one of its paths.
     *
     * @param rights identifies that tenant or operator
     */
    private List<String> sites(Claims rights, Place place) {
        Predicate<RouteClaim> getsPath = claim -> claim.kind() == Route.Kind.HTTP
                && !claim.claimant().rank().closed()
                && claim.claimant().rights().equals(rights)
                && claim.paths().stream()
                        .anyMatch(prefix -> place.paths().stream().anyMatch(path -> path.startsWith(prefix)));
        List<String> hosts = new ArrayList<>(List.of(Claims.ANY_DOMAIN));
        claims.hosts().forEach((host, onHost) -> {
            if (onHost.stream().anyMatch(getsPath)) {
                hosts.add(host);
            }
        });
        return hosts;
    }

    /**
     * Returns two kinds of warning: that an application's routes are blocked, and that they would not be blocked in an
     * outage because the storage is full.
     */
    Set<Problem> problems(AssignedRoutes routes, Map<String, RegisteredApplication> applications, Moment now) {
        Set<Offered> present = allOffered();
        Set<Problem> problems = new LinkedHashSet<>();
        Map<Claims, Integer> reported = new HashMap<>();
        for (ClosedPath entry : all()) {
            String name = entry.name();
            List<Route> closed = routes.assignment().closedRoutes(name);
            boolean overdue =
                    reportedAt(applications.get(name)).filter(now::hasReached).isPresent();
            Optional<Route> route = (closed.isEmpty() && overdue ? routes.of(name) : closed)
                    .stream().findFirst();
            if (route.isPresent()
                    && entry.places().stream().anyMatch(Place::canFallThrough)
                    && !isDefined(entry, present)
                    && reported.merge(entry.rights(), 1, Integer::sum) <= MAX_REPORTED) {
                problems.add(explain(entry, route.get(), closed));
            }
        }
        Map<Claims, Set<String>> unrecorded = new LinkedHashMap<>();
        present.stream()
                .filter(one -> !isRemoved(one.key()) && !places(one.key()).contains(one.place()))
                .forEach(one -> unrecorded
                        .computeIfAbsent(one.key().rights(), owner -> new TreeSet<>())
                        .add(one.key().name()));
        unrecorded.values().stream()
                .map(List::copyOf)
                .forEach(names -> problems.add(
                        RegistryProblem.TOO_MANY_CLOSED_PATHS.about(names.get(0), OfferValidator.listed(names))));
        return problems;
    }

    /**
     * Returns the warning for an application whose routes are blocked. If the cause is an unparseable domain, many
     * sites may be affected, so the warning lists them.
     */
    private Problem explain(ClosedPath entry, Route first, List<Route> closed) {
        boolean stillDefined = hasUnreadableDefinition(entry);
        Problem problem = stillDefined
                ? RegistryProblem.CLOSED_DEFINITION_INVALID.about(entry.name())
                : RegistryProblem.CLOSED_APPLICATION_GONE.about(entry.name());
        if (closed.isEmpty() || entry.places().stream().noneMatch(Place::hasUnknownDomain)) {
            return problem.withCause(
                    stillDefined
                            ? RegistryProblem.ROUTE_DEFINITION_INVALID.about(entry.name(), first)
                            : RegistryProblem.ROUTE_WAS_PROTECTED.about(entry.name(), first));
        }
        List<String> sites = closed.stream()
                .map(route -> route.host().equals(Claims.ANY_DOMAIN)
                        ? route.path() + " of all other domains"
                        : route.host() + route.path())
                .distinct()
                .sorted(Comparator.comparing((String site) -> site.startsWith("/"))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
        return problem.withCause(RegistryProblem.ROUTE_DOMAIN_UNREADABLE.about(
                entry.name(), OfferValidator.listed(sites, MAX_REPORTED)));
    }

    /**
     * Returns when to start warning that an application has lost its backend. The warning is delayed so that an
     * ordinary backend restart does not trigger it.
     */
    private static Optional<Uptime> reportedAt(@Nullable RegisteredApplication application) {
        return application == null || !application.isOnlyRemembered()
                ? Optional.empty()
                : application.rememberedUntil(REPORT_AFTER);
    }

    /**
     * Returns when the next warning about an application without backends is due, so that {@link #findings} can be
     * called again then.
     */
    Optional<Uptime> nextReport(Collection<RegisteredApplication> leftovers, Moment now) {
        return leftovers.stream()
                .filter(application -> entries.containsKey(application.name()))
                .flatMap(application -> reportedAt(application).stream())
                .filter(now.uptime()::isBefore)
                .min(Comparator.naturalOrder());
    }
}
