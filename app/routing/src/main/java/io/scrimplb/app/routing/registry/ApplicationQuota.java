package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.Claims;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap used by announced applications, as estimated by {@link ApplicationCost}. When the budget is used up,
 * new applications are rejected. Not thread-safe.
 *
 * <p>Trusted members, which hold the cluster secret, share 60% of the budget. Members that joined with a token share a
 * separate 20%, so they cannot crowd out the trusted ones. The remaining 20% is for traffic history and for remembering
 * rejected announcements and departed applications.
 */
final class ApplicationQuota {
    /** Maximum number of endpoints, summed over all applications, for a member that joined with a token. */
    static final int APPLICATIONS_PER_LIMITED_MEMBER = 100;
    /** Maximum total number of host names for a member that joined with a token. */
    static final int NAMES_PER_LIMITED_MEMBER = 500;

    /**
     * Maximum number of running applications across all tenants. The rest of the {@link ApplicationTable} is for
     * recently stopped applications and for the operator.
     */
    static final int MAX_LIMITED_APPLICATIONS = ApplicationTable.MAX_APPLICATIONS / 4;

    private final ApplicationCost cost;
    private final long limitedBytes;
    private final long trustedBytes;
    private final Map<String, Use> used = new HashMap<>();
    /**
     * The backends and leases that are waiting for free quota, in the order in which their applications were rejected.
     */
    private final Set<String> waiting = new LinkedHashSet<>();

    private boolean freed;

    /**
     * One member's quota usage.
     *
     * @param rights the rights granted by the member's join token
     * @param bytes the heap used by the member's endpoints and routes. Excludes per-application overhead, which members
     *     can share
     * @param applications the names of the member's applications
     */
    private record Use(Claims rights, long bytes, Set<String> applications) {}

    /**
     * The result of trimming a member's applications to its quota.
     *
     * @param offers the accepted applications, by name
     * @param refusal why the others were rejected; empty if all were accepted
     */
    record Fitting(Map<String, Offer> offers, Optional<Problem> refusal) {}

    /**
     * @param heapBytes the heap budget for applications
     * @param loops the number of event loops
     */
    ApplicationQuota(long heapBytes, int loops) {
        cost = new ApplicationCost(loops);
        limitedBytes = heapBytes / 5;
        trustedBytes = heapBytes / 5 * 3;
    }

    ApplicationQuota(ApplicationQuota original) {
        cost = original.cost;
        limitedBytes = original.limitedBytes;
        trustedBytes = original.trustedBytes;
        used.putAll(original.used);
        waiting.addAll(original.waiting);
        freed = original.freed;
    }

    ApplicationCost cost() {
        return cost;
    }

    /** Returns the heap budget, in bytes, for remembering tenants' applications after their backends have left. */
    long limitedLeftovers() {
        return Math.min(limitedBytes, MAX_LIMITED_APPLICATIONS * (cost.application() + cost.endpoint()));
    }

    /**
     * Returns the heap budget in bytes for remembering the operator's applications after they have stopped. The budget
     * is the unused part of the operator's quota, plus an extra 10% of the quota so that some room is always left.
     */
    long trustedLeftovers() {
        return room(Claims.UNLIMITED) + trustedBytes / 10;
    }

    /**
     * Releases a member's previous quota usage, and then accepts as many of its applications as fit.
     *
     * @param rights the rights granted by the member's join token
     * @param announced the names of the member's applications
     * @param offers builds an application from its name. Applications are built one at a time to save memory
     * @param before looks up an application in the member's previous announcement; returns null if it is new
     */
    Fitting fit(
            String source,
            Claims rights,
            Set<String> announced,
            Function<String, Offer> offers,
            Function<String, @Nullable Offer> before) {
        boolean limited = !rights.unlimited();
        Use old = release(source);
        Set<String> paid = applications(rights::equals);
        ToLongFunction<String> itself = name -> paid.contains(name) ? 0 : cost.application();
        // Reserve each application's previous share of the quota first, so that a growing application cannot push out
        // the others.
        Map<String, Long> reserved = new HashMap<>();
        int reservedPlaces = 0;
        for (String name : announced) {
            Offer present = before.apply(name);
            if (present != null) {
                reserved.put(name, itself.applyAsLong(name) + cost.offer(present));
                reservedPlaces += places(present);
            }
        }
        long room = room(rights)
                - reserved.values().stream().mapToLong(Long::longValue).sum();
        int names = limited ? NAMES_PER_LIMITED_MEMBER : Integer.MAX_VALUE;
        int places = limited ? APPLICATIONS_PER_LIMITED_MEMBER - reservedPlaces : Integer.MAX_VALUE / 2;
        Predicate<String> roomInTable = limited ? roomInTable(rights) : name -> true;
        Map<String, Offer> fitting = new LinkedHashMap<>();
        List<String> refused = new ArrayList<>();
        List<String> order = new ArrayList<>(announced);
        order.sort(Comparator.comparing(name -> !reserved.containsKey(name)));
        long taken = 0;
        boolean lacking = false;
        for (String name : order) {
            room += reserved.getOrDefault(name, 0L);
            long free = room - itself.applyAsLong(name);
            Offer present = before.apply(name);
            places += present == null ? 0 : places(present);
            boolean ownLimit = places <= 0;
            Offer wanted = ownLimit || free < cost.endpoint() || !roomInTable.test(name)
                    ? null
                    : cutHosts(
                            cutEndpoints(offers.apply(name), places, Long.MAX_VALUE, present),
                            names,
                            Long.MAX_VALUE,
                            present);
            Offer offer = wanted == null ? null : within(free, wanted, present);
            if (offer == null) {
                lacking |= !ownLimit;
                refused.add(name);
                continue;
            }
            lacking |= !offer.equals(wanted);
            long bytes = cost.offer(offer);
            room = free - bytes;
            taken += bytes;
            places -= places(offer);
            names -= offer.routes().hosts().size();
            fitting.put(name, offer);
        }
        used.put(source, new Use(rights, taken, Set.copyOf(fitting.keySet())));
        freed |= old != null && (taken < old.bytes || !fitting.keySet().containsAll(old.applications));
        if (lacking) {
            waiting.add(source);
        }
        return new Fitting(fitting, refusal(source, refused, places <= 0));
    }

    private static int places(Offer offer) {
        return Math.max(1, offer.endpoints().size());
    }

    /**
     * Returns a stateful predicate that accepts a tenant's application names until the quota is used up. All tenants
     * share a quota of {@link #MAX_LIMITED_APPLICATIONS} applications, and one tenant may use half.
     */
    private Predicate<String> roomInTable(Claims rights) {
        Set<String> all = applications(other -> !other.unlimited());
        Set<String> own = applications(rights::equals);
        return name -> {
            boolean fits = own.contains(name)
                    || (own.size() < MAX_LIMITED_APPLICATIONS / 2
                            && (all.size() < MAX_LIMITED_APPLICATIONS || all.contains(name)));
            if (fits) {
                own.add(name);
                all.add(name);
            }
            return fits;
        };
    }

    private Set<String> applications(Predicate<Claims> whose) {
        Set<String> names = new HashSet<>();
        used.values().stream().filter(use -> whose.test(use.rights())).forEach(use -> names.addAll(use.applications()));
        return names;
    }

    /**
     * Returns how many heap bytes are still available to a member with {@code rights}. All tenants share one budget,
     * and a single tenant may use at most half of it. Members with identical token rights count as one tenant.
     */
    private long room(Claims rights) {
        if (rights.unlimited()) {
            return trustedBytes - sum(Claims::unlimited);
        }
        return Math.min(limitedBytes - sum(other -> !other.unlimited()), limitedBytes / 2 - sum(rights::equals));
    }

    private long sum(Predicate<Claims> whose) {
        return applications(whose).size() * cost.application()
                + used.values().stream()
                        .filter(use -> whose.test(use.rights()))
                        .mapToLong(Use::bytes)
                        .sum();
    }

    /**
     * Trims an announced application until it needs at most {@code bytes} of heap. Endpoints are dropped first, and
     * then host names. Returns null if the application does not fit even with one endpoint and one host name.
     */
    private @Nullable Offer within(long bytes, Offer offer, @Nullable Offer before) {
        if (cost.offer(offer) <= bytes) {
            return offer;
        }
        Offer fewer = cutEndpoints(offer, Integer.MAX_VALUE, bytes - ApplicationCost.routes(offer.routes()), before);
        Offer cut = cutHosts(fewer, Integer.MAX_VALUE, bytes - cost.endpoints(fewer), before);
        return cut.routes().isEmpty() ? null : cut;
    }

    /**
     * Drops endpoints until the application fits the limits. New endpoints are dropped first, and at least one endpoint
     * is kept.
     *
     * @param count the maximum number of endpoints
     * @param bytes the heap limit for the endpoints
     * @param before the application as previously announced, or null
     */
    private Offer cutEndpoints(Offer offer, int count, long bytes, @Nullable Offer before) {
        List<Offer.Entry> kept = new ArrayList<>(offer.entries());
        kept.sort(Comparator.comparing(
                one -> before == null || !before.endpoints().contains(one.endpoint())));
        long needed = cost.endpoints(offer);
        while (kept.size() > 1 && (needed > bytes || kept.size() > count)) {
            needed -= cost.endpoint(kept.remove(kept.size() - 1).terms());
        }
        return kept.size() == offer.entries().size()
                ? offer
                : offer.withEntries(
                        List.copyOf(kept), RegistryProblem.NO_ROOM_FOR_ENDPOINTS.of(offer.source(), kept.size()));
    }

    private static Offer cutHosts(Offer offer, int count, long bytes, @Nullable Offer before) {
        Set<String> hosts = offer.routes().hosts();
        if (hosts.isEmpty() || (hosts.size() <= count && ApplicationCost.routes(offer.routes()) <= bytes)) {
            return offer;
        }
        List<String> order = new ArrayList<>(hosts);
        order.sort(Comparator.comparing(
                host -> before == null || !before.routes().hosts().contains(host)));
        Set<String> kept = new LinkedHashSet<>();
        long needed = 0;
        for (String host : order) {
            needed += ApplicationCost.routes(List.of(host), offer.routes().paths());
            if (kept.size() < count && needed <= bytes) {
                kept.add(host);
            }
        }
        String first = order.get(kept.size());
        return offer.withHosts(
                kept,
                RegistryProblem.NO_ROOM_FOR_DOMAINS.of(
                        offer.source(), OfferValidator.printable(first), hosts.size() - kept.size() - 1));
    }

    private static Optional<Problem> refusal(String source, List<String> refused, boolean own) {
        if (refused.isEmpty()) {
            return Optional.empty();
        }
        String names = OfferValidator.listed(refused);
        return Optional.of(
                own
                        ? RegistryProblem.TOO_MANY_TENANT_APPLICATIONS.about(
                                source, APPLICATIONS_PER_LIMITED_MEMBER, refused.size(), names)
                        : RegistryProblem.NO_ROOM_FOR_APPLICATIONS.about(source, refused.size(), names));
    }

    /** Releases the quota used by a member. */
    void remove(String source) {
        Use released = release(source);
        freed |= released != null && released.bytes > 0;
    }

    private @Nullable Use release(String source) {
        waiting.remove(source);
        return used.remove(source);
    }

    /**
     * Returns the backends and leases that are waiting for quota, so that the caller can retry them. Returns an empty
     * list if no quota has been freed since the last call.
     */
    List<String> waitingForRoom() {
        List<String> next = freed ? List.copyOf(waiting) : List.of();
        freed = false;
        return next;
    }
}
