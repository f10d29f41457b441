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
 * An application's endpoints on backends that have left the cluster. Immutable.
 *
 * <p>When a backend process dies, restarts or loses its network, the application behind it is probably still running.
 * Its endpoints therefore keep getting requests until another backend replaces it. A canary, or a version waiting for
 * its rollout, is not a replacement.
 *
 * @param all what each backend last announced, oldest first
 * @param needed the same as {@code all} until a replacement has taken over, and then empty
 * @param inUse the reachable subset of {@code needed}
 * @param end when these endpoints will stop getting requests; empty until a replacement appears
 */
record RetainedOffers(List<Offer> all, List<Offer> needed, List<Offer> inUse, Optional<Uptime> end) {
    static final RetainedOffers NONE = new RetainedOffers(List.of(), List.of(), List.of(), Optional.empty());

    /**
     * How long the endpoints of absent backends keep receiving requests after a replacement has appeared. When several
     * backends reconnect after an outage, this keeps the first one from getting the entire load.
     */
    static final Duration OVERLAP = Duration.ofSeconds(3);

    /** Maximum number of departed backends remembered per application. The oldest is evicted first. */
    static final int MAX_OFFERS = 64;

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean contains(String source) {
        return all.stream().anyMatch(offer -> offer.source().equals(source));
    }

    /** Adds the endpoints of a backend that has just left the cluster. Call {@link #settled} afterwards. */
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
     * Returns a copy in which the departed backends get no more requests. They are still remembered, in case their
     * replacements leave too.
     */
    RetainedOffers inReserve() {
        return new RetainedOffers(all, List.of(), List.of(), Optional.empty());
    }

    /**
     * Decides which departed backends to remember, and which of them should still get requests.
     *
     * @param present the application's backends that are still in the cluster
     * @param heldBack tests whether one of those is unfit as a replacement, for example because it is only a canary or
     *     has different filters
     */
    RetainedOffers settled(
            List<Offer> present, Predicate<Offer> heldBack, Set<InetSocketAddress> unreachable, Uptime now) {
        if (isEmpty()) {
            return NONE;
        }
        List<Offer> successors = present.stream().filter(heldBack.negate()).toList();
        Set<InetSocketAddress> known = new HashSet<>();
        present.forEach(offer -> known.addAll(offer.endpoints()));
        // Forget a departed backend if a current member announces the same address. Also forget it if someone with
        // different token rights has taken over the application. Its old routes could otherwise send them requests for
        // domains that their token does not allow.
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
