package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides which filters an application uses when its backends announce different ones. There can be only one set,
 * because filters run before an endpoint is chosen. Backends that announce a different set get no requests.
 *
 * <p>The backends that announced the set now in use are called <em>holders</em>. If a holder announces a new set, the
 * application switches to it.
 *
 * <p>A backend that has a different set from the moment it joins is called a <em>stranger</em>. The application uses
 * its set only while no holder is available.
 *
 * @param offers the first endpoint of each holder
 */
record FilterHolders(List<Offer> offers) {
    static final FilterHolders NONE = new FilterHolders(List.of());

    /**
     * Returns whether the filters announced in {@code offer} are compatible with those that the application currently
     * uses. If the offer covers several endpoints, each with its own filters, one compatible endpoint is enough.
     *
     * @param decisive the endpoint whose filters the application uses
     */
    static boolean admits(Offer decisive, Offer offer) {
        if (!offer.entries().isEmpty()) {
            return offer.byEndpoint().stream().anyMatch(entry -> admits(decisive, entry));
        }
        if (offer.isChild()) {
            // A child load balancer applies its own filters to the requests that we forward, so they need not match
            // ours. Rewrite filters are the exception, because they change the path that we send. The child must have
            // announced each of ours, or it could get a path that it does not expect.
            return decisive.filters().stream()
                    .filter(filter -> filter.unconditional() instanceof RewriteSpec)
                    .allMatch(offer.filters()::contains);
        }
        // Treat unreadable filters as compatible. Such a backend gets no requests in any case, and rejecting it here
        // would free its routes for another application to take.
        return offer.terms().settings().isEmpty() || offer.hasFiltersOf(decisive);
    }

    /**
     * Chooses the endpoint whose filters the application will use. Returns empty if there are no candidates. The order
     * of preference is:
     *
     * <ol>
     * <li>an endpoint whose backend has just changed from the current filters to new ones
     * <li>an endpoint with the current filters
     * <li>any other endpoint
     * </ol>
     *
     * @param candidates one element per endpoint, grouped by backend
     */
    Optional<Offer> choose(List<Offer> candidates) {
        return candidates.stream()
                .filter(offer -> !hasSameFilters(offer) && isOfHolder(offer) && isFirstOfItsSource(offer, candidates))
                .findFirst()
                .or(() -> candidates.stream().filter(this::hasSameFilters).findFirst())
                .or(() -> candidates.stream().findFirst());
    }

    /**
     * Returns whether {@code offer} comes from a new backend with different filters than the application. A new backend
     * has no right to change the filters.
     */
    boolean isStranger(Offer offer) {
        return !offers.isEmpty() && !offer.isChild() && !admits(offers.get(0), offer) && !isOfHolder(offer);
    }

    /**
     * Recomputes which backends are entitled to change the application's filters. These are the backends that announce
     * the filters currently in force.
     *
     * <p>They keep this right while they are temporarily unavailable. If a backend with different filters serves the
     * application in the meantime, it does not acquire the right.
     *
     * @param candidates one element per endpoint, grouped by backend
     * @param mayReturn tests whether an unavailable backend may come back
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

    /**
     * Returns whether {@code offer} comes from a backend that announced the application's current filters. Backends are
     * matched by ID or by endpoint address, because a restart changes the ID.
     */
    private boolean isOfHolder(Offer offer) {
        return offers.stream()
                .anyMatch(holder -> holder.source().equals(offer.source())
                        || !Collections.disjoint(holder.endpoints(), offer.endpoints()));
    }

    /**
     * Returns whether no earlier element of {@code candidates} comes from the same backend as {@code offer}. Backends
     * list their containers newest first, so this identifies a backend's newest container. Only that container may
     * change the application's filters.
     */
    private static boolean isFirstOfItsSource(Offer offer, List<Offer> candidates) {
        return candidates.stream()
                .takeWhile(other -> !other.equals(offer))
                .noneMatch(other -> other.source().equals(offer.source()));
    }
}
