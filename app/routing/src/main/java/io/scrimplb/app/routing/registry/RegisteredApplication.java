package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.OfferedVersion;
import io.scrimplb.app.routing.rollout.RolloutInput;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutSnapshot;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.PathPrefix;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One application, combined from all backends that announce the same {@linkplain ApplicationNames name}. What one
 * backend announces for it is called an <em>offer</em>.
 *
 * <p>An offer must pass several checks to get requests. {@link TokenSharing} checks the join token, {@link
 * FilterHolders} checks the filters, and the protocol must match the other offers.
 *
 * <p>When the last backend leaves, the application's routes stay reserved for a while.
 *
 * <p>Effectively immutable: every change returns a copy. An unchanged application can be recognized by identity.
 */
final class RegisteredApplication implements Cloneable {
    /**
     * The shared state that is needed to update an application.
     *
     * @param claims the table in which the application requests its routes
     * @param unreachable the endpoints that refuse connections and whose backends have left the cluster
     */
    record Context(ClaimTable claims, Set<InetSocketAddress> unreachable, Uptime now) {}

    private final String name;

    /**
     * Each backend's announcement for this application, keyed by backend. Ordered by when each backend first announced.
     */
    private Map<String, Offer> offers = Map.of();

    private RetainedOffers retained = RetainedOffers.NONE;
    /**
     * The routes that the application currently requests, including those that stay reserved for a while after their
     * endpoints have gone.
     */
    private Set<RouteClaim.Request> requests = Set.of();
    /** The backends that get no requests because their tokens do not entitle them to serve this application. */
    private Set<String> excluded = Set.of();

    /**
     * Endpoints that must get no requests, even as a last resort. For example, an endpoint without the application's
     * password filter could expose protected content.
     */
    private Rivals rivals = Rivals.NONE;

    /**
     * Excluded endpoints that may serve again, because an active backend has switched to the same filters. This list
     * bridges the time until {@link ClosedPaths} removes the exclusion.
     */
    private List<Offer> adopted = List.of();

    private @Nullable ApplicationProtocol protocol;
    private RolloutSnapshot rollout = RolloutSnapshot.NONE;

    /** Whether the traffic split between versions must be recomputed because a backend has announced a change. */
    private boolean planIsOutdated;

    private FilterHolders holders = FilterHolders.NONE;
    private @Nullable List<FilterSpec> lastFilters;
    private long lastSettingsBytes;
    /**
     * When we began to reserve routes whose endpoints have disappeared, or null if there are no such routes. Used to
     * expire the reservation.
     */
    private @Nullable Uptime rememberedSince;

    /** The running versions from which {@link #plan} was computed, or null if it must be recomputed. */
    private @Nullable List<OfferedVersion> plannedVersions;

    RegisteredApplication(String name, Rivals rivals) {
        this.name = name;
        this.rivals = rivals;
    }

    /** A shallow copy is sufficient, because the value of every field is immutable. */
    private RegisteredApplication copy() {
        try {
            return (RegisteredApplication) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    String name() {
        return name;
    }

    /** Returns a copy with one backend's endpoints, routes and settings added or replaced. */
    RegisteredApplication withOffer(Offer offer, Context context) {
        Offer before = offers.get(offer.source());
        if (offer.equals(before)
                && hasPlannedVersions()
                && offers.size() == 1
                && !isLeftover()
                && plan().split().groups().isEmpty()) {
            // Nothing has changed. This is common, because a backend re-announces all its applications when any of them
            // changes.
            return this;
        }
        RegisteredApplication next = copy();
        if (before != null && rivals.keepsOut(offer) && servingOffers().containsAll(before.byEndpoint())) {
            next.adopted = Stream.concat(adopted.stream(), Stream.of(offer)).toList();
            next.rivals = rivals.without(offer);
        }
        next.retained = retained.without(old -> old.source().equals(offer.source()));
        next.offers = new LinkedHashMap<>(offers);
        next.offers.put(offer.source(), sharingRoutes(offer));
        next.planIsOutdated = !plan().split().groups().isEmpty();
        return next.settle(context);
    }

    /**
     * Deduplicates the route set of {@code offer} to save memory. Most backends of an application announce identical
     * routes.
     */
    private Offer sharingRoutes(Offer offer) {
        for (Offer other : offers.values()) {
            if (other.routes().equals(offer.routes())) {
                return offer.withRoutes(other.routes());
            }
        }
        return offer;
    }

    /**
     * Returns a copy without one backend's endpoints. Its routes normally stay reserved for a while.
     *
     * @param onPurpose whether the removal is deliberate. If so, and no backends remain, the routes are released at
     *     once
     */
    RegisteredApplication withoutOffer(String source, boolean onPurpose, Context context) {
        Offer gone = offers.get(source);
        if (gone == null) {
            return this;
        }
        RegisteredApplication next = copy();
        next.offers = new LinkedHashMap<>(offers);
        next.offers.remove(source);
        next.settle(context);
        if (onPurpose && !next.hasOffers()) {
            // Release the routes. A tenant may release only its own.
            next.withdraw(
                    request -> gone.rights().unlimited() || request.rights().equals(gone.rights()), context);
        }
        return next;
    }

    /**
     * Returns a copy in which the backends in {@code sources} have left the cluster. Their endpoints are kept as a
     * fallback, because the application itself is probably still running there.
     */
    RegisteredApplication withAway(Set<String> sources, Context context) {
        RegisteredApplication next = copy();
        next.offers = new LinkedHashMap<>(offers);
        next.offers.keySet().removeAll(sources);
        for (Offer offer : offersInUse()) {
            if (sources.contains(offer.source()) && !offer.endpoints().isEmpty()) {
                next.retained = next.retained.with(offer);
            }
        }
        return next.settle(context);
    }

    /** Returns a copy without the fallback endpoints of one departed backend. */
    RegisteredApplication withoutRetained(String source, Context context) {
        return retained.contains(source)
                ? withRetained(retained.without(offer -> offer.source().equals(source)), context)
                : this;
    }

    /**
     * When a backend leaves the cluster, we keep its endpoints as a fallback. Returns a copy without the fallback
     * endpoints that belong to tenants. The routes stay in place, because the caller may add some endpoints back.
     */
    RegisteredApplication withoutRetainedTenants() {
        RegisteredApplication next = copy();
        next.retained = retained.without(offer -> !offer.rights().unlimited());
        return next;
    }

    /**
     * Returns a copy with new fallback endpoints, and recomputes which endpoints get requests. A fallback endpoint
     * belongs to a backend that has left the cluster.
     */
    RegisteredApplication withRetained(RetainedOffers others, Context context) {
        RegisteredApplication next = copy();
        next.retained = others;
        return next.settle(context);
    }

    /**
     * When an application's endpoints disappear, its routes stay reserved for a while. Returns a copy in which this
     * reservation has ended.
     */
    RegisteredApplication withoutRemembered(Context context) {
        RegisteredApplication next = copy();
        next.withdraw(request -> request.rank().remembered(), context);
        return next.withRetained(retained.inUse().isEmpty() ? RetainedOffers.NONE : retained, context);
    }

    /**
     * Returns a copy that forgets departed tenant backends, including their reserved routes and fallback endpoints. The
     * operator's backends are not affected.
     */
    RegisteredApplication withoutRememberedTenants(Context context) {
        RegisteredApplication next = withoutRetainedTenants();
        next.withdraw(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED, context);
        return next.settle(context);
    }

    /**
     * Returns whether the application has any backend, counting those that have left the cluster but are kept as a
     * fallback.
     */
    boolean hasOffers() {
        return !offers.isEmpty() || !retained.isEmpty();
    }

    /**
     * Returns whether the application has leftovers that must be cleaned up later: endpoints whose backend has left the
     * cluster, or routes that stay reserved after losing their last endpoint.
     */
    boolean isLeftover() {
        return !retained.isEmpty() || rememberedSince != null;
    }

    /** Returns the application's estimated heap usage in bytes. */
    long bytes(ApplicationCost cost) {
        return isOnlyRemembered()
                ? rememberedBytes(cost)
                : cost.application()
                        + Stream.concat(offers.values().stream(), retained.inUse().stream())
                                .mapToLong(cost::offer)
                                .sum();
    }

    /**
     * Returns the estimated heap usage in bytes when the application has no endpoints left and only its routes and
     * settings are kept.
     */
    long rememberedBytes(ApplicationCost cost) {
        return cost.application()
                + cost.endpoint()
                + lastSettingsBytes
                + requests.stream()
                        .mapToLong(request -> ApplicationCost.routes(request.routes()))
                        .sum();
    }

    /**
     * Returns whether the application has lost all its backends, and exists only to keep its routes reserved for a
     * while.
     */
    boolean isOnlyRemembered() {
        return rememberedSince != null && offers.isEmpty() && retained.inUse().isEmpty();
    }

    /** Returns the routes that are reserved for a tenant in case its lost endpoints come back. */
    List<RouteClaim.Request> limitedRemembered() {
        return requests.stream()
                .filter(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED)
                .toList();
    }

    /**
     * Returns whether the application belongs to the operator rather than a tenant. This is the case if any of its
     * routes came from one of the operator's backends.
     */
    boolean isTrusted() {
        return requests.stream().anyMatch(request -> !request.rank().limited());
    }

    /** Returns the tenant whose quotas the application uses; see {@link Claims#tenant}. */
    String tenant() {
        Stream<Claims> rights = requests.isEmpty()
                ? offers.values().stream().map(Offer::rights)
                : requests.stream().map(RouteClaim.Request::rights);
        return rights.map(TokenDomains::key).min(Comparator.naturalOrder()).orElse("");
    }

    /** Returns the valid path prefixes that the application claims, in sorted order. */
    List<String> paths() {
        return requests.stream()
                .flatMap(request -> request.routes().paths().stream())
                .filter(path -> PathPrefix.fault(path) == null)
                .distinct()
                .sorted()
                .toList();
    }

    Collection<Offer> offers() {
        return offers.values();
    }

    @Nullable
    Offer offer(String source) {
        return offers.get(source);
    }

    @Nullable
    ApplicationProtocol protocol() {
        return protocol;
    }

    /**
     * Returns when the application's routes will be released for lack of endpoints, or empty if no release is pending.
     *
     * @param time how long a route stays reserved after losing its last endpoint
     */
    Optional<Uptime> rememberedUntil(Duration time) {
        return rememberedSince == null ? Optional.empty() : Optional.of(rememberedSince.plus(time));
    }

    /**
     * Returns whether the application can be forgotten, because no backend announces it and no routes are reserved for
     * it.
     */
    boolean isGone() {
        return offers.isEmpty() && requests.isEmpty();
    }

    RetainedOffers retained() {
        return retained;
    }

    /**
     * Returns whether a backend may serve this application. The backend must use the application's protocol, and its
     * join token and filters must have been accepted.
     */
    boolean isInUse(Offer offer) {
        return speaksTheProtocol(offer) && !isExcluded(offer) && !isKeptOut(offer);
    }

    /**
     * Returns a copy with a new list of excluded endpoints, which get no requests. An example is an old container that
     * lacks the application's password filter.
     */
    RegisteredApplication withRivals(Rivals recorded, Context context) {
        if (recorded.equals(rivals) && adopted.isEmpty()) {
            return this;
        }
        RegisteredApplication next = copy();
        next.adopted = List.of();
        next.rivals = recorded;
        return recorded.equals(rivals) ? next : next.settle(context);
    }

    boolean isKeptOut(Offer offer) {
        return rivals.keepsOut(offer);
    }

    /**
     * Looks for a newer container that has replaced this endpoint's container and uses different filters.
     *
     * @return the newer container's filters and creation time, or empty if there is no such container
     */
    Optional<ContainerProtection> newerProtection(Offer offer) {
        return rivals.newerThan(offer);
    }

    /**
     * Returns whether a filter conflict has left the application with no usable endpoint. For example, a
     * password-protected container has stopped, and only an unprotected one is left. The operator can resolve this by
     * discarding the old filters with {@code scrimp remove}.
     */
    boolean waitsForRemoval() {
        return availableOffers().stream().noneMatch(Offer::answers)
                && offers.values().stream().anyMatch(offer -> isKeptOut(offer) && !rivals.isForeign(offer));
    }

    /**
     * Readmits excluded endpoints, for example after their filters were corrected or their version was promoted.
     *
     * @param known the current exclusions
     * @return the exclusions that remain
     */
    Rivals withoutSettled(Rivals known) {
        if (known.isEmpty()) {
            return known;
        }
        List<Offer> entries = entries(offers.values());
        Rivals open = known.withoutSettled(entries).withoutAskedFor(entries(allOffers()), rollout.state());
        return adopted.stream().reduce(open, Rivals::without, Rivals::and);
    }

    /**
     * Remembers the filters and creation time of the serving containers. This keeps an older container with different
     * filters from taking over later.
     *
     * @param decisive the endpoint that defines the application's filters
     * @return an updated copy of {@code known}
     */
    Rivals withContainersInForce(Rivals known, Offer decisive) {
        List<Offer.Container> containers = entries(allOffers()).stream()
                .filter(entry ->
                        entry.answers() && entry.rights().equals(decisive.rights()) && entry.hasFiltersOf(decisive))
                .flatMap(entry -> Stream.ofNullable(entry.terms().container()))
                .toList();
        return containers.isEmpty() || isHeldBack(decisive)
                ? known
                : known.withInForce(
                        decisive.rights(),
                        ContainerProtection.of(containers, rollout.state().decidedAt()));
    }

    /**
     * Excludes endpoints with outdated filters, so that they cannot take over in an outage. For example, once version 2
     * adds a password, the unprotected version 1 must not serve as a fallback.
     *
     * @param known the existing exclusions
     * @param decisive the endpoint that defines the application's filters
     */
    Rivals withLeftOut(Rivals known, Offer decisive) {
        Rivals next = known;
        for (Offer entry : entries(allOffers().stream().filter(this::isInUse).toList())) {
            ApplicationVersion version = entry.terms().version();
            int age = decisive.terms().version().compareTo(version);
            // Right after a restart, we may not know yet which of the two versions should serve. Do not exclude either
            // until that is decided.
            boolean undecided = isHeldBack(decisive) && isHeldBack(entry);
            boolean outdated = age == 0
                    ? offers.containsKey(entry.source()) || holders.isStranger(entry)
                    : !undecided && (age > 0 || rollout.state().isReplaced(version));
            if (outdated
                    && !isKeptOut(entry)
                    && known.newerThan(entry).isEmpty()
                    && !FilterHolders.admits(decisive, entry)) {
                next = next.withWaiting(entry, decisive, rollout.state().decidedAt());
            }
        }
        return next;
    }

    /**
     * Returns whether this application could have endpoints with conflicting filters. Even a single container carries
     * that risk, because someone may restart an older container next to it.
     */
    boolean mayHaveRivals() {
        List<Offer> entries = entries(allOffers());
        return entries.size() > 1
                || entries.stream().anyMatch(entry -> entry.terms().container() != null);
    }

    private List<Offer> allOffers() {
        return Stream.concat(offers.values().stream(), retained.all().stream()).toList();
    }

    private static List<Offer> entries(Collection<Offer> among) {
        return among.stream().flatMap(offer -> offer.byEndpoint().stream()).toList();
    }

    /** Returns whether a backend is barred from this application by the limits of its join token. */
    boolean isExcluded(Offer offer) {
        return excluded.contains(offer.source());
    }

    private boolean speaksTheProtocol(Offer offer) {
        return offer.usable() && offer.protocol() == protocol;
    }

    List<Offer> offersInUse() {
        return offers.values().stream().filter(this::isInUse).toList();
    }

    /**
     * Returns the endpoints to pass to the proxy. Each must be available and have the same filters as the application.
     */
    List<Offer> servingOffers() {
        List<Offer> serving = availableOffers();
        if (serving.size() > 1) {
            serving.removeIf(admission().negate());
        }
        return serving;
    }

    /**
     * Returns a predicate that tests whether a backend's filters match the application's current filters. One matching
     * endpoint on the backend is enough.
     */
    Predicate<Offer> admission() {
        return admission(decisiveOffer());
    }

    private static Predicate<Offer> admission(Optional<Offer> decisive) {
        return offer -> decisive.isEmpty()
                || (FilterHolders.admits(decisive.get(), offer)
                        && !FilterHolders.lacksCredentials(decisive.get(), offer));
    }

    /**
     * Returns the candidate endpoints for requests, with those of disconnected backends last. The list may include
     * endpoints with the wrong filters; {@code servingOffers} removes those.
     */
    private List<Offer> availableOffers() {
        List<Offer> serving = new ArrayList<>();
        offersInUse().forEach(offer -> serving.addAll(offer.byEndpoint()));
        retained.inUse().stream()
                .filter(offer -> offer.protocol() == protocol)
                .forEach(offer -> serving.addAll(offer.byEndpoint()));
        serving.removeIf(this::isKeptOut);
        return serving;
    }

    /**
     * Returns the endpoint whose settings apply to the whole application. Endpoints can announce different settings,
     * for example during a rollout. An endpoint of the current version is preferred.
     */
    Optional<Offer> decisiveOffer() {
        return decisiveAmong(candidates());
    }

    /**
     * Chooses the endpoint whose settings apply to the whole application. As a side effect, removes the candidates
     * whose filters differ from that endpoint's.
     */
    private Optional<Offer> decisiveAmong(List<Offer> candidates) {
        if (candidates.size() > 1) {
            holders.choose(candidates).ifPresent(chosen -> candidates.removeIf(offer -> !offer.hasFiltersOf(chosen)));
        }
        return first(candidates, offer -> offer.terms().version().equals(plan().current()))
                .or(() -> first(candidates, offer -> true));
    }

    /** Returns the endpoints from which the application may take its settings. */
    private List<Offer> candidates() {
        List<Offer> trusted = mostTrusted();
        if (trusted.stream().anyMatch(Offer::answers)) {
            // Ignore backends that cannot answer requests, for example because their container has stopped.
            trusted.removeIf(offer -> !offer.answers());
        }
        if (!trusted.stream().allMatch(Offer::isChild)) {
            // Avoid taking the settings from a child load balancer, which does not announce its filters. Copying its
            // settings could remove a password check from the application's other backends.
            trusted.removeIf(Offer::isChild);
        }
        if (plan().versions().size() > 1 && !trusted.stream().allMatch(this::isHeldBack)) {
            trusted.removeIf(this::isHeldBack);
        }
        return trusted;
    }

    private boolean isHeldBack(Offer offer) {
        return offer.byEndpoint().stream()
                .allMatch(entry -> plan().holdsBack(entry.terms().version()));
    }

    /**
     * Returns whether a backend has stopped serving the application but may come back. Examples are a stopped container
     * and a backend that recently left the cluster.
     */
    private boolean mayReturn(String source) {
        Offer offer = offers.get(source);
        return offer != null
                ? !offer.answers()
                : retained.contains(source)
                        && retained.inUse().stream()
                                .noneMatch(away -> away.source().equals(source));
    }

    /** Returns the filters that the application uses, or empty if it has no backend to take them from. */
    Optional<List<FilterSpec>> filters() {
        return decisiveOffer().map(Offer::filters);
    }

    /** Returns the filters with which the application was last served. They still apply while it has no endpoint. */
    Optional<List<FilterSpec>> lastFilters() {
        return Optional.ofNullable(lastFilters);
    }

    /**
     * Returns the backends with the highest level of trust. Static backends rank first, the operator's backends second,
     * and tenants' backends last. Backends with unreadable settings are ignored.
     */
    List<Offer> mostTrusted() {
        List<Offer> serving = availableOffers();
        serving.removeIf(offer -> offer.terms().settings().isEmpty());
        if (serving.stream().anyMatch(Offer::isStatic)) {
            serving.removeIf(offer -> !offer.isStatic());
        } else if (serving.stream().anyMatch(offer -> offer.rights().unlimited())) {
            serving.removeIf(offer -> !offer.rights().unlimited());
        }
        return serving;
    }

    /**
     * Decides which versions get requests, and returns the updated application. Only the most trusted backends control
     * the rollout settings. For example, if the operator and a tenant both run the application, the operator's settings
     * also govern the tenant's version.
     *
     * @param latest the rollout from which to continue
     */
    RegisteredApplication withVersionsPlanned(RolloutSnapshot latest, RolloutInput input, Context context) {
        RegisteredApplication next = copy();
        next.planVersions(latest, input, context);
        // Return this instance if nothing changed. Comparing these two fields is enough, because every other change
        // replaces plannedVersions.
        return next.plannedVersions == plannedVersions && next.rollout.equals(rollout) ? this : next;
    }

    boolean hasPlannedVersions() {
        return plannedVersions != null;
    }

    private void planVersions(RolloutSnapshot latest, RolloutInput input, Context context) {
        RolloutPlan before = plan();
        Rivals remaining = rivals.isEmpty() ? rivals : rivals.withoutAskedFor(entries(allOffers()), latest.state());
        if (!remaining.equals(rivals)) {
            rivals = remaining;
            settle(context);
        }
        List<OfferedVersion> versions = plannedVersions == null ? offeredVersions() : plannedVersions;
        rollout = latest.withVersions(versions, input);
        // Changing how traffic is split between versions can change which endpoints are in use. If the list of
        // available versions changes as a result, recompute the split.
        if (!plan().equals(before) || !retained.isEmpty() || planIsOutdated) {
            planIsOutdated = false;
            settle(context);
            List<OfferedVersion> next = offeredVersions();
            if (!next.equals(versions)) {
                rollout = rollout.withVersions(next, input);
                settle(context);
                next = offeredVersions();
            }
            versions = next;
        }
        plannedVersions = versions;
    }

    private List<OfferedVersion> offeredVersions() {
        List<Offer> trusted = mostTrusted();
        Set<String> deciding = trusted.stream().map(Offer::source).collect(Collectors.toSet());
        RolloutSettings forOthers = trusted.stream()
                .max(Comparator.comparing(offer -> offer.terms().version()))
                .map(RegisteredApplication::rolloutSettings)
                .orElse(RolloutSettings.DEFAULT);
        // Also list the versions that are excluded for having different filters, so that the operator can promote them.
        Stream<Offer> keptOut = offers.values().stream()
                .filter(offer -> speaksTheProtocol(offer) && !isExcluded(offer))
                .flatMap(offer ->
                        offer.byEndpoint().stream().filter(entry -> isKeptOut(entry) && !rivals.isForeign(offer)));
        return Stream.concat(availableOffers().stream(), keptOut)
                .filter(offer -> !offer.endpoints().isEmpty())
                .map(offer -> offer.offeredVersion(
                        deciding.contains(offer.source()) ? rolloutSettings(offer) : forOthers,
                        rivals.leftOutAfter(offer)))
                .toList();
    }

    private static RolloutSettings rolloutSettings(Offer offer) {
        return offer.terms().settings().map(ApplicationSettings::rollout).orElse(RolloutSettings.DEFAULT);
    }

    /** Returns the rollout plan computed by the latest call to {@link #planVersions}. */
    RolloutPlan plan() {
        return rollout.plan();
    }

    RolloutSnapshot rollout() {
        return rollout;
    }

    private static Optional<Offer> first(Collection<Offer> offers, Predicate<Offer> condition) {
        return offers.stream().filter(condition).findFirst();
    }

    /** Recomputes the application's protocol, filters, usable endpoints and requested routes after a change. */
    private RegisteredApplication settle(Context context) {
        plannedVersions = null;
        if (offers.size() == 1) {
            // Most applications have a single offer. An immutable map stores it in much less memory than a
            // LinkedHashMap.
            offers = Map.copyOf(offers);
        }
        boolean trusted = offers.values().stream()
                .anyMatch(offer -> offer.usable() && offer.rights().unlimited());
        Set<RouteClaim.Request> next = trusted ? new LinkedHashSet<>() : remembered(rank -> !rank.limited());
        if (next.isEmpty() || protocol == null) {
            nextProtocol().ifPresent(chosen -> protocol = chosen);
        }
        excluded = TokenSharing.excluded(
                offers.values().stream()
                        .filter(offer -> speaksTheProtocol(offer) && !isKeptOut(offer))
                        .toList(),
                next);

        List<Offer> inUse = offersInUse();
        if (inUse.isEmpty()) {
            next.addAll(remembered(Claimant.Rank::limited));
        }
        retained = retained.settled(
                inUse, offer -> isHeldBack(offer) || holders.isStranger(offer), context.unreachable(), context.now());
        List<Offer> candidates = candidates();
        holders = holders.next(candidates, this::mayReturn);
        Optional<Offer> decisive = decisiveAmong(candidates);
        Predicate<Offer> admitted = admission(decisive);
        List<Offer> present = serving(inUse.stream().filter(admitted).toList());
        List<Offer> away = serving(retained.inUse().stream()
                .filter(admitted.and(offer -> !isKeptOut(offer)))
                .toList());
        if (present.isEmpty() && away.isEmpty() && !inUse.isEmpty()) {
            // No version is allowed to serve traffic yet. Keep the routes reserved, so that requests get a 503 instead
            // of reaching another application.
            remembered(rank -> true).stream()
                    .filter(request ->
                            inUse.stream().allMatch(offer -> request.routes().isAllowedBy(offer.rights())))
                    .forEach(next::add);
        }
        for (Offer offer : present) {
            if (!offer.routes().isEmpty()) {
                next.add(offer.request());
            }
        }
        for (Offer offer : away) {
            // This backend has left the cluster, but we still send requests to its endpoints. Claim its routes at the
            // normal priority, replacing any lower-priority reservation for them.
            next.removeIf(request ->
                    request.rights().equals(offer.rights()) && request.routes().equals(offer.routes()));
            next.add(offer.request());
        }
        claim(next, context);
        decisive.ifPresent(inForce -> {
            lastFilters = inForce.filters();
            lastSettingsBytes = availableOffers().stream()
                            .map(offer -> offer.terms().written())
                            .distinct()
                            .mapToLong(ApplicationCost::settings)
                            .sum()
                    + FilterChain.rewrittenPathBytes(lastFilters, Optional.empty());
        });
        return this;
    }

    /**
     * Returns the backends whose routes should be active. For example, version 2 may add {@code /api} but still be
     * waiting for its rollout. That route must stay inactive, because its requests can only go to version 1 for now.
     */
    private List<Offer> serving(List<Offer> among) {
        return plan().split().groups().isEmpty()
                ? among
                : among.stream()
                        .filter(offer -> (planIsOutdated && requests.contains(offer.request()))
                                || !offer.byEndpoint().stream()
                                        .allMatch(one ->
                                                plan().keepsWaiting(one.terms().version())))
                        .toList();
    }

    /**
     * Returns lower-priority copies of the application's route claims. Such copies keep the routes reserved after the
     * application loses its endpoints.
     *
     * @param ranks selects the claims to copy, by their current priority
     */
    private Set<RouteClaim.Request> remembered(Predicate<Claimant.Rank> ranks) {
        Set<RouteClaim.Request> remembered = new LinkedHashSet<>();
        for (RouteClaim.Request request : requests) {
            if (ranks.test(request.rank())) {
                remembered.add(new RouteClaim.Request(request.rank().whenGone(), request.rights(), request.routes()));
            }
        }
        return remembered;
    }

    private void withdraw(Predicate<RouteClaim.Request> which, Context context) {
        Set<RouteClaim.Request> kept = new LinkedHashSet<>(requests);
        kept.removeIf(which);
        claim(kept, context);
    }

    private void claim(Set<RouteClaim.Request> next, Context context) {
        if (next.stream().noneMatch(request -> request.rank().remembered())) {
            rememberedSince = null;
        } else if (rememberedSince == null) {
            rememberedSince = context.now();
        }
        if (!next.equals(requests)) {
            context.claims().replace(name, requests, next);
            requests = next.size() == 1 ? Set.copyOf(next) : next;
        }
    }

    /**
     * Chooses the application's protocol when its backends disagree. Static backends take precedence, then the
     * operator's machines, then tenants. Within a group, the current protocol is preferred.
     */
    private Optional<ApplicationProtocol> nextProtocol() {
        return first(offers.values(), offer -> offer.usable() && offer.isStatic())
                .map(Offer::protocol)
                .or(() -> nextProtocol(offer -> offer.rights().unlimited()))
                .or(() -> nextProtocol(offer -> true));
    }

    private Optional<ApplicationProtocol> nextProtocol(Predicate<Offer> condition) {
        return first(offers.values(), offer -> speaksTheProtocol(offer) && condition.test(offer))
                .or(() -> first(offers.values(), offer -> offer.usable() && condition.test(offer)))
                .map(Offer::protocol);
    }
}
