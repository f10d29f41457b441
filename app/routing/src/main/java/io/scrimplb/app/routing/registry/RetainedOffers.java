package io.scrimplb.app.routing.registry;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Offers of away backends for one application. A backend that died, restarts or lost its network says nothing about its
 * application, which most likely still runs. So these offers serve it while no present member offers it.
 * Versions that wait, or are a canary, do not replace them. Not thread-safe.
 */
final class RetainedOffers {
    /** How long they serve beside the first member that returned, so that it does not carry the load of all alone. */
    static final Duration OVERLAP = Duration.ofSeconds(3);

    /** Offers kept for one application; the oldest makes room. */
    static final int MAX_OFFERS = 64;

    private final ReachabilityChecks reachability;
    /** By source, the oldest first. Empty and shared for most applications. */
    private Map<String, Offer> offers = Map.of();

    private boolean needed;
    /** When they stop serving because members have returned; null while there are none. */
    private @Nullable Instant end;

    RetainedOffers(ReachabilityChecks reachability) {
        this.reachability = reachability;
    }

    void copyFrom(RetainedOffers original) {
        original.offers.values().forEach(this::add);
        needed = original.needed;
        end = original.end;
    }

    void add(Offer offer) {
        if (offers.isEmpty()) {
            offers = new LinkedHashMap<>();
        }
        offers.put(offer.source(), offer);
        if (offers.size() > MAX_OFFERS) {
            Iterator<Offer> oldest = offers.values().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    boolean isEmpty() {
        return offers.isEmpty();
    }

    Collection<Offer> all() {
        return offers.values();
    }

    boolean contains(String source) {
        return offers.containsKey(source);
    }

    /** @return whether there was an offer of that source */
    boolean remove(String source) {
        return !offers.isEmpty() && offers.remove(source) != null;
    }

    void clear() {
        offers = Map.of();
        needed = false;
        end = null;
    }

    /** Removes offers of members with join tokens. */
    void removeLimited() {
        if (!offers.isEmpty()) {
            offers.values().removeIf(offer -> !offer.rights().unlimited());
        }
    }

    /**
     * Decides whether the offers are needed.
     *
     * @param present offers in use of present members
     * @param heldBack whether an offer must not get all requests, because of its version or its filters
     */
    void settle(Collection<Offer> present, Predicate<Offer> heldBack, Instant now) {
        if (offers.isEmpty()) {
            clear();
            return;
        }
        List<Offer> successors = present.stream().filter(heldBack.negate()).toList();
        if (!present.isEmpty()) {
            Set<InetSocketAddress> known = new HashSet<>();
            present.forEach(offer -> known.addAll(offer.endpoints()));
            // The same address is the same endpoint. Members with other rights may change the application's routes,
            // and must not get requests for routes that their tokens do not allow.
            offers.values()
                    .removeIf(offer -> offer.endpoints().stream().anyMatch(known::contains)
                            || !present.stream()
                                    .allMatch(other -> offer.routes().isAllowedBy(other.rights()))
                            || !successors.stream()
                                    .allMatch(other -> other.rights().equals(offer.rights())));
        }
        if (offers.isEmpty()) {
            clear();
        } else if (successors.isEmpty()) {
            needed = true;
            end = null;
        } else if (needed && end == null) {
            end = now.plus(OVERLAP);
        }
    }

    /** @return whether the offers were needed until now */
    boolean expire(Instant now) {
        if (end == null || now.isBefore(end)) {
            return false;
        }
        needed = false;
        end = null;
        return true;
    }

    /** As {@link Registry#clockSet}. */
    void clockSet(Duration step) {
        if (end != null) {
            end = end.plus(step);
        }
    }

    Optional<Instant> deadline() {
        return Optional.ofNullable(end);
    }

    /** Offers that serve the application if they are reachable. */
    Collection<Offer> needed() {
        return needed ? offers.values() : List.of();
    }

    /** Offers that serve the application now. */
    List<Offer> inUse() {
        return needed().stream()
                .filter(offer -> offer.endpoints().stream()
                        .anyMatch(at -> !offer.protocol().usesTcp() || reachability.isReachable(at)))
                .toList();
    }
}
