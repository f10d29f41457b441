package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Problem;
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
 * Limits the heap that announced applications take, by their {@link ApplicationCost}. What exceeds a
 * limit is refused; what was accepted before stays. Members with join tokens have limits of their own, so that they
 * take nothing from the others.
 *
 * <p>Members with the cluster secret get 60 % of the heap for applications, and those with tokens 20 %. The rest is for the history of
 * the traffic, refused announcements, and applications that have left. Not thread-safe.
 */
final class ApplicationQuota {
    /** Applications of one member with a join token. Each endpoint counts. */
    static final int APPLICATIONS_PER_LIMITED_MEMBER = 100;
    /** Host names of one member with a join token, over all its applications. */
    static final int NAMES_PER_LIMITED_MEMBER = 500;

    /**
     * Different applications of all members with join tokens, however large the heap is. As many again may be remembered. Half of
     * {@link ApplicationTable} is left to the others.
     */
    static final int MAX_LIMITED_APPLICATIONS = ApplicationTable.MAX_APPLICATIONS / 4;

    private final ApplicationCost cost;
    private final long limitedBytes;
    private final long trustedBytes;
    private final Map<String, Use> used = new HashMap<>();
    /** Sources that were refused something because the common room was full, in order. */
    private final Set<String> waiting = new LinkedHashSet<>();

    private boolean freed;

    /**
     * @param rights what the member's join token allows
     * @param bytes of its offers. The applications themselves count once for all members
     * @param applications their names
     */
    private record Use(Claims rights, long bytes, Set<String> applications) {}

    /**
     * The offers of a member that fit.
     *
     * @param refusal why some are missing; empty if none is
     */
    record Fitting(Map<String, Offer> offers, Optional<Problem> refusal) {}

    /**
     * @param heapBytes heap that applications may take
     * @param loops number of event loops
     */
    ApplicationQuota(long heapBytes, int loops) {
        cost = new ApplicationCost(loops);
        limitedBytes = heapBytes / 5;
        trustedBytes = heapBytes / 5 * 3;
    }

    /** A copy. */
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

    /** Bytes for what members with join tokens leave behind. Never more than {@link #MAX_LIMITED_APPLICATIONS} take. */
    long limitedLeftovers() {
        return Math.min(limitedBytes, MAX_LIMITED_APPLICATIONS * (cost.application() + cost.endpoint()));
    }

    /** Bytes for what the other members leave behind: the room that they do not use, and a tenth more. */
    long trustedLeftovers() {
        return room(Claims.UNLIMITED) + trustedBytes / 10;
    }

    /**
     * Replaces the offers of a member by those that fit.
     *
     * @param rights what the member's join token allows
     * @param announced names of its applications
     * @param offers makes the offer for a name. Offers that do not fit are never in memory together
     * @param before returns the member's present offer of an application, or null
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
        // What grows must not push out an application that was accepted before.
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

    /** Tells whether an application stays within {@link #MAX_LIMITED_APPLICATIONS}, or half of it for these rights, and counts it. */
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

    /** Room for a member. Members whose tokens allow the same leave half of the room to other tokens. */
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

    /** The part of an offer that fits; null if not even one endpoint with one host does. */
    private @Nullable Offer within(long bytes, Offer offer, @Nullable Offer before) {
        if (cost.offer(offer) <= bytes) {
            return offer;
        }
        Offer fewer = cutEndpoints(offer, Integer.MAX_VALUE, bytes - ApplicationCost.routes(offer.routes()), before);
        Offer cut = cutHosts(fewer, Integer.MAX_VALUE, bytes - cost.endpoints(fewer), before);
        return cut.routes().isEmpty() ? null : cut;
    }

    /** Keeps at least one. */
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

    /** Frees the room of a member. */
    void remove(String source) {
        Use released = release(source);
        freed |= released != null && released.bytes > 0;
    }

    private @Nullable Use release(String source) {
        waiting.remove(source);
        return used.remove(source);
    }

    /** Sources to check again because room was freed. */
    List<String> waitingForRoom() {
        List<String> next = freed ? List.copyOf(waiting) : List.of();
        freed = false;
        return next;
    }
}
