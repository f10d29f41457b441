package io.scrimplb.app.routing.registry;

import io.scrimplb.app.process.Subject;
import io.scrimplb.app.routing.registry.ClosedPath.Place;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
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

/**
 * Keeps the routes of protected applications, and of definitions that cannot be read, from falling to another application.
 *
 * <p>A definition is recorded as soon as it is seen, and from then on claims its routes with the lowest rank of its owner. So it does not
 * matter how an application disappears: the claim is already there, and answers 503. Only the owner ends it, with a new definition or with
 * {@code scrimp remove}. A definition that was already waiting is not new; see {@link Rivals}. Not thread-safe.
 */
final class ClosedPaths {
    /** Routes that are recorded for the operator, as {@link ClosedPath#routes} counts them. A limit refuses new entries and drops none. */
    static final int MAX_ROUTES_OF_OPERATOR = 5_000;

    /** The same for one tenant. */
    static final int MAX_ROUTES_PER_TENANT = 500;

    /** The same for all tenants together. */
    static final int MAX_ROUTES_OF_TENANTS = 5_000;

    /** The same for entries that were reopened, of which the oldest are dropped. All entries together fit into a file of 3 MB. */
    static final int MAX_REOPENED = 2_000;

    /** Applications of one owner that are reported as closed. */
    private static final int MAX_REPORTED = 20;

    /**
     * What a source says about one endpoint of an application.
     *
     * @param rights of its owner
     * @param closes whether it has protection or cannot be read
     * @param readable false if only its routes are known
     * @param accepted whether nothing of it was refused, so that it replaces the earlier definitions
     */
    record Definition(String name, Claims rights, Place place, boolean closes, boolean readable, boolean accepted) {
        private Key key() {
            return new Key(name, rights);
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

    /** @param readable false if the source knows nothing but the place */
    private record Offered(Key key, Place place, boolean readable) {}

    private record PortPath(int port, String path) {}

    private final ClaimTable claims;

    /** By name, one for each owner. The lists are immutable. */
    private final Map<String, List<ClosedPath>> entries = new TreeMap<>();

    /** What the entries have in the claim table, by name. */
    private final Map<String, List<RouteClaim.Request>> requests = new HashMap<>();

    /** The protected and unreadable definitions of the sources that are present, by source. */
    private final Map<String, Set<Offered>> offered = new HashMap<>();

    private final Map<Claims, Integer> routesByOwner = new HashMap<>();
    private int reopenedRoutes;
    private Runnable changed = () -> {};

    ClosedPaths(ClaimTable claims) {
        this.claims = claims;
    }

    /** A copy for a copy of the claim table. It has no listener. */
    ClosedPaths(ClosedPaths original, ClaimTable claims) {
        this(claims);
        entries.putAll(original.entries);
        requests.putAll(original.requests);
        offered.putAll(original.offered);
        routesByOwner.putAll(original.routesByOwner);
        reopenedRoutes = original.reopenedRoutes;
    }

    /** @param listener runs when {@link #all} or {@link #toShare} may have changed */
    void onChange(Runnable listener) {
        changed = listener;
    }

    /** Checks all places again, after the claim table has got another policy. */
    void policyChanged() {
        entries.keySet().forEach(this::claim);
    }

    /** Replaces the definitions of a source that is present. */
    void define(String source, List<Definition> definitions, Instant now) {
        Set<Offered> own = new HashSet<>();
        for (Definition definition : definitions) {
            if (definition.closes() && definition.place().canFallThrough()) {
                // An unreadable change of an application that is still served hides nothing at the same place.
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
            Set<Offered> replaced = new HashSet<>();
            definitions.stream().filter(Definition::accepted).forEach(accepted -> findReplaced(accepted, replaced));
            replaced.stream()
                    .filter(old -> !isOffered(old.key(), old.place(), any -> true))
                    .forEach(old -> update(old.key(), places -> places.remove(old.place()), now));
        }
        for (Definition definition : definitions) {
            if (definition.accepted() && isRemoved(definition.key())) {
                update(definition.key(), places -> true, now);
            }
        }
        own.forEach(one -> close(one.key(), one.place(), now));
    }

    /** An accepted definition replaces its owner's places with the same name, and those with other names whose routes it has. */
    private void findReplaced(Definition definition, Set<Offered> replaced) {
        Place place = definition.place();
        Set<String> names = new HashSet<>(Set.of(definition.name()));
        for (String host : place.domains().isEmpty() ? List.of(Claims.ANY_DOMAIN) : place.domains()) {
            claims.at(host).stream()
                    .filter(claim -> claim.claimant().rank().closed())
                    .forEach(claim -> names.add(claim.claimant().application()));
        }
        for (String name : names) {
            Key key = new Key(name, definition.rights());
            boolean sameName = name.equals(definition.name());
            if (!sameName && !definition.closes() && rivals(key).waiting().contains(definition.name())) {
                continue;
            }
            places(key).stream()
                    .filter(old -> sameName ? !(definition.closes() && old.equals(place)) : place.covers(old))
                    .forEach(old -> replaced.add(new Offered(key, old, true)));
        }
    }

    /** Records the {@link Rivals} of all entries, and keeps those with the name of an entry out of their applications. */
    void followRivals(Map<String, RegisteredApplication> applications, Instant now) {
        Map<Key, Rivals> found = new HashMap<>();
        for (ClosedPath entry : all()) {
            RegisteredApplication application = applications.get(entry.name());
            found.put(new Key(entry), application == null ? entry.rivals() : withOffers(entry.rivals(), application));
        }
        Set<Key> present = allOffered().stream().map(Offered::key).collect(Collectors.toSet());
        requests.values().stream()
                .flatMap(List::stream)
                .flatMap(request -> request.routes().hosts().stream())
                .distinct()
                .forEach(host -> byRoute(claims.at(host)).forEach(inOrder -> addClaimants(inOrder, present, found)));
        found.forEach((key, rivals) -> setRivals(key, rivals, now));
        applications.values().forEach(application -> application.keepOut(waiting(application.name()), now));
    }

    /** Adds the offers that are left out, and would drop the protection or a route. A later version is a new definition. */
    private Rivals withOffers(Rivals known, RegisteredApplication application) {
        Rivals rivals = known;
        if (!known.waiting().isEmpty()) {
            for (Offer offer : application.offers()) {
                rivals = rivals.withoutPredecessorsOf(offer);
            }
        }
        Offer decisive =
                application.offers().size() > 1 ? application.decisiveOffer().orElse(null) : null;
        if (decisive == null || !isProtected(application.name(), decisive)) {
            return rivals;
        }
        for (Offer offer : application.offersInUse()) {
            if (!FilterHolders.admits(decisive, offer)
                    && !(isProtected(application.name(), offer)
                            && offer.routes().equals(decisive.routes()))
                    && offer.terms().version().compareTo(decisive.terms().version()) <= 0) {
                rivals = rivals.withWaiting(offer.fingerprint());
            }
        }
        return rivals;
    }

    private boolean isProtected(String name, Offer offer) {
        return offered.getOrDefault(offer.isStatic() ? StaticOffers.source(name) : offer.source(), Set.of()).stream()
                .anyMatch(one -> one.readable() && one.key().name().equals(name));
    }

    /** For each port and path of a host, its claimants in order of priority. */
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
     * Adds the applications without protection that claim the same route as an entry.
     *
     * @param present the entries whose definitions are offered
     */
    private void addClaimants(List<Claimant> inOrder, Set<Key> present, Map<Key, Rivals> found) {
        for (Claimant closed :
                inOrder.stream().filter(one -> one.rank().closed()).toList()) {
            Key key = new Key(closed);
            boolean behind = false;
            for (Claimant other : inOrder) {
                behind |= new Key(other).equals(key);
                if (other.rank().limited() != closed.rank().limited()
                        || !places(new Key(other)).isEmpty()) {
                    continue;
                }
                boolean foreign = !other.rights().equals(key.rights());
                if (behind || (foreign && !present.contains(key))) {
                    found.computeIfPresent(key, (same, rivals) -> rivals.withWaiting(other.application()));
                } else if (foreign) {
                    found.computeIfPresent(key, (same, rivals) -> rivals.withEarlier(other.application()));
                }
            }
        }
    }

    /** @return the new entry; empty if nothing has changed */
    private Optional<ClosedPath> setRivals(Key key, Rivals rivals, Instant now) {
        Optional<ClosedPath> next = find(key)
                .filter(entry -> !entry.places().isEmpty() && !entry.rivals().equals(rivals))
                .map(entry -> new ClosedPath(
                        key.name(), key.rights(), entry.places(), nextStamp(key, now), entry.removed(), rivals));
        return next.isPresent() && put(next.get()) ? next : Optional.empty();
    }

    /** What waits for the entries with this name, as in {@link Rivals#waiting}. */
    List<String> waiting(String name) {
        return entries.getOrDefault(name, List.of()).stream()
                .flatMap(entry -> entry.rivals().waiting().stream())
                .toList();
    }

    /** For each waiting application, the entries whose routes it does not get. */
    Map<String, Set<Key>> obstacles() {
        Map<String, Set<Key>> obstacles = new HashMap<>();
        for (ClosedPath entry : all()) {
            for (String rival : entry.rivals().waiting()) {
                boolean hasGotProtection = entries.getOrDefault(rival, List.of()).stream()
                        .anyMatch(own -> !own.equals(entry) && !own.places().isEmpty());
                if (!hasGotProtection) {
                    obstacles.computeIfAbsent(rival, first -> new HashSet<>()).add(new Key(entry));
                }
            }
        }
        return obstacles;
    }

    /** Takes the last definitions of a source that is away. They may be outdated, so they reopen nothing and undo no removal. */
    void defineAway(List<Definition> definitions, Instant now) {
        definitions.stream()
                .filter(one -> one.closes() && one.place().canFallThrough() && !isRemoved(one.key()))
                .forEach(one -> close(one.key(), one.place(), now));
    }

    /** A source has gone. Its entries stay. */
    void withdraw(String source) {
        setOffered(source, Set.of());
    }

    private void setOffered(String source, Set<Offered> next) {
        Set<Offered> before = next.isEmpty() ? offered.remove(source) : offered.put(source, next);
        if (!next.equals(Objects.requireNonNullElse(before, Set.of()))) {
            changed.run();
        }
    }

    private boolean isOffered(Key key, Place place, Predicate<String> sources) {
        return isOffered(new Offered(key, place, true), sources) || isOffered(new Offered(key, place, false), sources);
    }

    private boolean isOffered(Offered wanted, Predicate<String> sources) {
        return offered.entrySet().stream()
                .anyMatch(source -> source.getValue().contains(wanted) && sources.test(source.getKey()));
    }

    private Set<Offered> allOffered() {
        return offered.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    }

    /**
     * The entries that {@code scrimp remove} would write. What another source serves stays recorded.
     *
     * @param name as the member calls it. The operator may also name the application of a tenant
     * @param rights of the member
     */
    List<ClosedPath> removals(String name, Claims rights, String source, Instant now) {
        Stream<ClosedPath> named = rights.unlimited()
                ? entries.getOrDefault(name, List.of()).stream()
                : all().stream()
                        .filter(entry -> entry.rights().equals(rights)
                                && UpstreamSpec.localName(entry.name()).equals(name));
        List<ClosedPath> removals = new ArrayList<>();
        named.forEach(entry -> {
            Key key = new Key(entry);
            List<Place> kept = entry.places().stream()
                    .filter(place -> isOffered(new Offered(key, place, true), other -> !other.equals(source)))
                    .toList();
            if (kept.size() < entry.places().size()) {
                removals.add(
                        new ClosedPath(entry.name(), entry.rights(), kept, nextStamp(key, now), true, Rivals.NONE));
            }
        });
        return removals;
    }

    /** Whether a source that is present still has a definition for this entry that cannot be read. */
    boolean hasUnreadableDefinition(ClosedPath entry) {
        return allOffered().stream()
                .anyMatch(one -> !one.readable() && one.key().equals(new Key(entry)));
    }

    /**
     * Takes entries of an earlier run, of another load balancer, or of {@link #removals}.
     *
     * @return those that were newer than the known ones
     */
    List<ClosedPath> merge(List<ClosedPath> others, Instant now) {
        List<ClosedPath> taken = new ArrayList<>();
        for (ClosedPath other : others) {
            boolean newer = find(new Key(other))
                    .map(known -> ClosedPath.OLDEST_FIRST.compare(other, known) > 0)
                    .orElse(true);
            if (newer && put(other)) {
                taken.add(other);
            } else if (!newer && !isRemoved(new Key(other))) {
                // A load balancer that has started later cannot tell which definition was first.
                Key key = new Key(other);
                setRivals(key, rivals(key).and(other.rivals()), now).ifPresent(taken::add);
            }
        }
        if (!taken.isEmpty()) {
            // The other load balancer may not see all definitions, and a removal may have made room.
            allOffered().stream()
                    .filter(one -> !isRemoved(one.key()))
                    .forEach(one -> close(one.key(), one.place(), now));
        }
        return taken;
    }

    List<ClosedPath> all() {
        return entries.values().stream().flatMap(List::stream).toList();
    }

    /** The entries that another load balancer cannot learn from the sources that are present. */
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

    /** @param change returns whether the entry has to be written */
    private void update(Key key, Predicate<Set<Place>> change, Instant now) {
        Set<Place> places = new HashSet<>(places(key));
        if (change.test(places)) {
            put(new ClosedPath(key.name(), key.rights(), List.copyOf(places), nextStamp(key, now), false, rivals(key)));
        }
    }

    /** @return false if there is no room for it */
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
        changed.run();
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

    /** @param sign 1 adds the entry, and -1 removes it */
    private void count(ClosedPath entry, int sign) {
        List<ClosedPath> ofName = new ArrayList<>(entries.getOrDefault(entry.name(), List.of()));
        if (sign > 0) {
            ofName.add(entry);
        } else {
            ofName.remove(entry);
        }
        entries.compute(entry.name(), (name, old) -> ofName.isEmpty() ? null : List.copyOf(ofName));
        int routes = sign * entry.routes();
        if (entry.places().isEmpty()) {
            reopenedRoutes += routes;
        } else {
            routesByOwner.merge(entry.rights(), routes, (sum, more) -> sum + more == 0 ? null : sum + more);
        }
    }

    private void claim(String name) {
        OfferValidator validator = new OfferValidator(claims.policy(), TokenDomains.NONE);
        List<RouteClaim.Request> next = new ArrayList<>();
        for (ClosedPath entry : entries.getOrDefault(name, List.of())) {
            Claimant.Rank rank =
                    entry.rights().unlimited() ? Claimant.Rank.TRUSTED_CLOSED : Claimant.Rank.LIMITED_CLOSED;
            for (Place place : entry.places()) {
                next.add(new RouteClaim.Request(rank, entry.rights(), validator.routes(place, entry.rights())));
            }
        }
        List<RouteClaim.Request> before = requests.getOrDefault(name, List.of());
        if (!next.equals(before)) {
            claims.replaceClosed(name, before, next);
            requests.compute(name, (same, old) -> next.isEmpty() ? null : next);
        }
    }

    /** Says which applications are closed and how to reopen them, and which are beyond the limits. */
    List<ProblemFinder.Finding> findings(RouteAssignment assignment, Map<String, RegisteredApplication> applications) {
        Set<Offered> present = allOffered();
        Set<ProblemFinder.Finding> findings = new LinkedHashSet<>();
        Map<Claims, Integer> reported = new HashMap<>();
        for (ClosedPath entry : all()) {
            String name = entry.name();
            Optional<String> route = assignment
                    .closedRoute(name)
                    .or(() -> Optional.ofNullable(applications.get(name))
                            .filter(RegisteredApplication::isOnlyRemembered)
                            .flatMap(
                                    application -> application.routes().stream().findFirst()));
            if (route.isPresent()
                    && !isDefined(entry, present)
                    && reported.merge(entry.rights(), 1, Integer::sum) <= MAX_REPORTED) {
                boolean unreadable = entry.places().stream()
                        .anyMatch(place -> present.contains(new Offered(new Key(entry), place, false)));
                String reason = unreadable
                        ? "its definition cannot be used: correct the definition, or delete it and"
                        : "it was protected or its definition could not be read: define the application again, or";
                findings.add(warning(
                        name,
                        route.get() + " answers 503, because " + reason + " run 'scrimp remove " + name
                                + "' to leave its requests to other applications",
                        "closed",
                        name + " stays closed"));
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
                .forEach(names -> findings.add(warning(
                        names.get(0),
                        "the limit of closed paths is reached, so those of " + OfferValidator.listed(names)
                                + " would fall to another application: run 'scrimp remove' for applications that are gone",
                        "unrecorded",
                        "The paths of " + names.get(0) + " would not stay closed")));
        return List.copyOf(findings);
    }

    private static ProblemFinder.Finding warning(String name, String message, String condition, String summary) {
        return new ProblemFinder.Finding(
                Subject.application(name),
                message,
                null,
                problem -> problem.warning().called(condition, summary));
    }
}
