package io.scrimplb.app.routing.registry;

import java.util.List;
import java.util.stream.Stream;

/**
 * What competes with a protected application. Only a new definition reopens a {@link ClosedPath}, so one that was already waiting has to be
 * recognised, also after a restart. Immutable.
 *
 * @param waiting names of the applications without protection that have asked for one of its routes, and the
 *     {@linkplain Offer#fingerprint fingerprints} of offers with its own name that were left out. They do not get its routes
 * @param earlier names of the applications of other tenants that had one of its routes before it. They keep that route
 */
public record Rivals(List<String> waiting, List<String> earlier) {
    public static final Rivals NONE = new Rivals(List.of(), List.of());

    /** Entries in each list. Further ones are not recorded. */
    static final int MAX_LISTED = 20;

    public Rivals {
        waiting = waiting.stream().distinct().limit(MAX_LISTED).sorted().toList();
        earlier = earlier.stream().distinct().limit(MAX_LISTED).sorted().toList();
    }

    Rivals and(Rivals other) {
        return new Rivals(
                Stream.concat(waiting.stream(), other.waiting.stream()).toList(),
                Stream.concat(earlier.stream(), other.earlier.stream()).toList());
    }

    Rivals withWaiting(String rival) {
        return earlier.contains(rival) ? this : and(new Rivals(List.of(rival), List.of()));
    }

    Rivals withEarlier(String rival) {
        return waiting.contains(rival) ? this : and(new Rivals(List.of(), List.of(rival)));
    }

    /** Forgets what the source of an offer has offered before at the same endpoints. */
    Rivals withoutPredecessorsOf(Offer offer) {
        String present = offer.fingerprint();
        String endpoints = present.substring(0, present.indexOf('/') + 1);
        return new Rivals(
                waiting.stream()
                        .filter(rival -> rival.equals(present) || !rival.startsWith(endpoints))
                        .toList(),
                earlier);
    }

    int chars() {
        return Stream.concat(waiting.stream(), earlier.stream())
                .mapToInt(String::length)
                .sum();
    }
}
