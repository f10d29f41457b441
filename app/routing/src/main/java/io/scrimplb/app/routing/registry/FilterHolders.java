package io.scrimplb.app.routing.registry;

import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides which filters an application uses when its sources, such as backends, announce different filters. Filters run
 * before an endpoint is chosen, so only one set can be active. Endpoints that announced another set get no requests.
 *
 * <p>A <em>holder</em> is a source that announced the active filters. Any holder can change them. The other holders
 * then get no requests until they make the same change.
 *
 * <p>A <em>stranger</em> is a new source with different filters. It gets no requests as long as any holder can serve.
 *
 * @param offers the first offer of each holder; they all have the same filters
 */
record FilterHolders(List<Offer> offers) {
    static final FilterHolders NONE = new FilterHolders(List.of());

    /**
     * Returns whether the filters of {@code offer} match the application's active filters, so that it may receive
     * requests. If it has several endpoints, one match is enough.
     *
     * @param decisive the offer that supplies the active filters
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
        // Always admit an offer whose filters are unreadable. Such an offer has no endpoints, so admitting it only
        // reserves its routes. This keeps requests for those routes from reaching other applications.
        return offer.terms().settings().isEmpty() || offer.hasFiltersOf(decisive);
    }

    /**
     * Chooses the offer that supplies the application's filters. Returns empty if there are no candidates. The order of
     * preference is:
     *
     * <ol>
     * <li>an offer with new filters, from a source that supplied the current filters
     * <li>an offer with the current filters
     * <li>any other offer
     * </ol>
     *
     * @param candidates one offer per endpoint. Offers from the same source must be adjacent
     */
    Optional<Offer> choose(List<Offer> candidates) {
        return candidates.stream()
                .filter(offer -> !hasSameFilters(offer) && isOfHolder(offer) && isFirstOfItsSource(offer, candidates))
                .findFirst()
                .or(() -> candidates.stream().filter(this::hasSameFilters).findFirst())
                .or(() -> candidates.stream().findFirst());
    }

    /**
     * Returns whether {@code offer} conflicts with the application's active filters and has no right to replace them.
     * Only the sources that announced the active filters have that right.
     */
    boolean isStranger(Offer offer) {
        return !offers.isEmpty() && !offer.isChild() && !admits(offers.get(0), offer) && !isOfHolder(offer);
    }

    /**
     * Recomputes the holders, which are the sources that announced the application's active filters.
     *
     * <p>An unavailable source remains a holder if it may come back. A new source with different filters can then serve
     * only until that holder returns.
     *
     * @param candidates as for {@link #choose}
     * @param mayReturn tests whether an unavailable source may come back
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
     * Returns whether an offer comes from a source that provided the application's current filters. A restarted backend
     * has a new source name, so a matching endpoint address counts too.
     */
    private boolean isOfHolder(Offer offer) {
        return offers.stream()
                .anyMatch(holder -> holder.source().equals(offer.source())
                        || !Collections.disjoint(holder.endpoints(), offer.endpoints()));
    }

    /**
     * Returns whether an offer is the first one from its backend. A backend announces its newest container first, and
     * only that container may change the application's filters.
     */
    private static boolean isFirstOfItsSource(Offer offer, List<Offer> candidates) {
        return candidates.stream()
                .takeWhile(other -> !other.equals(offer))
                .noneMatch(other -> other.source().equals(offer.source()));
    }
}
