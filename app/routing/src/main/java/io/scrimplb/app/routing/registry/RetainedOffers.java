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
 * The offers that absent backends made for one application. Immutable.
 *
 * <p>When a backend process dies, restarts or loses its network, the application behind it is probably still running.
 * Its offer therefore keeps serving until a present member replaces it. A canary, or a version waiting for its rollout,
 * does not count as a replacement.
 *
 * @param all one offer per source, oldest first
 * @param needed the same as {@code all} while the application depends on these offers, otherwise empty
 * @param inUse the reachable subset of {@code needed}
 * @param end when these offers will stop serving; empty until a replacement appears
 */
record RetainedOffers(List<Offer> all, List<Offer> needed, List<Offer> inUse, Optional<Uptime> end) {
    static final RetainedOffers NONE = new RetainedOffers(List.of(), List.of(), List.of(), Optional.empty());

    /**
     * How long the endpoints of absent backends keep receiving requests after a replacement has appeared. When several
     * backends reconnect after an outage, this keeps the first one from getting the entire load.
     */
    static final Duration OVERLAP = Duration.ofSeconds(3);

    /** Maximum number of retained offers per application. The oldest is evicted first. */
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

    /**
     * Stops using the offers of absent backends. The offers are kept as a fallback, because the replacement backends
     * may leave too.
     */
    RetainedOffers inReserve() {
        return new RetainedOffers(all, List.of(), List.of(), Optional.empty());
    }

    /**
     * Decides which offers of absent backends to keep, and which of them should still receive requests.
     *
     * @param present the application's accepted offers from members that are in the cluster
     * @param heldBack tests whether a present offer cannot replace the absent backends, for example because it is only
     *     a canary or has different filters
     */
    RetainedOffers settled(
            List<Offer> present, Predicate<Offer> heldBack, Set<InetSocketAddress> unreachable, Uptime now) {
        if (isEmpty()) {
            return NONE;
        }
        List<Offer> successors = present.stream().filter(heldBack.negate()).toList();
        Set<InetSocketAddress> known = new HashSet<>();
        present.forEach(offer -> known.addAll(offer.endpoints()));
        // Drop an absent backend's offer if a present member offers the same address. Also drop the offer if members
        // with different token rights have taken over the application. Keeping the old routes could send those members
        // requests that their tokens do not allow.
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
