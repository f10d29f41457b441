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
 * All offers with the same {@linkplain ApplicationNames name}. The application has the endpoints of all of them, and the routes of those whose versions serve. If offers differ
 * in protocol, the one in use stays while anybody offers it, and the others wait. {@link TokenSharing} decides which tenants
 * take part, and {@link FilterHolders} whose filters apply.
 *
 * <p>When the last member stops offering the application, its claims are remembered for a while.
 *
 * <p>An application never changes once it has been returned to a caller: every change is made on a copy. Plans therefore
 * share their unchanged applications, and recognise them by identity.
 */
final class RegisteredApplication implements Cloneable {
    /**
     * What a change of an application needs from the plan that is being made.
     *
     * @param claims receives the application's new claims
     * @param unreachable the endpoints of away backends that refuse connections
     */
    record Context(ClaimTable claims, Set<InetSocketAddress> unreachable, Uptime now) {}

    private final String name;

    /** By source, in the order of the first offer; a changed offer keeps its place. */
    private Map<String, Offer> offers = Map.of();

    private RetainedOffers retained = RetainedOffers.NONE;
    /** The routes that the application asks for now, remembered ones included. */
    private Set<RouteClaim.Request> requests = Set.of();
    /** Sources that do not take part because of their join tokens. */
    private Set<String> excluded = Set.of();

    /** Identifies the offers that must not take the place of a protected one. */
    private Rivals rivals = Rivals.NONE;

    /**
     * Offers whose definition was a rival until a source that was serving the application switched to it, which makes
     * it a new definition. They stay in this list until {@link ClosedPaths} has recorded the change and calls
     * {@link #withRivals}.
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
            // A backend repeats all its applications when one of them changes.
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
            // A tenant does not free what is remembered of others.
            next.withdraw(
                    request -> gone.rights().unlimited() || request.rights().equals(gone.rights()), context);
        }
        return next;
    }

    /** Retains the offers of backends that have gone away. */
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

    /** Removes the retained offer of a source, if there is one. */
    RegisteredApplication withoutRetained(String source, Context context) {
        return retained.contains(source)
                ? withRetained(retained.without(offer -> offer.source().equals(source)), context)
                : this;
    }

    /** Drops the retained offers of tenants but keeps their claims, because they are about to be submitted again. */
    RegisteredApplication withoutRetainedTenants() {
        RegisteredApplication next = copy();
        next.retained = retained.without(offer -> !offer.rights().unlimited());
        return next;
    }

    /** Replaces the retained offers, and decides again which of them are in use. */
    RegisteredApplication withRetained(RetainedOffers others, Context context) {
        RegisteredApplication next = copy();
        next.retained = others;
        return next.settle(context);
    }

    /** Forgets remembered requests, and retained offers unless one is in use. */
    RegisteredApplication withoutRemembered(Context context) {
        RegisteredApplication next = copy();
        next.withdraw(request -> request.rank().remembered(), context);
        return next.withRetained(retained.inUse().isEmpty() ? RetainedOffers.NONE : retained, context);
    }

    /** Forgets what is remembered of members with join tokens. */
    RegisteredApplication withoutRememberedTenants(Context context) {
        RegisteredApplication next = withoutRetainedTenants();
        next.withdraw(request -> request.rank() == Claimant.Rank.LIMITED_REMEMBERED, context);
        return next.settle(context);
    }

    /** Returns whether any source offers the application, even one that is away. */
    boolean hasOffers() {
        return !offers.isEmpty() || !retained.isEmpty();
    }

    /** Returns whether it has retained offers or remembered routes, so that time and reachability affect it. */
    boolean isLeftover() {
        return !retained.isEmpty() || rememberedSince != null;
    }

    /** Heap that it takes. */
    long bytes(ApplicationCost cost) {
        return isOnlyRemembered()
                ? rememberedBytes(cost)
                : cost.application()
                        + Stream.concat(offers.values().stream(), retained.inUse().stream())
                                .mapToLong(cost::offer)
                                .sum();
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

    /** Returns when its routes will have been remembered for the given time, or empty if none are remembered. */
    Optional<Uptime> rememberedUntil(Duration time) {
        return rememberedSince == null ? Optional.empty() : Optional.of(rememberedSince.plus(time));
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
    RegisteredApplication withVersionsPlanned(Rollouts rollouts, boolean settled, Instant now, Context context) {
        RegisteredApplication next = copy();
        next.planVersions(rollouts, settled, now, context);
        // The list of versions is replaced whenever the application is settled again.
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
        // The plan decides whose routes count, and whether present members replace those that are away. If these are
        // needed again, their versions change the plan once more.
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
    private RegisteredApplication settle(Context context) {
        plannedVersions = null;
        if (offers.size() == 1) {
            // Most applications have a single offer, and this map needs a fraction of the memory.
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
