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
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All offers with the same {@linkplain ApplicationNames name}. The application has the endpoints of all of them, and the routes of those whose versions serve. If offers differ
 * in protocol, the one in use stays while anybody offers it, and the others wait. {@link TokenSharing} decides which tenants
 * take part, and {@link FilterHolders} whose filters apply.
 *
 * <p>When the last member stops offering the application, its claims are remembered for a while.
 */
final class RegisteredApplication {
    /** Most applications are offered by one or two members, and there may be thousands. */
    private static final int FEW = 2;

    private final String name;
    private final ClaimTable claims;
    /** By source, in the order of the first offer; a changed offer keeps its place. */
    private final Map<String, Offer> offers = new LinkedHashMap<>(FEW);

    private final RetainedOffers retained;
    /** The routes that the application asks for now, remembered ones included. */
    private Set<RouteClaim.Request> requests = Set.of();
    /** Sources that do not take part because of their join tokens. */
    private Set<String> excluded = Set.of();

    /** Identifies the offers that must not take the place of a protected one. */
    private Rivals rivals = Rivals.NONE;

    /**
     * Offers whose definition was a rival until a source that was serving the application switched to it, which makes
     * it a new definition. They stay in this list until {@link ClosedPaths} has recorded the change and calls
     * {@link #keepOut}.
     */
    private List<Offer> adopted = List.of();

    private @Nullable ApplicationProtocol protocol;
    private RolloutPlan plan = RolloutPlan.NONE;

    /** Whether an offer has changed since the current plan was made, if that plan splits requests between versions. */
    private boolean planIsOutdated;

    private RolloutState decisions = RolloutState.UNKNOWN;
    private FilterHolders holders = FilterHolders.NONE;
    private @Nullable List<FilterSpec> lastFilters;
    private long lastSettingsBytes;
    /** When the remembered requests lost their last endpoint; null without such requests. */
    private @Nullable Instant rememberedSince;

    private final Consumer<RegisteredApplication> changed;
    private Derived derived = new Derived();

    /** The routes that it has got; null until the next spec. */
    private @Nullable RouteList routes;

    /** @param changed gets this application after each change */
    RegisteredApplication(
            String name, ClaimTable claims, ReachabilityChecks reachability, Consumer<RegisteredApplication> changed) {
        this.changed = changed;
        this.name = name;
        this.claims = claims;
        this.retained = new RetainedOffers(reachability);
    }

    /** A copy in a copy of the tables. */
    RegisteredApplication copy(
            ClaimTable otherClaims, ReachabilityChecks reachability, Consumer<RegisteredApplication> listener) {
        RegisteredApplication copy = new RegisteredApplication(name, otherClaims, reachability, listener);
        copy.derived = derived.copy();
        copy.routes = routes;
        copy.offers.putAll(offers);
        copy.retained.copyFrom(retained);
        copy.requests = requests;
        copy.excluded = excluded;
        copy.rivals = rivals;
        copy.adopted = adopted;
        copy.protocol = protocol;
        copy.plan = plan;
        copy.planIsOutdated = planIsOutdated;
        copy.decisions = decisions;
        copy.holders = holders;
        copy.lastFilters = lastFilters;
        copy.lastSettingsBytes = lastSettingsBytes;
        copy.rememberedSince = rememberedSince;
        return copy;
    }

    String name() {
        return name;
    }

    boolean isNew() {
        return routes == null;
    }

    RouteList routes() {
        return routes == null ? RouteList.NONE : routes;
    }

    void routes(@Nullable RouteList got) {
        routes = got;
        forgetDerived();
    }

    Derived derived() {
        return derived;
    }

    void forgetDerived() {
        derived = new Derived();
    }

    /** Adds or replaces an offer. */
    void put(Offer offer, Instant now) {
        Offer before = offers.get(offer.source());
        if (before != null && rivals.keepsOut(offer) && servingOffers().containsAll(before.byEndpoint())) {
            adopted = Stream.concat(adopted.stream(), Stream.of(offer)).toList();
            rivals = rivals.without(offer);
        }
        retained.remove(offer.source());
        offers.put(offer.source(), sharingRoutes(offer));
        planIsOutdated = !plan.split().groups().isEmpty();
        settle(now);
    }

    /** Saves memory: most offers of an application have the same routes. */
    private Offer sharingRoutes(Offer offer) {
        for (Offer other : offers.values()) {
            if (other.routes().equals(offer.routes())) {
                return offer.withRoutes(other.routes());
            }
        }
        return offer;
    }

    /**
     * Removes the offer of a source, if there is one.
     *
     * @param onPurpose then its routes are free at once, unless somebody else offers it or is only away
     */
    void remove(String source, boolean onPurpose, Instant now) {
        Offer gone = offers.remove(source);
        if (gone == null) {
            return;
        }
        settle(now);
        if (onPurpose && offers.isEmpty() && retained.isEmpty()) {
            // A tenant does not free what is remembered of others.
            withdraw(request -> gone.rights().unlimited() || request.rights().equals(gone.rights()), now);
        }
    }

    /** Retains the offers of backends that went away, as in {@link ApplicationTable#away}. */
    void away(Set<String> sources, Instant now) {
        for (Offer offer : List.copyOf(offers.values())) {
            if (sources.contains(offer.source())) {
                if (isInUse(offer) && !offer.endpoints().isEmpty()) {
                    retained.add(offer);
                }
                offers.remove(offer.source());
            }
        }
        settle(now);
    }

    /** Removes the retained offer of a source, if there is one. */
    void removeRetained(String source, Instant now) {
        if (retained.remove(source)) {
            settle(now);
        }
    }

    /**
     * Takes note that an endpoint of an away backend became reachable or unreachable.
     *
     * @return whether the application needs that endpoint
     */
    boolean reachabilityChanged(InetSocketAddress endpoint, Instant now) {
        boolean concerned =
                retained.needed().stream().anyMatch(offer -> offer.endpoints().contains(endpoint));
        if (concerned) {
            settle(now);
        }
        return concerned;
    }

    /**
     * Stops using retained offers if enough time has passed since members returned.
     *
     * @return whether they were needed until now
     */
    boolean expireRetained(Instant now) {
        boolean ended = retained.expire(now);
        if (ended) {
            settle(now);
        }
        return ended;
    }

    /** As {@link Registry#clockSet}. */
    void clockSet(Duration step) {
        retained.clockSet(step);
        if (rememberedSince != null) {
            rememberedSince = rememberedSince.plus(step);
        }
    }

    /** Forgets remembered requests, and retained offers unless one is in use. */
    void forget(Instant now) {
        if (retained.inUse().isEmpty()) {
            retained.clear();
        }
        withdraw(request -> request.rank().remembered(), now);
        settle(now);
    }

    /** Forgets what is remembered of members with join tokens. */
    void forgetLimited(Instant now) {
        withdraw(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED, now);
        retained.removeLimited();
        settle(now);
    }

    /** The same, unless a tenant offers it or is only away. */
    void forgetLimitedIfUnused(Instant now) {
        settle(now);
        if (offers.isEmpty() && retained.isEmpty()) {
            forgetLimited(now);
        }
    }

    /** Heap that it takes. */
    long bytes(ApplicationCost cost) {
        if (derived.bytes == 0) {
            derived.bytes = isOnlyRemembered()
                    ? rememberedBytes(cost)
                    : cost.application()
                            + Stream.concat(offers.values().stream(), retained.inUse().stream())
                                    .mapToLong(cost::offer)
                                    .sum();
        }
        return derived.bytes;
    }

    /** Heap that it takes while it is only remembered. */
    long rememberedBytes(ApplicationCost cost) {
        return cost.application()
                + cost.endpoint()
                + lastSettingsBytes
                + requests.stream()
                        .mapToLong(request -> ApplicationCost.routes(request.routes()))
                        .sum();
    }

    /** Whether it is remembered, and nothing serves it. */
    boolean isOnlyRemembered() {
        return rememberedSince != null && offers.isEmpty() && retained.inUse().isEmpty();
    }

    /** Remembered requests of members with join tokens. */
    List<RouteClaim.Request> limitedRemembered() {
        return requests.stream()
                .filter(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED)
                .toList();
    }

    /** Whether the operator or a member with the cluster secret claims routes for it, or did until lately. */
    boolean isTrusted() {
        return requests.stream().anyMatch(request -> !request.rank().limited());
    }

    /** Whose quotas it uses, as in {@link Claims#tenant}. */
    String tenant() {
        Stream<Claims> rights = requests.isEmpty()
                ? offers.values().stream().map(Offer::rights)
                : requests.stream().map(RouteClaim.Request::rights);
        return rights.map(Claims::tenant).min(Comparator.naturalOrder()).orElse("");
    }

    /** The valid path prefixes that it asks for, in order. */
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

    /** When the remembered requests lost their last endpoint; null without such requests. */
    @Nullable
    Instant rememberedSince() {
        return rememberedSince;
    }

    /** Whether nothing is offered and nothing is remembered. */
    boolean isGone() {
        return offers.isEmpty() && requests.isEmpty();
    }

    RetainedOffers retained() {
        return retained;
    }

    /** Whether the endpoints and routes of an offer count. */
    boolean isInUse(Offer offer) {
        return speaksTheProtocol(offer) && !isExcluded(offer) && !isKeptOut(offer);
    }

    /**
     * Sets the rivals that {@link ClosedPaths} has recorded for this application's name. Their offers get no requests.
     */
    void keepOut(Rivals next, Instant now) {
        adopted = List.of();
        if (!next.equals(rivals)) {
            rivals = next;
            settle(now);
        }
    }

    boolean isKeptOut(Offer offer) {
        return rivals.keepsOut(offer);
    }

    /** Returns the protection that was last in force, if it keeps the offer out because the offer's container is older. */
    Optional<ContainerProtection> newerProtection(Offer offer) {
        return rivals.newerThan(offer);
    }

    /**
     * Returns whether the application has no usable offer, but has a rival of the same owner that {@code scrimp remove}
     * would admit.
     */
    boolean waitsForRemoval() {
        return availableOffers().stream().noneMatch(Offer::answers)
                && offers.values().stream().anyMatch(offer -> isKeptOut(offer) && !rivals.isForeign(offer));
    }

    /**
     * Returns {@code known} without the rivals that have become obsolete through a change of the offers or an
     * operator's decision.
     */
    Rivals withoutSettled(Rivals known) {
        if (known.isEmpty()) {
            return known;
        }
        List<Offer> entries = entries(offers.values());
        Rivals open = known.withoutSettled(entries).withoutAskedFor(entries(allOffers()), decisions);
        return adopted.stream().reduce(open, Rivals::without, Rivals::and);
    }

    /** Records the containers that have the filters of the decisive offer, if that offer serves. */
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
     * Returns {@code known} plus the entries that must not take over when the decisive offer, whose filters are in
     * force, disappears. These are the entries with different filters and the same or an earlier version.
     *
     * <p>A later version counts as a new definition, and is added only if it has been replaced. An entry with the same
     * version is not added if it belongs to a {@linkplain FilterHolders holder} that is away, because the decisive
     * offer only stands in for that holder.
     */
    Rivals withLeftOut(Rivals known, Offer decisive) {
        Rivals next = known;
        for (Offer entry : entries(allOffers().stream().filter(this::isInUse).toList())) {
            ApplicationVersion version = entry.terms().version();
            int age = decisive.terms().version().compareTo(version);
            // If both versions are held back, as after a restart, it is not yet known which of them protects the
            // application.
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

    /** Returns whether the application has a container, or several endpoints or sources, counting backends that are away. */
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

    /** Whether an offer does not take part because of its join token. */
    boolean isExcluded(Offer offer) {
        return excluded.contains(offer.source());
    }

    private boolean speaksTheProtocol(Offer offer) {
        return offer.usable() && offer.protocol() == protocol;
    }

    List<Offer> offersInUse() {
        return offers.values().stream().filter(this::isInUse).toList();
    }

    /** Offers whose endpoints get requests: the {@link #availableOffers} that have the filters in force. */
    List<Offer> servingOffers() {
        List<Offer> serving = availableOffers();
        if (serving.size() > 1) {
            serving.removeIf(admission().negate());
        }
        return serving;
    }

    /** Tells whether an offer has the filters in force, on at least one of its entries. */
    Predicate<Offer> admission() {
        return admission(decisiveOffer());
    }

    private static Predicate<Offer> admission(Optional<Offer> decisive) {
        return offer -> decisive.isEmpty() || FilterHolders.admits(decisive.get(), offer);
    }

    /**
     * Returns the offers in use followed by the retained offers, split by endpoint. Rivals are excluded, but offers
     * with different filters are not.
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
     * Returns the offer whose settings apply to the whole application. It is one of the {@link #candidates} that have
     * the filters in force, preferably one with the current version.
     */
    Optional<Offer> decisiveOffer() {
        return decisiveAmong(candidates());
    }

    /**
     * Chooses the decisive offer. As a side effect, the candidates with different filters are removed from the list.
     */
    private Optional<Offer> decisiveAmong(List<Offer> candidates) {
        if (candidates.size() > 1) {
            holders.choose(candidates).ifPresent(chosen -> candidates.removeIf(offer -> !offer.hasFiltersOf(chosen)));
        }
        return first(candidates, offer -> offer.terms().version().equals(plan.current()))
                .or(() -> first(candidates, offer -> true));
    }

    /** The offers that may decide the settings. */
    private List<Offer> candidates() {
        List<Offer> trusted = mostTrusted();
        if (trusted.stream().anyMatch(Offer::answers)) {
            // Such as that of a stopped container.
            trusted.removeIf(offer -> !offer.answers());
        }
        if (!trusted.stream().allMatch(Offer::isChild)) {
            // Children announce no filters, which may protect the other endpoints.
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

    /** Whether a source is away or has no running endpoint, but has not given up the application. */
    private boolean mayReturn(String source) {
        Offer offer = offers.get(source);
        return offer != null
                ? !offer.answers()
                : retained.contains(source)
                        && retained.inUse().stream()
                                .noneMatch(away -> away.source().equals(source));
    }

    /** The filters in force; empty without an offer. */
    Optional<List<FilterSpec>> filters() {
        return decisiveOffer().map(Offer::filters);
    }

    /** The filters with which it was served last. They still apply while it has no endpoint. */
    Optional<List<FilterSpec>> lastFilters() {
        return Optional.ofNullable(lastFilters);
    }

    /**
     * Returns the most trusted of the available offers that have settings: the static backends if there are any,
     * otherwise the offers with unlimited rights, and otherwise all of them.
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
     * Decides what its versions do. Each brings the settings for its own roll-out, unless others are trusted more.
     *
     * @param settled as in {@link Rollouts#plan}
     */
    void planVersions(Rollouts rollouts, boolean settled, Instant now) {
        RolloutPlan before = plan;
        decisions = rollouts.state(name);
        Rivals remaining = rivals.isEmpty() ? rivals : rivals.withoutAskedFor(entries(allOffers()), decisions);
        if (!remaining.equals(rivals)) {
            rivals = remaining;
            settle(now);
        }
        List<OfferedVersion> versions = derived.versions;
        if (versions == null) {
            versions = offeredVersions();
            derived.versions = versions;
        }
        plan = rollouts.plan(name, versions, settled, now);
        // The plan decides whose routes count, and whether present members replace those that are away. If these are
        // needed again, their versions change the plan once more.
        if (!plan.equals(before) || !retained.isEmpty() || planIsOutdated) {
            planIsOutdated = false;
            settle(now);
            List<OfferedVersion> next = offeredVersions();
            if (!next.equals(versions)) {
                plan = rollouts.plan(name, next, settled, now);
                settle(now);
            }
        }
        derived.planned = true;
    }

    private List<OfferedVersion> offeredVersions() {
        List<Offer> trusted = mostTrusted();
        Set<String> deciding = trusted.stream().map(Offer::source).collect(Collectors.toSet());
        RolloutSettings forOthers = trusted.stream()
                .max(Comparator.comparing(offer -> offer.terms().version()))
                .map(RegisteredApplication::rollout)
                .orElse(RolloutSettings.DEFAULT);
        // Include versions that are kept out because of their filters, so that the operator can promote them.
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

    /** What its versions do, as of the last {@link #planVersions}. */
    RolloutPlan plan() {
        return plan;
    }

    private static Optional<Offer> first(Collection<Offer> offers, Predicate<Offer> condition) {
        return offers.stream().filter(condition).findFirst();
    }

    /** Brings protocol, participants and claims in line with the offers. */
    private void settle(Instant now) {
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
        retained.settle(inUse, offer -> isHeldBack(offer) || holders.isStranger(offer), now);
        List<Offer> candidates = candidates();
        holders = holders.next(candidates, this::mayReturn);
        Optional<Offer> decisive = decisiveAmong(candidates);
        Predicate<Offer> admitted = admission(decisive);
        List<Offer> present = serving(inUse.stream().filter(admitted).toList());
        List<Offer> away = serving(retained.inUse().stream()
                .filter(admitted.and(offer -> !isKeptOut(offer)))
                .toList());
        if (present.isEmpty() && away.isEmpty() && !inUse.isEmpty()) {
            // All versions wait. Clients get 503 on the routes that it had.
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
            // It still serves, so its routes are not free.
            next.removeIf(request ->
                    request.rights().equals(offer.rights()) && request.routes().equals(offer.routes()));
            next.add(offer.request());
        }
        claim(next, now);
        decisive.ifPresent(inForce -> {
            lastFilters = inForce.filters();
            lastSettingsBytes = availableOffers().stream()
                    .map(offer -> offer.terms().written())
                    .distinct()
                    .mapToLong(ApplicationCost::settings)
                    .sum();
        });
    }

    /**
     * Returns the offers whose routes are claimed. A version that is waiting claims no routes, because their requests
     * would go to another version or be taken from other applications. While the plan is outdated, existing claims are
     * kept, because the application would otherwise lose its priority over another one that wants the same route.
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

    /** The present requests of some ranks, as requests without an endpoint. */
    private Set<RouteClaim.Request> remembered(Predicate<Claimant.Rank> ranks) {
        Set<RouteClaim.Request> remembered = new LinkedHashSet<>();
        for (RouteClaim.Request request : requests) {
            if (ranks.test(request.rank())) {
                remembered.add(new RouteClaim.Request(request.rank().whenGone(), request.rights(), request.routes()));
            }
        }
        return remembered;
    }

    private void withdraw(Predicate<RouteClaim.Request> which, Instant now) {
        Set<RouteClaim.Request> kept = new LinkedHashSet<>(requests);
        kept.removeIf(which);
        claim(kept, now);
    }

    private void claim(Set<RouteClaim.Request> next, Instant now) {
        if (next.stream().noneMatch(request -> request.rank().remembered())) {
            rememberedSince = null;
        } else if (rememberedSince == null) {
            rememberedSince = now;
        }
        if (!next.equals(requests)) {
            claims.replace(name, requests, next);
            requests = next.size() == 1 ? Set.copyOf(next) : next;
        }
        forgetDerived();
        changed.accept(this);
    }

    /** The operator's protocol, else one of trusted members, else any; the present one if it is among them. */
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
