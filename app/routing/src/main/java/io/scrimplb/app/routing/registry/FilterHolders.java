package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides whose filters an application has when its offers differ.
 *
 * <p>A request passes the filters before an endpoint is chosen, so an endpoint gets requests only while its own filters are in force. The
 * sources that offer those filters are the holders. Any holder can replace the filters, and the other holders are then left out until they
 * follow. A source that arrives with other filters is left out for as long as a holder can serve.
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
     * The offer whose filters apply; empty without candidates.
     *
     * @param candidates one for each endpoint, with those of one source next to each other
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
     * The holders after a change of the offers.
     *
     * @param candidates as for {@link #choose}
     * @param mayReturn tells the sources that cannot serve now but have not gone. They stay holders, so a stranger only stands in for them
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

    /** A backend announces its newest container first. */
    private static boolean isFirstOfItsSource(Offer offer, List<Offer> candidates) {
        return candidates.stream()
                .takeWhile(other -> !other.equals(offer))
                .noneMatch(other -> other.source().equals(offer.source()));
    }
}
