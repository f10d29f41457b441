package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.registry.ClosedPath.Place;
import io.scrimplb.membership.Claims;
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
 * Blocks ("closes") the routes of a protected application when that application disappears. Not thread-safe.
 *
 * <p>For example, suppose a password-protected application at {@code /admin} stops. Requests for {@code /admin} then
 * get 503 instead of falling through to the unprotected application at {@code /}. An application with an unreadable
 * definition is assumed to be protected.
 *
 * <p>As soon as an application is announced, its routes are recorded in a {@link ClosedPath} and reserved in the {@link
 * ClaimTable}. The reservation has a low priority, so it takes effect only when the application is gone.
 *
 * <p>The tenant or operator can unblock the routes by deploying a replacement or running {@code scrimp remove}. An
 * application that was already competing for the routes does not count as a replacement; see {@link Rivals}.
 *
 * <p>In this class, a <em>source</em> is a backend, a lease or a static backend.
 */
final class ClosedPaths {
    /**
     * Maximum number of the operator's routes on the block list; see {@link ClosedPath#routes}. A full list rejects new
     * routes, because evicting an old route could expose a blocked path.
     */
    static final int MAX_ROUTES_OF_OPERATOR = 5_000;

    /** Maximum number of routes stored for one tenant. */
    static final int MAX_ROUTES_PER_TENANT = 500;

    /** Maximum number of routes stored for all tenants together. */
    static final int MAX_ROUTES_OF_TENANTS = 5_000;

    /**
     * We remember up to 2,000 recently unblocked routes, so that an outdated peer cannot block them again.
     *
     * <p>Together, the limits in this class keep the saved file within 3 MB.
     */
    static final int MAX_REOPENED = 2_000;

    /**
     * We remember a protected container's filters after the container is deleted. To keep such records from piling up,
     * each owner gets at most 50. Records that still block a URL are exempt.
     */
    private static final int MAX_GONE_CONTAINERS = 50;

    /**
     * The delay before warning that a stopped application's routes are blocked. It is long enough that an ordinary
     * restart causes no warning.
     */
    private static final Duration REPORT_AFTER = Duration.ofSeconds(15);

    /**
     * Maximum number of "routes are blocked" warnings per tenant or operator. Also the maximum number of sites listed
     * in one warning.
     */
    private static final int MAX_REPORTED = 20;

    /**
     * Describes an announced endpoint, for deciding which routes to block.
     *
     * @param rights identifies the tenant or operator that runs the application
     * @param closes whether to block the routes when the application stops. True if the application is protected or its
     *     definition is unreadable
     * @param readable whether the whole definition could be parsed, rather than just its routes
     * @param accepted whether the definition passed validation. Only an accepted definition can unblock routes
     * @param ofContainer whether the definition comes from a container's labels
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
     * The routes that a protected application currently announces. These routes must be blocked if the application
     * stops.
     *
     * @param readable false if only the routes could be parsed from the application's definition
     */
    private record Offered(Key key, Place place, boolean readable) {}

    private record PortPath(int port, String path) {}

    private final ClaimTable claims;

    /**
     * For each application name, the routes to block if the application stops. Several tenants may use the same name,
     * so each value is an immutable list with one record per tenant or operator.
     */
    private final Map<String, List<ClosedPath>> entries = new TreeMap<>();

    /**
     * The placeholder routes that answer 503 when an application is gone, keyed by application name. This class has
     * registered these routes in {@code claims} with a low priority.
     */
    private final Map<String, List<RouteClaim.Request>> requests = new HashMap<>();

    /**
     * The applications whose domain has a syntax error. We cannot tell which site was meant, so we block their paths on
     * each of the owner's sites that could match.
     */
    private final Set<String> withUnknownDomain = new TreeSet<>();

    /**
     * For each backend or lease, the announced applications that need protection. An application needs protection if it
     * has a protective filter, such as a password, or if its definition cannot be read.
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
     * Updates the stored routes from the applications that {@code source} announces. If a password-protected {@code
     * /admin} later goes down, its stored route is blocked. This keeps its requests from reaching a public {@code /}.
     */
    void define(String source, List<Definition> definitions, Instant now) {
        define(source, definitions, Set.of(), now);
    }

    /**
     * Like {@link #define(String, List, Instant)}, but treats some earlier definitions as still announced.
     *
     * @param retained the names of the applications whose earlier definitions remain in force
     */
    void define(String source, List<Definition> definitions, Set<String> retained, Instant now) {
        Set<Offered> own = new LinkedHashSet<>();
        for (Offered earlier : offered.getOrDefault(source, Set.of())) {
            if (retained.contains(earlier.key().name())) {
                own.add(earlier);
            }
        }
        for (Definition definition : definitions) {
            if (definition.needsEntry()) {
                // When an edit breaks an application file, the backend announces both the broken definition and the
                // last valid one. Treat the broken definition as valid if its routes have not changed.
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
     * Deletes old records of containers that no longer exist, keeping at most {@link #MAX_GONE_CONTAINERS} records.
     * Records that block routes are neither counted nor deleted.
     *
     * @param owner the tenant or operator whose records are pruned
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
     * Unblocks the routes that a new definition replaces. For example, after an application moves from /old to /new,
     * /old is unblocked once no backend announces it.
     *
     * <p>Also clears the "removed" flag set by {@code scrimp remove}.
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
            // Suppose that protected application B replaces A, while public application C also wants A's URLs. Keep A's
            // entry, because it stops C from taking over whenever B restarts.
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

    /**
     * Returns whether any of the {@code hosts} is still claimed by an application that must not take over from
     * {@code key}. The application {@code successor} is ignored.
     */
    private boolean holdsBackOthers(Key key, String successor, List<String> hosts) {
        return rivals(key).waitingApplications().stream()
                .filter(rival -> !rival.equals(successor))
                .anyMatch(rival -> hosts.stream().anyMatch(host -> claims.isClaimedBy(rival, host)));
    }

    /**
     * Records which applications compete for the URLs of a running, protected application. These competitors must not
     * take over after a crash, because they may lack the protection.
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
     * Returns the applications that must not take over these protected routes during an outage. A configuration file
     * may override a container on the same machine, so such takeovers are allowed.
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
     * Returns an updated exclusion list, based on the application's current endpoints. An endpoint can be excluded from
     * traffic because it has conflicting filters or belongs to another tenant.
     *
     * @param known the previous exclusion list
     */
    private Rivals withOffers(Rivals known, Key key, RegisteredApplication application) {
        Rivals rivals = application.withoutSettled(known);
        for (Offer offer : application.offers()) {
            if (!offer.rights().equals(key.rights()) && rivals.isWaiting(key.name())) {
                // Exclude another tenant's backend that uses this application's name. Otherwise, that tenant could
                // change the filters during an outage and lock out the owner.
                rivals = rivals.withForeign(offer);
            }
        }
        Offer decisive =
                application.mayHaveRivals() ? application.decisiveOffer().orElse(null) : null;
        // An outage must not send requests to an endpoint with weaker protection, such as no login. So remember which
        // endpoints have different filters from the active one, unless the active one is itself outdated.
        return decisive != null && rivals.newerThan(decisive).isEmpty() && isProtected(application.name(), decisive)
                ? application.withLeftOut(application.withContainersInForce(rivals, decisive), decisive)
                : rivals;
    }

    private boolean isProtected(String name, Offer offer) {
        // Also check this endpoint's own settings. A backend can run both protected and unprotected containers under
        // one application name.
        return offered
                        .getOrDefault(offer.isStatic() ? Source.Configuration.handleOf(name) : offer.source(), Set.of())
                        .stream()
                        .anyMatch(one -> one.readable() && one.key().name().equals(name))
                && validator.isProtected(name, offer.terms().written());
    }

    /**
     * Groups one host's claims by port and path. Each group lists the competing applications, highest priority first.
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
     * Examines the applications that want the same route. If one protects the route, for example with a password,
     * records which of the others must not replace it in an outage.
     *
     * @param inOrder the applications that want the route, highest priority first
     * @param present the protected applications that are currently announced
     * @param found receives the result for each protected application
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
                // If two applications want the same protected URL, the one that came later must wait. This holds even
                // while the first is down, because a takeover could weaken the protection.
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
     * Returns whether two tenants run the same application with the same access filters. If so, either can safely take
     * over the other's requests.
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
     * Records which applications and endpoints are forbidden to take over an application's routes. Returns the updated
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
     * Returns the applications and endpoints that must not get the named application's requests, even during an outage.
     * If several tenants use this name, their lists are combined.
     */
    Rivals rivals(String name) {
        List<ClosedPath> named = entries.get(name);
        return named == null
                ? Rivals.NONE
                : named.stream().map(ClosedPath::rivals).reduce(Rivals::and).orElseThrow();
    }

    /**
     * Returns the route takeovers that are forbidden. For example, the mapping {@code blog -> [admin]} means that the
     * application {@code blog} must not take over the protected routes of the application {@code admin}.
     */
    Map<String, Set<Key>> obstacles() {
        Map<String, Set<Key>> obstacles = new HashMap<>();
        for (ClosedPath entry : all()) {
            for (String rival : entry.rivals().waitingApplications()) {
                // An application may normally not take over another's protected URL. Allow it if both are protected and
                // have the same owner. Also allow it if the two block each other, which is a deadlock.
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
     * Blocks the protected routes of a backend that has left the cluster. Routes that a user has released with {@code
     * scrimp remove} are not blocked again.
     */
    void defineAway(List<Definition> definitions, Instant now) {
        definitions.stream()
                .filter(one -> one.needsEntry() && !isRemoved(one.key()))
                .forEach(one -> close(one.key(), one.place(), now));
    }

    /**
     * Records that a source, such as a backend, no longer announces any applications. The routes of its protected
     * applications stay on the block list, so that their requests cannot fall through to another application.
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
     * Returns the backends and leases that currently announce the given application on the given routes. Announcements
     * with unreadable definitions are included.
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
     * Returns the changes that {@code scrimp remove} needs to make, without applying them. A protected application's
     * URLs stay blocked while the application is down, and this command releases them.
     *
     * @param name the application name from the command line
     * @param rights the rights of whoever runs the command. Tenants can remove only their own applications
     * @param withdrawing tests whether a backend is about to stop serving the application
     * @param waitsForRemoval tests whether an application is down because its endpoints have the wrong filters
     */
    List<ClosedPath> removals(
            String name, Claims rights, Predicate<String> withdrawing, Predicate<String> waitsForRemoval, Instant now) {
        Stream<ClosedPath> named = rights.unlimited()
                ? entries.getOrDefault(name, List.of()).stream()
                : all().stream()
                        .filter(entry ->
                                entry.rights().equals(rights) && entry.name().equals(name));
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

    /** Returns whether the application being removed has any routes that we block while it is down. */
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
     * Merges the given records into this table. They may come from disk, a peer or {@link #removals}.
     *
     * @return the records that changed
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
                    // We have adopted the peer's record, but our information about the application's containers may be
                    // newer. Merge that information back in.
                    setRivals(new Key(other), other.rivals().withContainersOf(before), now)
                            .ifPresent(taken::add);
                }
            } else if (!newer && !isRemoved(new Key(other))) {
                // The peer may know of more applications or endpoints that must not take over these protected routes.
                // Add them to our list, even though the peer's record is not newer.
                Key key = new Key(other);
                setRivals(key, rivals(key).and(other.rivals()), now).ifPresent(taken::add);
            }
        }
        if (!taken.isEmpty()) {
            // The peer's list of protected routes has overwritten parts of ours. Add back any routes that our backends
            // currently announce.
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
     * Returns the records of blocked routes to send to the peers. A record is left out if the peers can derive it from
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
     * Edits the routes that are blocked when an application stops.
     *
     * @param key identifies the application
     * @param change modifies the routes in place, and returns true to store the result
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
     * Returns the routes to block for {@code place}. If a domain has a syntax error, we cannot tell which site was
     * meant. To be safe, the paths are then blocked on every host where the same owner serves them.
     *
     * @param rights identifies the owner: a tenant or the operator
     */
    private List<Place> resolve(Place place, Claims rights) {
        if (!place.hasUnknownDomain()) {
            return place.canFallThrough() ? List.of(place) : List.of();
        }
        Place unknown = place.withDomains(List.of("unknown.invalid"));
        return Stream.of(unknown.withDomains(sites(rights, unknown)), place.withDomains(place.knownDomains()))
                .filter(part -> !part.domains().isEmpty() && part.canFallThrough())
                .toList();
    }

    /**
     * Returns the hosts that an unparseable domain might have meant. These are the default host {@code *} and every
     * host where the owner serves the same paths.
     *
     * @param rights identifies the application's owner: a tenant or the operator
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
     * Returns warnings about applications whose routes are blocked. Also warns about routes that exceeded the storage
     * limit, because these routes would not be blocked in an outage.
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

    /** Returns when the next delayed warning about blocked routes is due. Call {@code problems} again at that time. */
    Optional<Uptime> nextReport(Collection<RegisteredApplication> leftovers, Moment now) {
        return leftovers.stream()
                .filter(application -> entries.containsKey(application.name()))
                .flatMap(application -> reportedAt(application).stream())
                .filter(now.uptime()::isBefore)
                .min(Comparator.naturalOrder());
    }
}
