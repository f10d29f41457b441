package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.routing.rollout.OfferedVersion;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutState;
import io.scrimplb.app.routing.rollout.Rollouts;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.PathPrefix;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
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
 * Combines all offers with the same {@linkplain ApplicationNames name}. The application has the endpoints of all
 * offers, and the routes of the offers whose versions are serving. If offers differ in protocol, the current protocol
 * is kept as long as any source offers it, and the other offers wait. {@link TokenSharing} decides which tenants may
 * take part, and {@link FilterHolders} decides which filters apply.
 *
 * <p>When the last member stops offering the application, its claims are remembered for a while.
 *
 * <p>An instance is never modified after it has been returned to a caller; every change is made on a copy. Plans can
 * therefore share unchanged applications and compare them by identity.
 */
final class RegisteredApplication implements Cloneable {
    /**
     * The state needed to change an application while the next plan is being built.
     *
     * @param claims receives the application's new route claims
     * @param unreachable the endpoints that belong to absent backends and refuse connections
     */
    record Context(ClaimTable claims, Set<InetSocketAddress> unreachable, Uptime now) {}

    private final String name;

    /** The offers by source, in order of arrival. An updated offer keeps its position. */
    private Map<String, Offer> offers = Map.of();

    private RetainedOffers retained = RetainedOffers.NONE;
    /**
     * The routes that the application has requested in the claim table. This includes routes that stay reserved for a
     * while after their endpoints have gone.
     */
    private Set<RouteClaim.Request> requests = Set.of();
    /** Sources that are excluded because their join tokens lack the necessary rights. */
    private Set<String> excluded = Set.of();

    /**
     * The definitions that are barred from serving this application, for example because they lack its password filter.
     * They stay barred when the current endpoints stop, so that an outage cannot remove the protection.
     */
    private Rivals rivals = Rivals.NONE;

    /**
     * Offers whose definition was barred from serving until a backend that already served the application switched to
     * it. Such a switch shows that the owner wants the change, so the bar is lifted. This list holds the offers until
     * {@link ClosedPaths} has lifted the bar too, and {@link #withRivals} then clears it.
     */
    private List<Offer> adopted = List.of();

    private @Nullable ApplicationProtocol protocol;
    private RolloutPlan plan = RolloutPlan.NONE;

    /**
     * True if the current rollout plan splits requests between versions and an offer has changed since the plan was
     * made.
     */
    private boolean planIsOutdated;

    private RolloutState decisions = RolloutState.UNKNOWN;
    private FilterHolders holders = FilterHolders.NONE;
    private @Nullable List<FilterSpec> lastFilters;
    private long lastSettingsBytes;
    /**
     * When the application's routes lost their last endpoint. They stay reserved for a while from this time. Null if no
     * routes are reserved in this way.
     */
    private @Nullable Uptime rememberedSince;

    /** The versions for which {@link #plan} was made; null if the offers have changed since. */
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

    /** Adds or replaces an offer. */
    RegisteredApplication withOffer(Offer offer, Context context) {
        Offer before = offers.get(offer.source());
        if (offer.equals(before)
                && hasPlannedVersions()
                && offers.size() == 1
                && !isLeftover()
                && plan.split().groups().isEmpty()) {
            // Unchanged offers are common, because a backend re-announces all its applications when any of them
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
        next.planIsOutdated = !plan.split().groups().isEmpty();
        return next.settle(context);
    }

    /**
     * Reuses an equal route set from another offer. This saves memory, because most offers of an application have the
     * same routes.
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
     * Returns the application without the offer of {@code source}.
     *
     * @param onPurpose whether the removal is deliberate. If it is, and no other offer remains (not even from an absent
     *     backend), the routes are released at once instead of staying reserved for a while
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
            // Release the routes. If the removed offer was a tenant's, release only that tenant's own routes.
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

    /** Drops the offer that was kept when the backend {@code source} left the cluster, if there is one. */
    RegisteredApplication withoutRetained(String source, Context context) {
        return retained.contains(source)
                ? withRetained(retained.without(offer -> offer.source().equals(source)), context)
                : this;
    }

    /**
     * Drops the offers kept from tenants' absent backends, without releasing their routes. The caller is about to
     * submit those offers again.
     */
    RegisteredApplication withoutRetainedTenants() {
        RegisteredApplication next = copy();
        next.retained = retained.without(offer -> !offer.rights().unlimited());
        return next;
    }

    /** Replaces the offers kept from absent backends, and recomputes which of those offers receive requests. */
    RegisteredApplication withRetained(RetainedOffers others, Context context) {
        RegisteredApplication next = copy();
        next.retained = others;
        return next.settle(context);
    }

    /**
     * Releases the routes that stayed reserved after their endpoints had gone. The offers kept from absent backends are
     * dropped too, unless one of those backends still receives requests.
     */
    RegisteredApplication withoutRemembered(Context context) {
        RegisteredApplication next = copy();
        next.withdraw(request -> request.rank().remembered(), context);
        return next.withRetained(retained.inUse().isEmpty() ? RetainedOffers.NONE : retained, context);
    }

    /**
     * Returns a copy without the routes and offers that were kept after tenants' backends had left. Those kept for the
     * operator's backends remain.
     */
    RegisteredApplication withoutRememberedTenants(Context context) {
        RegisteredApplication next = withoutRetainedTenants();
        next.withdraw(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED, context);
        return next.settle(context);
    }

    /** Returns whether any source offers the application. Offers kept for absent backends count too. */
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
     * Returns whether no source serves the application any more, so that it exists only to keep its routes reserved for
     * a while.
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
     * Returns whether the application belongs to the operator, meaning that at least one of its routes was not
     * requested by a tenant. Routes that stay reserved after their backend has left count too.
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
     * Returns when the application will release the routes that have lost their last endpoint, or empty if it has no
     * such routes.
     *
     * @param time how long such routes stay reserved
     */
    Optional<Uptime> rememberedUntil(Duration time) {
        return rememberedSince == null ? Optional.empty() : Optional.of(rememberedSince.plus(time));
    }

    /**
     * Returns whether the application can be forgotten, because no source offers it and no routes are reserved for it.
     */
    boolean isGone() {
        return offers.isEmpty() && requests.isEmpty();
    }

    RetainedOffers retained() {
        return retained;
    }

    /** Returns whether an offer contributes its endpoints and routes to the application. */
    boolean isInUse(Offer offer) {
        return speaksTheProtocol(offer) && !isExcluded(offer) && !isKeptOut(offer);
    }

    /**
     * Sets the competing definitions that {@link ClosedPaths} has barred from serving this application. Offers with
     * those definitions get no requests.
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
     * Checks whether {@code offer} comes from an outdated container, meaning that a newer container has protected the
     * application with different filters. Returns the record of that newer container, or empty if the offer is not
     * outdated.
     */
    Optional<ContainerProtection> newerProtection(Offer offer) {
        return rivals.newerThan(offer);
    }

    /**
     * Returns whether the application is down until someone runs {@code scrimp remove}. This happens when the endpoints
     * with its protective filters are gone, and the owner's remaining endpoints are barred for having different
     * filters. The command discards the old filters, so that those endpoints can serve.
     */
    boolean waitsForRemoval() {
        return availableOffers().stream().noneMatch(Offer::answers)
                && offers.values().stream().anyMatch(offer -> isKeptOut(offer) && !rivals.isForeign(offer));
    }

    /**
     * Returns {@code known}, the record of definitions barred from serving, without those that need no longer be
     * barred. A bar ends when the owner changes or deliberately adopts the definition, or when an operator selects its
     * version.
     */
    Rivals withoutSettled(Rivals known) {
        if (known.isEmpty()) {
            return known;
        }
        List<Offer> entries = entries(offers.values());
        Rivals open = known.withoutSettled(entries).withoutAskedFor(entries(allOffers()), decisions);
        return adopted.stream().reduce(open, Rivals::without, Rivals::and);
    }

    /**
     * Returns {@code known} updated with the age and filters of the containers that have the application's active
     * filters. Older containers with different filters can then be recognized as outdated. Nothing is recorded if the
     * active filters come from a canary or from a version that is waiting for its rollout.
     *
     * @param decisive the offer that supplies the active filters
     */
    Rivals withContainersInForce(Rivals known, Offer decisive) {
        List<Offer.Container> containers = entries(allOffers()).stream()
                .filter(entry ->
                        entry.answers() && entry.rights().equals(decisive.rights()) && entry.hasFiltersOf(decisive))
                .flatMap(entry -> Stream.ofNullable(entry.terms().container()))
                .toList();
        return containers.isEmpty() || isHeldBack(decisive)
                ? known
                : known.withInForce(decisive.rights(), ContainerProtection.of(containers, decisions.decidedAt()));
    }

    /**
     * Returns {@code known} plus the endpoints that must not take over if {@code decisive} disappears, because they
     * would replace its filters with outdated ones. Whether an endpoint with different filters is added depends on its
     * version:
     *
     * <ul>
     * <li>An earlier version is added.
     * <li>A later version counts as a deliberate change, and is added only if a rollout has already replaced it.
     * <li>The same version is added, unless it runs on an absent backend that {@linkplain FilterHolders supplied the
     * filters} before. In that case, {@code decisive} is only standing in until that backend returns.
     * </ul>
     *
     * @param decisive the offer whose filters protect the application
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
                    : !undecided && (age > 0 || decisions.isReplaced(version));
            if (outdated
                    && !isKeptOut(entry)
                    && known.newerThan(entry).isEmpty()
                    && !FilterHolders.admits(decisive, entry)) {
                next = next.withWaiting(entry, decisive, decisions.decidedAt());
            }
        }
        return next;
    }

    /**
     * Returns whether the application's endpoints could disagree about its filters. That takes several definitions,
     * counting those of absent backends. A single container is also enough, because an older container may turn up
     * later.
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

    /** Returns whether an offer is excluded because of its join token. */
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
     * Returns the offers whose endpoints receive requests. An offer from {@link #availableOffers} is included if its
     * filters match those in effect for the application.
     */
    List<Offer> servingOffers() {
        List<Offer> serving = availableOffers();
        if (serving.size() > 1) {
            serving.removeIf(admission().negate());
        }
        return serving;
    }

    /**
     * Returns a predicate that accepts an offer if at least one of its endpoints has the filters in effect for the
     * application.
     */
    Predicate<Offer> admission() {
        return admission(decisiveOffer());
    }

    private static Predicate<Offer> admission(Optional<Offer> decisive) {
        return offer -> decisive.isEmpty() || FilterHolders.admits(decisive.get(), offer);
    }

    /**
     * Returns the candidates for receiving requests, split by endpoint, with current members ahead of backends that
     * have left. Endpoints that are already barred from serving are omitted. The others may still have the wrong
     * filters, which {@code servingOffers} checks.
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
     * Returns the offer that supplies the settings for the whole application. Backends may announce different settings,
     * but only one set can apply. The offer is one of the {@link #candidates} that have the active filters, preferably
     * one that runs the current version.
     */
    Optional<Offer> decisiveOffer() {
        return decisiveAmong(candidates());
    }

    /**
     * Chooses the offer that determines the application's settings. As a side effect, candidates whose filters differ
     * from the chosen offer's filters are removed from the list.
     */
    private Optional<Offer> decisiveAmong(List<Offer> candidates) {
        if (candidates.size() > 1) {
            holders.choose(candidates).ifPresent(chosen -> candidates.removeIf(offer -> !offer.hasFiltersOf(chosen)));
        }
        return first(candidates, offer -> offer.terms().version().equals(plan.current()))
                .or(() -> first(candidates, offer -> true));
    }

    /** Returns the offers that are eligible to determine the application's settings. */
    private List<Offer> candidates() {
        List<Offer> trusted = mostTrusted();
        if (trusted.stream().anyMatch(Offer::answers)) {
            // Ignore offers that cannot serve, such as the offer of a stopped container.
            trusted.removeIf(offer -> !offer.answers());
        }
        if (!trusted.stream().allMatch(Offer::isChild)) {
            // Ignore the offers of child load balancers. They announce no filters, so taking the application's settings
            // from them could leave the other endpoints unprotected.
            trusted.removeIf(Offer::isChild);
        }
        if (plan.versions().size() > 1 && !trusted.stream().allMatch(this::isHeldBack)) {
            trusted.removeIf(this::isHeldBack);
        }
        return trusted;
    }

    private boolean isHeldBack(Offer offer) {
        return offer.byEndpoint().stream()
                .allMatch(entry -> plan.holdsBack(entry.terms().version()));
    }

    /**
     * Returns whether {@code source} cannot serve the application now but may do so again. Either it still announces
     * the application without a running endpoint, or it has left the cluster and its unused offer is being kept.
     */
    private boolean mayReturn(String source) {
        Offer offer = offers.get(source);
        return offer != null
                ? !offer.answers()
                : retained.contains(source)
                        && retained.inUse().stream()
                                .noneMatch(away -> away.source().equals(source));
    }

    /** Returns the effective filters, or empty if there is no offer. */
    Optional<List<FilterSpec>> filters() {
        return decisiveOffer().map(Offer::filters);
    }

    /** Returns the filters with which the application was last served. They still apply while it has no endpoint. */
    Optional<List<FilterSpec>> lastFilters() {
        return Optional.ofNullable(lastFilters);
    }

    /**
     * Returns the available offers from the most trusted kind of source that the application has. Static backends rank
     * first, then the operator's machines, then tenants. Offers with unreadable settings are ignored.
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
     * Returns the application with a new decision on which versions get requests. Rollout settings are taken only from
     * its most trusted sources. For example, if the operator and a tenant both run the application, the tenant's
     * version is rolled out with the operator's settings.
     *
     * @param settled whether all members have announced their applications; see {@link Rollouts#plan}
     */
    RegisteredApplication withVersionsPlanned(Rollouts rollouts, boolean settled, Instant now, Context context) {
        RegisteredApplication next = copy();
        next.planVersions(rollouts, settled, now, context);
        // Keep this instance if nothing changed. Comparing the version lists by identity is enough, because every call
        // of settle() replaces the list.
        return next.plannedVersions == plannedVersions && next.decisions.equals(decisions) ? this : next;
    }

    boolean hasPlannedVersions() {
        return plannedVersions != null;
    }

    private void planVersions(Rollouts rollouts, boolean settled, Instant now, Context context) {
        RolloutPlan before = plan;
        decisions = rollouts.state(name);
        Rivals remaining = rivals.isEmpty() ? rivals : rivals.withoutAskedFor(entries(allOffers()), decisions);
        if (!remaining.equals(rivals)) {
            rivals = remaining;
            settle(context);
        }
        List<OfferedVersion> versions = plannedVersions == null ? offeredVersions() : plannedVersions;
        plan = rollouts.plan(name, versions, settled, now);
        // A new rollout plan can change which routes and endpoints are used, so recompute them. That may put the
        // endpoints of an absent backend back into use, with a version that the plan did not consider. If the versions
        // have changed, plan once more.
        if (!plan.equals(before) || !retained.isEmpty() || planIsOutdated) {
            planIsOutdated = false;
            settle(context);
            List<OfferedVersion> next = offeredVersions();
            if (!next.equals(versions)) {
                plan = rollouts.plan(name, next, settled, now);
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
                .map(RegisteredApplication::rollout)
                .orElse(RolloutSettings.DEFAULT);
        // Also tell the rollout about versions that are barred from serving because their filters differ. Otherwise the
        // operator could not promote them.
        Stream<Offer> keptOut = offers.values().stream()
                .filter(offer -> speaksTheProtocol(offer) && !isExcluded(offer))
                .flatMap(offer ->
                        offer.byEndpoint().stream().filter(entry -> isKeptOut(entry) && !rivals.isForeign(offer)));
        return Stream.concat(availableOffers().stream(), keptOut)
                .filter(offer -> !offer.endpoints().isEmpty())
                .map(offer -> offer.offeredVersion(
                        deciding.contains(offer.source()) ? rollout(offer) : forOthers, rivals.leftOutAfter(offer)))
                .toList();
    }

    private static RolloutSettings rollout(Offer offer) {
        return offer.terms().settings().map(ApplicationSettings::rollout).orElse(RolloutSettings.DEFAULT);
    }

    /** Returns the rollout plan computed by the latest call to {@link #planVersions}. */
    RolloutPlan plan() {
        return plan;
    }

    private static Optional<Offer> first(Collection<Offer> offers, Predicate<Offer> condition) {
        return offers.stream().filter(condition).findFirst();
    }

    /**
     * Recomputes the state that depends on the offers: the application's protocol, which sources take part, and which
     * routes it claims.
     */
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
     * Returns the offers in {@code among} whose routes the application should request. A version that is waiting for
     * its rollout adds no routes yet. If it did, it could take requests from other applications, only for another
     * version to answer them.
     *
     * <p>If the rollout plan has not caught up with a changed offer, routes that are already requested are kept.
     * Dropping a route even briefly could hand it to another application.
     */
    private List<Offer> serving(List<Offer> among) {
        return plan.split().groups().isEmpty()
                ? among
                : among.stream()
                        .filter(offer -> (planIsOutdated && requests.contains(offer.request()))
                                || !offer.byEndpoint().stream()
                                        .allMatch(one ->
                                                plan.keepsWaiting(one.terms().version())))
                        .toList();
    }

    /**
     * Returns the application's route requests, demoted to the priority of routes that have lost their endpoints. Only
     * requests whose current rank matches {@code ranks} are included.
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
     * Chooses the application's protocol. Static backends take precedence, then trusted members, then all other
     * sources. Within a group, the current protocol is preferred.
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
