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
 * When the Scrimp process on a backend crashes or restarts, the application there usually keeps running. This record
 * lets us keep sending requests to that application. Immutable.
 *
 * @param all the last announcement of each backend that has left the cluster, oldest first
 * @param needed the backends that we still rely on. Empty once other backends have taken over the traffic
 * @param inUse those in {@code needed} that are reachable
 * @param end when to stop using them; empty until a replacement appears
 */
record RetainedOffers(List<Offer> all, List<Offer> needed, List<Offer> inUse, Optional<Uptime> end) {
    static final RetainedOffers NONE = new RetainedOffers(List.of(), List.of(), List.of(), Optional.empty());

    /**
     * After a cluster outage, backends rejoin one by one, and the first must not get the entire load. We therefore keep
     * using the missing backends' endpoints for three more seconds.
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

    /** Returns a copy without the departed backends that match {@code removed}. Call {@link #settled} afterwards. */
    RetainedOffers without(Predicate<Offer> removed) {
        return isEmpty()
                ? this
                : new RetainedOffers(all.stream().filter(removed.negate()).toList(), needed, inUse, end);
    }

    /**
     * Returns a copy that stops sending requests to backends that have left the cluster. The copy still remembers these
     * backends as a fallback.
     */
    RetainedOffers inReserve() {
        return new RetainedOffers(all, List.of(), List.of(), Optional.empty());
    }

    /**
     * Decides which departed backends are remembered, and which of them still get requests.
     *
     * @param present the application's backends that are still in the cluster
     * @param heldBack tests whether a backend in {@code present} is unsuitable as a replacement. Examples are canaries
     *     and backends with different filters
     */
    RetainedOffers settled(
            List<Offer> present, Predicate<Offer> heldBack, Set<InetSocketAddress> unreachable, Uptime now) {
        if (isEmpty()) {
            return NONE;
        }
        List<Offer> successors = present.stream().filter(heldBack.negate()).toList();
        Set<InetSocketAddress> known = new HashSet<>();
        present.forEach(offer -> known.addAll(offer.endpoints()));
        // Forget a departed backend once another backend has its address. Also forget it if its replacement has
        // different permissions. Otherwise, the replacement could inherit routes that its own token forbids.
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
