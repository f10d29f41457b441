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
     * Maximum number of routes recorded for the operator, as counted by {@link ClosedPath#routes}. Once this limit or
     * one of the two tenant limits below is reached, new routes are not recorded. Closed routes are never reopened to
     * make room.
     */
    static final int MAX_ROUTES_OF_OPERATOR = 5_000;

    /** Maximum number of routes in the entries of one tenant. */
    static final int MAX_ROUTES_PER_TENANT = 500;

    /** Maximum number of recorded routes, summed over all tenants. */
    static final int MAX_ROUTES_OF_TENANTS = 5_000;

    /**
     * Maximum number of routes in all tombstones. A tombstone records that closed paths were reopened. The oldest
     * tombstones are dropped first. Even if every limit in this class is reached, the entries fit into a 3 MB file.
     */
    static final int MAX_REOPENED = 2_000;

    /**
     * Maximum number of entries, per owner, that only record the protective filters of a container that is gone. These
     * entries block no routes and are invisible to users, so nobody removes them. Without this limit they would
     * eventually use up the space for all entries.
     */
    private static final int MAX_GONE_CONTAINERS = 50;

    /**
     * How long an application must be without a backend before it is reported as closed. This is longer than a restart
     * takes.
     */
    private static final Duration REPORT_AFTER = Duration.ofSeconds(15);

    /**
     * Maximum number of closed applications reported per owner. It also limits the number of sites listed in one
     * report.
     */
    private static final int MAX_REPORTED = 20;

    /**
     * The definition that a source gives for one endpoint of an application.
     *
     * @param rights the rights of the application's owner
     * @param closes whether the definition has protection or cannot be read
     * @param readable false if only the routes of the definition are known
     * @param accepted whether no part of the definition was refused. Only an accepted definition replaces earlier ones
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

    /** An application and its owner. */
    record Key(String name, Claims rights) {
        Key(Claimant claimant) {
            this(claimant.application(), claimant.rights());
        }

        Key(ClosedPath entry) {
            this(entry.name(), entry.rights());
        }
    }

    /** @param readable false if only the routes of the definition could be parsed */
    private record Offered(Key key, Place place, boolean readable) {}

    private record PortPath(int port, String path) {}

    private final ClaimTable claims;

    /** The entries by application name, with one entry per owner. The lists are immutable. */
    private final Map<String, List<ClosedPath>> entries = new TreeMap<>();

    /** The routes that are currently reserved in the claim table for each closed-path entry, by application name. */
    private final Map<String, List<RouteClaim.Request>> requests = new HashMap<>();

    /**
     * The names of the applications whose definition has an unparseable domain. Their paths are closed on all of the
     * owner's sites, so the closed routes must be recomputed when those sites change.
     */
    private final Set<String> withUnknownDomain = new TreeSet<>();

    /** For each current source, its application definitions that are either protected or unreadable. */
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

    /** Recomputes the routes that each entry reserves. Call it after the policy of the claim table has changed. */
    void policyChanged() {
        entries.keySet().forEach(this::claim);
    }

    /** Replaces the application definitions that a source currently provides. */
    void define(String source, List<Definition> definitions, Instant now) {
        Set<Offered> own = new LinkedHashSet<>();
        for (Definition definition : definitions) {
            if (definition.needsEntry()) {
                // When a definition becomes unreadable, its source keeps serving the last valid version. If both have
                // the same routes, count the definition as readable.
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
     * Limits the number of entries that an owner has for departed containers, by dropping the oldest. The limit is
     * {@link #MAX_GONE_CONTAINERS}.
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

    /** Updates the {@link Rivals} of all entries. */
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
     * Adds an application's excluded definitions to its known rivals. A rival is a definition that must not take over
     * the application's routes. A definition is excluded if it has different filters or a different owner.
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
        // Record the current filters, unless they come from an outdated container. Another load balancer may have
        // reported a newer container that is not in effect here yet.
        return decisive != null && rivals.newerThan(decisive).isEmpty() && isProtected(application.name(), decisive)
                ? application.withLeftOut(application.withContainersInForce(rivals, decisive), decisive)
                : rivals;
    }

    private boolean isProtected(String name, Offer offer) {
        // A source can have several definitions with the same name. Finding the name is therefore not enough: also
        // check that this particular definition is protected.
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
     * Records which applications compete for a protected route. For each closed-path entry on the route, the other
     * applications that request the route become the entry's rivals. A protected application with the same owner as the
     * entry is not a rival.
     *
     * @param inOrder the applications that request the route, in order of priority
     * @param present the entries that some source currently defines
     * @param found the rivals of each entry, which this method extends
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
                // Decide whether the other application must be kept off this route. Of two protected applications, the
                // one that requested the route later is kept off, even after the earlier one has gone.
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
     * Returns whether two tenants share an application and protect it in the same way. This is the case if both tenants
     * currently serve the application, or if the operator has set the application's filters.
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

    /** Replaces the rivals of an entry. Returns the new entry, or empty if nothing has changed. */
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
     * Returns the applications that are blocked from taking over protected routes. Each application name is mapped to
     * the closed-path entries that block it.
     */
    Map<String, Set<Key>> obstacles() {
        Map<String, Set<Key>> obstacles = new HashMap<>();
        for (ClosedPath entry : all()) {
            for (String rival : entry.rivals().waitingApplications()) {
                // Keep the competing application off the entry's routes, with two exceptions. (1) It is also protected
                // and has the same owner, so it counts as a replacement. (2) The two would block each other, which
                // happens when load balancers disagree about which tenant was first.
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
     * Records the protected routes from the last known definitions of a backend that has left the cluster. The
     * definitions may be out of date, so they never reopen a closed route or undo a {@code scrimp remove}.
     */
    void defineAway(List<Definition> definitions, Instant now) {
        definitions.stream()
                .filter(one -> one.needsEntry() && !isRemoved(one.key()))
                .forEach(one -> close(one.key(), one.place(), now));
    }

    /** Forgets the definitions of a source that has gone. The entries that were recorded for them remain. */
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
     * Returns the sources that currently define the given routes for an application. Unreadable definitions count too.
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
     * Returns the entries that {@code scrimp remove} would write, without changing anything. Routes for which a source
     * still has a readable definition stay recorded.
     *
     * @param name the application's name as the requesting member knows it. The operator may also name a tenant's
     *     application
     * @param rights the rights of the requesting member
     * @param withdrawing tests whether a source gives up its own definition with this command
     * @param waitsForRemoval tests whether an application has excluded endpoints that the command should admit, even if
     *     no route is reopened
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
     * Returns whether the entry that is about to be removed blocks any routes. Some entries block nothing and only
     * record which filters protected a container.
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
                // Keep the local entry, which is newer, but add the competing definitions (rivals) from the peer's
                // entry. The newer entry may come from a load balancer that started too late to see who had the route
                // first.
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

    /** @param change modifies the routes recorded in the entry, and returns whether the entry has to be written */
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
     * Returns the routes to close. A domain that could not be parsed is replaced with all sites that belong to the
     * application's owner.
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
     * Returns the hosts to use for a definition whose domain could not be parsed. The definition's paths are closed on
     * these hosts: the catch-all host, and every host on which the same owner serves one of the paths.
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
