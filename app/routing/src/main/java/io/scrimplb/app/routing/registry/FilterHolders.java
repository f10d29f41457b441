package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides which filters an application uses when its offers have different filters.
 *
 * <p>A request passes the filters before an endpoint is chosen, so an endpoint may get requests only while its own
 * filters are in force. The sources that offer the filters in force are called <em>holders</em>. Any holder can replace
 * the filters, and the other holders are then left out until they make the same change. A new source with different
 * filters, called a <em>stranger</em>, is left out for as long as a holder can serve.
 *
 * @param offers the first offer of each holder; they all have the same filters
 */
record FilterHolders(List<Offer> offers) {
    static final FilterHolders NONE = new FilterHolders(List.of());

    /** Whether an offer, or one of its entries, may take part in an application that has the filters of {@code decisive}. */
    static boolean admits(Offer decisive, Offer offer) {
        if (!offer.entries().isEmpty()) {
            return offer.byEndpoint().stream().anyMatch(entry -> admits(decisive, entry));
        }
        if (offer.isChild()) {
            // A child applies its own filters. Only a rewrite could reach a path that it has not announced.
            return decisive.filters().stream()
                    .filter(filter -> filter.unconditional() instanceof RewriteSpec)
                    .allMatch(offer.filters()::contains);
        }
        // An offer whose filters cannot be read has no endpoints, and its routes have to stay closed.
        return offer.terms().settings().isEmpty() || offer.hasFiltersOf(decisive);
    }

    /**
     * Returns the offer whose filters apply, or empty if there are no candidates. A holder that has changed its filters
     * comes first, then an offer with the current filters, and then any offer.
     *
     * @param candidates one offer per endpoint. The offers of one source must be adjacent
     */
    Optional<Offer> choose(List<Offer> candidates) {
        return candidates.stream()
                .filter(offer -> !hasSameFilters(offer) && isOfHolder(offer) && isFirstOfItsSource(offer, candidates))
                .findFirst()
                .or(() -> candidates.stream().filter(this::hasSameFilters).findFirst())
                .or(() -> candidates.stream().findFirst());
    }

    /** Whether an offer has other filters than the holders, and no right to replace theirs. */
    boolean isStranger(Offer offer) {
        return !offers.isEmpty() && !offer.isChild() && !admits(offers.get(0), offer) && !isOfHolder(offer);
    }

    /**
     * Returns the holders after the offers have changed.
     *
     * @param candidates as for {@link #choose}
     * @param mayReturn tests whether a source that cannot serve now may come back. Such a source remains a holder, so a
     *     stranger replaces it only until it returns
     */
    FilterHolders next(List<Offer> candidates, Predicate<String> mayReturn) {
        Offer chosen = choose(candidates).orElse(null);
        List<Offer> absent = offers.stream()
                .filter(holder -> mayReturn.test(holder.source()))
                .toList();
        if (chosen == null || (isStranger(chosen) && !absent.isEmpty())) {
            return new FilterHolders(absent);
        }
        List<Offer> next = new ArrayList<>();
        String previous = "";
        for (Offer offer : candidates) {
            if (!offer.source().equals(previous) && offer.hasFiltersOf(chosen)) {
                next.add(offer);
            }
            previous = offer.source();
        }
        absent.stream()
                .filter(holder -> holder.hasFiltersOf(chosen)
                        && next.stream().noneMatch(one -> one.source().equals(holder.source())))
                .forEach(next::add);
        return new FilterHolders(List.copyOf(next));
    }

    private boolean hasSameFilters(Offer offer) {
        return !offers.isEmpty() && offer.hasFiltersOf(offers.get(0));
    }

    /** A backend is a new source after a restart, so it is also recognised by its endpoints. */
    private boolean isOfHolder(Offer offer) {
        return offers.stream()
                .anyMatch(holder -> holder.source().equals(offer.source())
                        || !Collections.disjoint(holder.endpoints(), offer.endpoints()));
    }

    /** A backend announces its newest container first, so only its first offer may replace the filters. */
    private static boolean isFirstOfItsSource(Offer offer, List<Offer> candidates) {
        return candidates.stream()
                .takeWhile(other -> !other.equals(offer))
                .noneMatch(other -> other.source().equals(offer.source()));
    }
}
