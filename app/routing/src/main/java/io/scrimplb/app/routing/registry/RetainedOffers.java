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
 * Keeps an application's endpoints after their backends have left the cluster. Immutable.
 *
 * <p>A backend is only the Scrimp process that announces an application. When it crashes, restarts or loses contact,
 * the application itself usually keeps running. Its endpoints therefore stay in use until another backend replaces
 * them. Canaries and standby versions do not count as replacements.
 *
 * @param all the last announcement of each departed backend, oldest first
 * @param needed the announcements that have not been replaced yet: either all of them or none
 * @param inUse those in {@code needed} that are reachable, and so get requests
 * @param end when the endpoints will stop getting requests; empty until a replacement appears
 */
record RetainedOffers(List<Offer> all, List<Offer> needed, List<Offer> inUse, Optional<Uptime> end) {
    static final RetainedOffers NONE = new RetainedOffers(List.of(), List.of(), List.of(), Optional.empty());

    /**
     * A backend that drops out of the cluster may still be running, so its endpoints can stay in use until a
     * replacement appears. This is how long they stay in use after that. Without the overlap, the first backend to
     * rejoin after an outage would get the entire load.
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
     * Returns a copy in which the endpoints of departed backends get no more requests, now that other backends have
     * replaced them. They may still be running, so they are remembered as a fallback in case the replacements leave
     * too.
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
        // Forget a departed backend if a current backend now uses its address. Also forget it if the current backends'
        // join tokens do not match its rights or routes. Its routes lead to all of the application's endpoints, so
        // keeping them could send a current backend requests that its token does not allow.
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
