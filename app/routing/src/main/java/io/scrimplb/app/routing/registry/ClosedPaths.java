package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.registry.ClosedPath.Place;
import io.scrimplb.app.routing.registry.ProblemFinder.Finding;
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
 * Blocks ("closes") the routes of a protected application that has disappeared, or of an application whose definition
 * cannot be read. Requests get 503 instead of falling through to another application. For example, requests for a
 * password-protected {@code /admin} must not reach the unprotected application at {@code /}. Not thread-safe.
 *
 * <p>As soon as such a definition is seen, its routes are recorded in an <em>entry</em> (a {@link ClosedPath}). The
 * entry claims the routes in the {@link ClaimTable} with its owner's lowest priority, so it takes effect only when the
 * application stops serving them.
 *
 * <p>Only the owner can reopen the routes, with a new definition or with {@code scrimp remove}. A definition that was
 * already waiting for the routes does not count as new; see {@link Rivals}.
 *
 * <p>A <em>source</em> is anything that offers applications, such as a backend or a static backend in the
 * configuration.
 */
final class ClosedPaths {
    /**
     * Maximum number of the operator's routes that can be recorded for blocking, as counted by {@link
     * ClosedPath#routes}. At the limit, new routes are not recorded. Old ones are never dropped to make room, because
     * that would unblock them. The two tenant limits below work the same way.
     */
    static final int MAX_ROUTES_OF_OPERATOR = 5_000;

    /** Maximum number of routes that can be recorded for blocking, per tenant. */
    static final int MAX_ROUTES_PER_TENANT = 500;

    /** Maximum number of routes that can be recorded for blocking, for all tenants together. */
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
     * Maximum number of departed containers, per owner, that are remembered only for their protective filters. Their
     * entries block no routes, so users never see or remove them. Without this limit, they would pile up until no other
     * entry fits.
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
     * The facts about one endpoint's definition that decide whether its routes are blocked when the application stops
     * serving them.
     *
     * @param rights the rights of the application's owner
     * @param closes whether the routes need blocking, because the definition has protective filters or cannot be read
     * @param readable false if only the routes of the definition are known
     * @param accepted whether the definition was accepted in full. Only then does it replace earlier definitions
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
     * Identifies an entry by application name and owner. The owner, which is the operator or a tenant, is represented
     * by its rights.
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
     * Routes that a source currently defines, and that must be blocked whenever the application does not serve them.
     *
     * @param readable false if only the routes of the definition could be parsed
     */
    private record Offered(Key key, Place place, boolean readable) {}

    private record PortPath(int port, String path) {}

    private final ClaimTable claims;

    /**
     * The routes recorded for blocking, by application name. If several owners use the same name, each has its own
     * element in the list. The lists are immutable.
     */
    private final Map<String, List<ClosedPath>> entries = new TreeMap<>();

    /** The routes that this class has reserved in the claim table in order to block them, by application name. */
    private final Map<String, List<RouteClaim.Request>> requests = new HashMap<>();

    /**
     * The names of the applications whose definition has an unparseable domain. Their paths are closed on all of the
     * owner's sites, so the closed routes must be recomputed when those sites change.
     */
    private final Set<String> withUnknownDomain = new TreeSet<>();

    /**
     * The definitions that have protective filters or cannot be read, keyed by the source that currently provides them.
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

    /** Copies the entries of the previous plan. Later changes do not affect the original. */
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
     * Replaces the application definitions of {@code source}. The routes of definitions that have protective filters or
     * cannot be read are recorded for blocking. Routes that the new definitions supersede are unblocked.
     */
    void define(String source, List<Definition> definitions, Instant now) {
        Set<Offered> own = new LinkedHashSet<>();
        for (Definition definition : definitions) {
            if (definition.needsEntry()) {
                // A source can send an application twice: a definition that has become unreadable, and the last valid
                // one, which it keeps serving. If both have the same routes, those routes are still served, so treat
                // them as readable.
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
     * Forgets the filters of the oldest departed containers of {@code owner}, keeping the newest {@link
     * #MAX_GONE_CONTAINERS}. Entries that block routes are not affected.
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
     * Unblocks the routes that a newly accepted definition supersedes, unless some source still defines them. These
     * are:
     *
     * <ul>
     * <li>the application's own earlier routes
     * <li>routes of the owner's other applications that the new definition covers
     * </ul>
     *
     * <p>Also cancels an earlier {@code scrimp remove} of the application.
     */
    private void reopenReplaced(Definition definition, Instant now) {
        if (isRemoved(definition.key())) {
            update(definition.key(), places -> true, now);
        }
        Place place = definition.place();
        Set<String> names = new HashSet<>(withUnknownDomain);
        names.add(definition.name());
        for (String host : place.domains().isEmpty() ? List.of(Claims.ANY_DOMAIN) : place.domains()) {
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
     * Records which applications and endpoints currently compete for the routes of each application with protective
     * filters. These {@link Rivals} must be known in advance, so that they cannot take over the routes when that
     * application stops.
     */
    void followRivals(Map<String, RegisteredApplication> applications, Instant now) {
        withUnknownDomain.forEach(this::claim);
        Map<Key, Rivals> found = new HashMap<>();
        all().forEach(entry -> found.put(new Key(entry), entry.rivals()));
        Set<Key> present = allOffered().stream().map(Offered::key).collect(Collectors.toSet());
        requests.values().stream()
                .flatMap(List::stream)
                .flatMap(request -> request.routes().hosts().stream())
                .distinct()
                .forEach(host -> byRoute(claims.at(host)).forEach(inOrder -> addClaimants(inOrder, present, found)));
        found.forEach((key, rivals) -> {
            RegisteredApplication application = applications.get(key.name());
            setRivals(key, application == null ? rivals : withOffers(rivals, key, application), now);
        });
    }

    /**
     * Returns {@code known}, updated with the competitors that use the application's own name. These are offers with
     * different filters or from a different owner, which must not take over when the application's current endpoints
     * stop.
     */
    private Rivals withOffers(Rivals known, Key key, RegisteredApplication application) {
        Rivals rivals = application.withoutSettled(known);
        for (Offer offer : application.offers()) {
            if (!offer.rights().equals(key.rights()) && rivals.isWaiting(key.name())) {
                // Record that this offer comes from someone other than the application's owner. Otherwise its filters
                // would take over while the owner is offline, and the returning owner would be rejected for having
                // different filters.
                rivals = rivals.withForeign(offer);
            }
        }
        Offer decisive =
                application.mayHaveRivals() ? application.decisiveOffer().orElse(null) : null;
        // Remember which filters protect the application now, and exclude the endpoints that conflict with them. Skip
        // this if the filters come from an outdated container. That can happen when another load balancer has just told
        // us about a newer container.
        return decisive != null && rivals.newerThan(decisive).isEmpty() && isProtected(application.name(), decisive)
                ? application.withLeftOut(application.withContainersInForce(rivals, decisive), decisive)
                : rivals;
    }

    private boolean isProtected(String name, Offer offer) {
        // Check this offer's own settings as well as its name. A source can have several definitions with the same
        // name, and only some of them may have protective filters.
        return offered
                        .getOrDefault(offer.isStatic() ? Source.Configuration.handleOf(name) : offer.source(), Set.of())
                        .stream()
                        .anyMatch(one -> one.readable() && one.key().name().equals(name))
                && validator.isProtected(name, offer.terms().written());
    }

    /** Groups the claimants of a host by port and path, keeping each group in order of priority. */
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
     * Finds the applications that must not inherit one route when the application that protects it with filters stops,
     * and adds them to {@code found}. An application of the same owner that also has protective filters is a valid
     * replacement, and is not added.
     *
     * @param inOrder the applications that request the route, highest priority first
     * @param present the entries whose application some source currently defines
     * @param found the competitors recorded for each entry so far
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
                // Decide whether to bar the other application from taking over this route. If both applications have
                // protective filters, the one that requested the route later is barred, and stays barred after the
                // earlier one has gone.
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
     * Returns whether {@code one} and {@code other} are two tenants that run the same application behind the same
     * filters, so that either may take over from the other. The filters are known to match if both tenants are serving
     * the application now, or if the operator has set them.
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
     * Stores {@code rivals} as the competitors for the routes of the application that {@code key} identifies. Returns
     * the updated entry, or empty if nothing was changed.
     */
    private Optional<ClosedPath> setRivals(Key key, Rivals rivals, Instant now) {
        Optional<ClosedPath> next = find(key)
                .filter(entry -> !entry.places().isEmpty() && !entry.rivals().equals(rivals))
                .map(entry -> new ClosedPath(
                        key.name(), key.rights(), entry.places(), nextStamp(key, now), entry.removed(), rivals));
        return next.isPresent() && put(next.get()) ? next : Optional.empty();
    }

    /**
     * Returns the definitions that compete for an application's routes, collected from all entries with the
     * application's name.
     */
    Rivals rivals(String name) {
        List<ClosedPath> named = entries.get(name);
        return named == null
                ? Rivals.NONE
                : named.stream().map(ClosedPath::rivals).reduce(Rivals::and).orElseThrow();
    }

    /**
     * Returns which applications are barred from which routes. Each key names an application that competes for routes
     * that other applications protect with filters. The value identifies those other applications.
     */
    Map<String, Set<Key>> obstacles() {
        Map<String, Set<Key>> obstacles = new HashMap<>();
        for (ClosedPath entry : all()) {
            for (String rival : entry.rivals().waitingApplications()) {
                // A competitor is normally barred from this entry's routes. Let it pass if it has the same owner and
                // protective filters of its own, because it is then a valid replacement. Also let it pass if each
                // application bars the other, which happens when load balancers disagree about which tenant came first.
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
     * Notes that {@code source} no longer defines any application. The routes recorded for its applications are kept,
     * because this is when they need blocking.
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
     * Returns the sources that currently define the application {@code key} with the routes in {@code place}, whether
     * or not the rest of their definition is readable.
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
     * Computes the entries with which {@code scrimp remove} would unblock an application's routes, but does not store
     * them. A route stays recorded if a remaining source has a readable definition for it.
     *
     * @param name the application's name as the requesting member knows it. The operator may also name a tenant's
     *     application
     * @param rights the rights of the requesting member
     * @param withdrawing tests whether the command also removes a source's definition
     * @param waitsForRemoval tests whether an application is down because its old filters exclude its remaining
     *     endpoints. The command then discards those filters, even if it unblocks no route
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
     * Returns whether the stored entry that {@code removal} would replace has any routes to block. Some entries have
     * none, and only record which filters protected a container.
     */
    boolean closesRoutes(ClosedPath removal) {
        return places(new Key(removal)).stream().anyMatch(Place::canFallThrough);
    }

    /** Returns whether any current source still defines the entry's application in a form that cannot be read. */
    boolean hasUnreadableDefinition(ClosedPath entry) {
        Key key = new Key(entry);
        return offered.values().stream()
                .flatMap(Set::stream)
                .anyMatch(one -> !one.readable() && one.key().equals(key));
    }

    /**
     * Merges entries from an earlier run, from another load balancer, or from {@link #removals}.
     *
     * @return the entries that have changed as a result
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
                    // The peer's entry has replaced the local entry, but the peer may not have seen the newest
                    // container. Merge the container information from the replaced entry back in.
                    setRivals(new Key(other), other.rivals().withContainersOf(before), now)
                            .ifPresent(taken::add);
                }
            } else if (!newer && !isRemoved(new Key(other))) {
                // The local entry is newer and wins, but still copy the list of competing applications from the peer's
                // entry. The newer entry may have been written by a load balancer that started too late to see who had
                // the route first.
                Key key = new Key(other);
                setRivals(key, rivals(key).and(other.rivals()), now).ifPresent(taken::add);
            }
        }
        if (!taken.isEmpty()) {
            // Add the routes of all locally known definitions again. The peer's entries may lack some of them, and
            // routes that exceeded a limit earlier may fit now.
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
     * Returns the entries to send to other load balancers. An entry is left out if they can derive it themselves from
     * the current application definitions.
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
     * Edits the routes that are recorded for blocking under {@code key}.
     *
     * @param change modifies the set of routes in place, and returns true if the result should be stored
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
     * Returns the routes to block for {@code place}. If one of its domains could not be parsed, the intended site is
     * unknown, so all sites of the owner with {@code rights} are substituted.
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
     * Returns the hosts that an unparseable domain in {@code place} may have meant. These are the catch-all host, and
     * every host on which the owner with {@code rights} has a route that matches one of the paths.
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
     * Returns warnings about applications whose routes are blocked, and about applications whose routes cannot be
     * safeguarded because a storage limit was reached.
     */
    List<Finding> findings(AssignedRoutes routes, Map<String, RegisteredApplication> applications, Moment now) {
        Set<Offered> present = allOffered();
        Set<Finding> findings = new LinkedHashSet<>();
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
                findings.add(new Finding(explain(entry, route.get(), closed)));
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
                .forEach(names -> findings.add(new Finding(
                        RegistryProblem.TOO_MANY_CLOSED_PATHS.about(names.get(0), OfferValidator.listed(names)))));
        return List.copyOf(findings);
    }

    /**
     * Returns the warning for an application whose routes are blocked. An unparseable domain blocks its paths on all of
     * the owner's sites, so in that case the warning lists the affected sites.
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
     * Returns when {@link #findings} must be called again. By that time, an application will have been without a
     * backend for long enough to be reported.
     */
    Optional<Uptime> nextReport(Collection<RegisteredApplication> leftovers, Moment now) {
        return leftovers.stream()
                .filter(application -> entries.containsKey(application.name()))
                .flatMap(application -> reportedAt(application).stream())
                .filter(now.uptime()::isBefore)
                .min(Comparator.naturalOrder());
    }
}
