package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides which filters an application uses when its backends announce different ones. Filters run before an endpoint
 * is chosen, so only one set can be active. Backends that announced another set get no requests.
 *
 * <p>The backends that announced the active filters are the <em>holders</em>. Any holder can change the filters. The
 * others then get no requests until they make the same change.
 *
 * <p>A new backend with different filters is a <em>stranger</em>. It gets no requests as long as any holder is
 * available.
 *
 * @param offers the first endpoint of each holder; they all have the same filters
 */
record FilterHolders(List<Offer> offers) {
    static final FilterHolders NONE = new FilterHolders(List.of());

    /**
     * Returns whether {@code offer} may receive requests, which requires the same filters as {@code decisive}. If it
     * has several endpoints, one match is enough.
     *
     * @param decisive the endpoint whose filters the application uses
     */
    static boolean admits(Offer decisive, Offer offer) {
        if (!offer.entries().isEmpty()) {
            return offer.byEndpoint().stream().anyMatch(entry -> admits(decisive, entry));
        }
        if (offer.isChild()) {
            // A child load balancer runs its own filters, so they need not match ours. It must have all our rewrite
            // filters, though. Otherwise we could rewrite a request to a path that the child never announced.
            return decisive.filters().stream()
                    .filter(filter -> filter.unconditional() instanceof RewriteSpec)
                    .allMatch(offer.filters()::contains);
        }
        // Accept a backend whose filters are unreadable. Its endpoints have already been dropped, so this only reserves
        // its routes, which keeps their requests from reaching other applications.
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
     * Returns whether {@code offer} comes from a new backend whose filters differ from the application's current ones.
     * Only backends that had the current filters may change them.
     */
    boolean isStranger(Offer offer) {
        return !offers.isEmpty() && !offer.isChild() && !admits(offers.get(0), offer) && !isOfHolder(offer);
    }

    /**
     * Recomputes which backends have the application's current filters, and are thus allowed to change them.
     *
     * <p>A backend keeps this right during a temporary outage. A new backend with different filters can fill in, but
     * only until the original one returns.
     *
     * @param candidates as for {@link #choose}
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
     * Returns whether {@code offer} comes from a backend that announced the application's current filters. A backend
     * gets a new handle when it restarts, so it is also recognized by its endpoint addresses.
     */
    private boolean isOfHolder(Offer offer) {
        return offers.stream()
                .anyMatch(holder -> holder.source().equals(offer.source())
                        || !Collections.disjoint(holder.endpoints(), offer.endpoints()));
    }

    /**
     * Returns whether {@code offer} is the first endpoint of its backend in {@code candidates}. A backend lists its
     * newest container first, and only that container may change the application's filters.
     */
    private static boolean isFirstOfItsSource(Offer offer, List<Offer> candidates) {
        return candidates.stream()
                .takeWhile(other -> !other.equals(offer))
                .noneMatch(other -> other.source().equals(offer.source()));
    }
}
