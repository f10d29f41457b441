package io.scrimplb.app.routing.registry;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The offers of one application whose backends are away. When a backend dies, restarts or loses its network, its
 * application probably still runs, so these offers serve until a present member replaces them. A version that is waiting
 * or is a canary does not replace them. Immutable.
 *
 * @param all one offer per source, oldest first
 * @param needed the offers that serve if they are reachable: either all or none
 * @param inUse the needed offers that are reachable
 * @param end when the offers stop serving because members have returned
 */
record RetainedOffers(List<Offer> all, List<Offer> needed, List<Offer> inUse, Optional<Uptime> end) {
    static final RetainedOffers NONE = new RetainedOffers(List.of(), List.of(), List.of(), Optional.empty());

    /** How long they serve beside the first member that returned, so that it does not carry the load of all alone. */
    static final Duration OVERLAP = Duration.ofSeconds(3);

    /** Offers kept for one application; the oldest makes room. */
    static final int MAX_OFFERS = 64;

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean contains(String source) {
        return all.stream().anyMatch(offer -> offer.source().equals(source));
    }

    /** Adds an offer. Call {@link #settled} afterwards. */
    RetainedOffers with(Offer offer) {
        List<Offer> next = new ArrayList<>(all);
        next.add(offer);
        return new RetainedOffers(next.subList(next.size() > MAX_OFFERS ? 1 : 0, next.size()), needed, inUse, end);
    }

    /** Removes the matching offers. Call {@link #settled} afterwards. */
    RetainedOffers without(Predicate<Offer> removed) {
        return isEmpty()
                ? this
                : new RetainedOffers(all.stream().filter(removed.negate()).toList(), needed, inUse, end);
    }

    /** Keeps the offers in reserve, in case the members that have replaced them leave too. */
    RetainedOffers inReserve() {
        return new RetainedOffers(all, List.of(), List.of(), Optional.empty());
    }

    /**
     * Decides which offers are still valid, and whether they are needed.
     *
     * @param present the offers of present members that are in use
     * @param heldBack tests whether an offer must not get all requests, because of its version or its filters
     */
    RetainedOffers settled(
            List<Offer> present, Predicate<Offer> heldBack, Set<InetSocketAddress> unreachable, Uptime now) {
        if (isEmpty()) {
            return NONE;
        }
        List<Offer> successors = present.stream().filter(heldBack.negate()).toList();
        Set<InetSocketAddress> known = new HashSet<>();
        present.forEach(offer -> known.addAll(offer.endpoints()));
        // The same address is the same endpoint. Members with other rights may change the application's routes,
        // and must not get requests for routes that their tokens do not allow.
        List<Offer> valid = all.stream()
                .filter(offer -> Collections.disjoint(known, offer.endpoints())
                        && present.stream().allMatch(other -> offer.routes().isAllowedBy(other.rights()))
                        && successors.stream().allMatch(other -> other.rights().equals(offer.rights())))
                .toList();
        List<Offer> wanted = successors.isEmpty() || !needed.isEmpty() ? valid : List.of();
        List<Offer> reachable = wanted.stream()
                .filter(offer -> !offer.protocol().usesTcp() || !unreachable.containsAll(offer.endpoints()))
                .toList();
        boolean overlaps = !wanted.isEmpty() && !successors.isEmpty();
        return new RetainedOffers(
                valid, wanted, reachable, overlaps ? Optional.of(end.orElse(now.plus(OVERLAP))) : Optional.empty());
    }
}
