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
 * One application, combined from all backends that announce the same {@linkplain ApplicationNames name}. Each backend's
 * endpoints, routes and settings form an <em>offer</em>.
 *
 * <p>Not every backend gets requests. {@link TokenSharing} checks its join token, and {@link FilterHolders} checks its
 * filters. A backend with a different protocol normally waits until no backend uses the current one.
 *
 * <p>When the last backend leaves, the application's routes stay reserved for a while.
 *
 * <p>An instance is never modified after it has been returned to a caller; every change is made on a copy. Routing
 * plans can therefore share unchanged applications and compare them by identity.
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
     * What each backend announces for this application, keyed by the backend's handle, in order of first announcement.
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
     * Identifies endpoints that must get no requests, for example because they lack the application's password filter.
     * They stay excluded even if all other endpoints stop, so that an outage cannot remove the password.
     */
    private Rivals rivals = Rivals.NONE;

    /**
     * Filter changes that {@link ClosedPaths} has not heard about yet. When a backend that already gets requests
     * switches to previously rejected filters, the change is clearly deliberate, so those filters must be allowed from
     * then on. Cleared by {@link #withRivals}.
     */
    private List<Offer> adopted = List.of();

    private @Nullable ApplicationProtocol protocol;
    private RolloutSnapshot rollout = RolloutSnapshot.NONE;

    /**
     * Whether a backend has announced the application again since {@code plan} was computed. Set only if that plan
     * splits requests between versions.
     */
    private boolean planIsOutdated;

    private FilterHolders holders = FilterHolders.NONE;
    private @Nullable List<FilterSpec> lastFilters;
    private long lastSettingsBytes;
    /**
     * When the application's routes lost their last endpoint, which starts the countdown to releasing them. Null if no
     * countdown is running.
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
     * Makes {@code offer} share its route set with another backend that has equal routes. This saves memory, because
     * most backends of an application announce the same routes.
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
     * Returns a copy without the endpoints of the backend {@code source}.
     *
     * @param onPurpose true for a deliberate removal. If this was the last known backend, the routes are then released
     *     at once instead of staying reserved for a while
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

    /**
     * Stops using the backend {@code source}, which has left the cluster, as a fallback. Does nothing if it was not
     * one.
     */
    RegisteredApplication withoutRetained(String source, Context context) {
        return retained.contains(source)
                ? withRetained(retained.without(offer -> offer.source().equals(source)), context)
                : this;
    }

    /**
     * Drops the endpoints of tenants' backends that have left the cluster. Their routes are not released, so that the
     * caller can register those backends again.
     */
    RegisteredApplication withoutRetainedTenants() {
        RegisteredApplication next = copy();
        next.retained = retained.without(offer -> !offer.rights().unlimited());
        return next;
    }

    /**
     * Returns a copy with {@code others} as its fallback endpoints, which are those of backends that have left the
     * cluster. Also recomputes which of them get requests.
     */
    RegisteredApplication withRetained(RetainedOffers others, Context context) {
        RegisteredApplication next = copy();
        next.retained = others;
        return next.settle(context);
    }

    /**
     * Releases the routes that stayed reserved after their endpoints had gone. Also forgets the backends that have left
     * the cluster, unless one of them still gets requests.
     */
    RegisteredApplication withoutRemembered(Context context) {
        RegisteredApplication next = copy();
        next.withdraw(request -> request.rank().remembered(), context);
        return next.withRetained(retained.inUse().isEmpty() ? RetainedOffers.NONE : retained, context);
    }

    /**
     * Returns a copy without the reserved routes and fallback endpoints that tenants' backends left behind. The
     * operator's are kept.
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
     * Returns whether the application still has endpoints or routes from backends that have left. Only such
     * applications need expiry and reachability checks.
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

    /** Returns the routes that stay reserved for tenants although their endpoints have gone. */
    List<RouteClaim.Request> limitedRemembered() {
        return requests.stream()
                .filter(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED)
                .toList();
    }

    /**
     * Returns whether the application belongs to the operator rather than a tenant. One route requested by the operator
     * is enough, even if its backend has since left.
     */
    boolean isTrusted() {
        return requests.stream().anyMatch(request -> !request.rank().limited());
    }

    /** Returns the tenant whose quotas the application uses; see {@link Claims#tenant}. */
    String tenant() {
        Stream<Claims> rights = requests.isEmpty()
                ? offers.values().stream().map(Offer::rights)
                : requests.stream().map(RouteClaim.Request::rights);
        return rights.map(Claims::tenant).min(Comparator.naturalOrder()).orElse("");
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
     * Returns whether the backend behind {@code offer} takes part in this application. It must use the application's
     * protocol, and must not have been excluded for its token or its filters.
     */
    boolean isInUse(Offer offer) {
        return speaksTheProtocol(offer) && !isExcluded(offer) && !isKeptOut(offer);
    }

    /**
     * Returns a copy that sends no requests to the endpoints identified by {@code recorded}. {@link ClosedPaths} uses
     * this to exclude, for example, an old container that lacks the application's password filter.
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
     * If {@code offer} comes from a container that has been superseded by one with different filters, returns the newer
     * container's filters and creation time. Otherwise returns empty.
     */
    Optional<ContainerProtection> newerProtection(Offer offer) {
        return rivals.newerThan(offer);
    }

    /**
     * Returns whether the application is down until someone runs {@code scrimp remove}. For example, its
     * password-protected container has stopped, and the only one left is excluded for having no password. The command
     * forgets the old filters, so that the remaining container can get requests.
     */
    boolean waitsForRemoval() {
        return availableOffers().stream().noneMatch(Offer::answers)
                && offers.values().stream().anyMatch(offer -> isKeptOut(offer) && !rivals.isForeign(offer));
    }

    /**
     * Returns the list of excluded endpoints, {@code known}, without the exclusions that no longer apply. An exclusion
     * ends when:
     *
     * <ul>
     * <li>the endpoint's definition is changed
     * <li>a backend that gets requests switches to the same definition
     * <li>an operator approves the endpoint's version, for example by promoting it
     * </ul>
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
     * Returns {@code known} updated with the filters and creation time of the containers now in use. This allows older
     * containers with different filters to be excluded later. A canary, or a version that is waiting for its rollout,
     * is not recorded.
     *
     * @param decisive the endpoint whose filters the application uses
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
     * Adds endpoints with outdated filters to the exclusion list {@code known}, so that they cannot take over in an
     * outage. If an endpoint's filters differ from those of {@code decisive}, its version decides:
     *
     * <ul>
     * <li>An earlier version is excluded.
     * <li>A later version is a deliberate change, and is excluded only if a rollout has already replaced it.
     * <li>The same version is excluded. The exception is a backend that {@linkplain FilterHolders set the filters}
     * before it left the cluster, because {@code decisive} is only filling in for it.
     * </ul>
     *
     * @param decisive the endpoint whose filters the application uses
     */
    Rivals withLeftOut(Rivals known, Offer decisive) {
        Rivals next = known;
        for (Offer entry : entries(allOffers().stream().filter(this::isInUse).toList())) {
            ApplicationVersion version = entry.terms().version();
            int age = decisive.terms().version().compareTo(version);
            // The rollout may not have chosen either version yet, for example just after a restart. Either one could
            // still end up supplying the application's filters, so neither counts as outdated.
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
     * Returns whether the application must be watched for endpoints with conflicting filters. That is necessary if it
     * has several announced endpoints, counting those of backends that have left. It is also necessary for a single
     * container, because an older container may turn up later.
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

    /**
     * Returns whether the backend behind {@code offer} gets no requests because its token does not entitle it to serve
     * this application.
     */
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
     * Returns the endpoints to pass to the proxy. These are the {@link #availableOffers} whose filters match the
     * application's.
     */
    List<Offer> servingOffers() {
        List<Offer> serving = availableOffers();
        if (serving.size() > 1) {
            serving.removeIf(admission().negate());
        }
        return serving;
    }

    /**
     * Returns a predicate that tests whether a backend has at least one endpoint whose filters match the application's.
     */
    Predicate<Offer> admission() {
        return admission(decisiveOffer());
    }

    private static Predicate<Offer> admission(Optional<Offer> decisive) {
        return offer -> decisive.isEmpty() || FilterHolders.admits(decisive.get(), offer);
    }

    /**
     * Returns the endpoints that have not been excluded. Those of current members come first, followed by those of
     * backends that have left the cluster. Their filters may still differ from the application's, which {@code
     * servingOffers} checks.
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
     * Returns the endpoint whose settings apply to the whole application. Backends may announce different settings, but
     * only one set can be used. Among the {@link #candidates} with the active filters, one that runs the current
     * version is preferred.
     */
    Optional<Offer> decisiveOffer() {
        return decisiveAmong(candidates());
    }

    /**
     * Chooses the endpoint whose settings apply to the whole application. As a side effect, endpoints with other
     * filters are removed from {@code candidates}.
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
            // Ignore child load balancers. They run their filters themselves, so taking the application's settings from
            // them could leave the other endpoints unprotected.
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
     * Returns whether the backend {@code source} is unavailable but may come back. Either it announces the application
     * without a running endpoint, or it has left the cluster but is still remembered.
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
     * Returns the application's most trusted endpoints: its static backends if it has any, otherwise those on the
     * operator's machines, otherwise the tenants'. Backends with unreadable settings are ignored.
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
        // Keep this instance if nothing changed. Comparing the version lists by identity is enough, because every call
        // of settle() replaces the list.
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
        // Recompute the routes and endpoints for the new rollout plan. This can bring a departed backend back into use
        // as a fallback. If that changes the list of running versions, plan again.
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
        // Include the versions that get no requests because their filters differ. The operator can promote only
        // versions that the rollout knows about.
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
            // The rollout does not let any version serve yet. Keep the previous routes, so that requests still match
            // this application and get a 503.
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
            // This backend has left the cluster, but its endpoints still get requests. Request its routes at normal
            // priority, not at the lower priority of routes without endpoints.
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
                    .sum();
        });
        return this;
    }

    /**
     * Selects the backends in {@code among} whose routes should be active. A version that is still waiting for its
     * rollout is skipped, because requests for its new routes would be answered by the old version.
     *
     * <p>While the rollout plan is out of date, existing routes are kept. Dropping a route even briefly could hand it
     * to another application.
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
     * Returns the application's routes with the lower priority that they get once their endpoints are gone.
     *
     * @param ranks selects the routes to include, by their current rank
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
