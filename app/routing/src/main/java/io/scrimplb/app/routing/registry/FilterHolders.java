package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The backends that determine an application's filters, such as whether a password is required. Backends with
 * conflicting filters get no requests.
 *
 * <p>The "holders" are the backends that already serve the application. A new backend can change the filters only when
 * no holder is available.
 *
 * @param offers the first endpoint of each holder
 */
record FilterHolders(List<Offer> offers) {
    static final FilterHolders NONE = new FilterHolders(List.of());

    /**
     * Returns whether a backend has at least one endpoint whose filters are compatible with the application's.
     *
     * @param decisive the endpoint from which the application takes its filters
     * @param offer the backend's endpoints
     */
    static boolean admits(Offer decisive, Offer offer) {
        if (!offer.entries().isEmpty()) {
            return offer.byEndpoint().stream().anyMatch(entry -> admits(decisive, entry));
        }
        if (offer.isChild()) {
            // For a child load balancer, only the rewrites must match, because they determine the path that we forward.
            // Other filters may differ, since the child runs those itself.
            return decisive.filters().stream()
                    .filter(filter -> filter.unconditional() instanceof RewriteSpec)
                    .allMatch(offer.filters()::contains);
        }
        // If we cannot parse a backend's settings, it gets no requests anyway. Still count it as compatible, so that
        // its routes are not handed to another application.
        return offer.terms().settings().isEmpty() || offer.hasFiltersOf(decisive);
    }

    /**
     * Returns the filters of a directly attached backend that have a different effect if a child load balancer runs them
     * again. We must run them for the child's requests too, because filters run before an endpoint is chosen.
     * Rewrites are handled by {@link #admits}.
     */
    static List<FilterSpec> repeatedByChild(Offer decisive, Offer offer) {
        return !offer.isChild()
                ? List.of()
                : decisive.filters().stream()
                        .filter(filter -> !isRepeatable(filter.unconditional())
                                && !offer.filters().contains(filter))
                        .toList();
    }

    /** Returns whether a child load balancer would reject requests, because our filters have used up their credentials. */
    static boolean lacksCredentials(Offer decisive, Offer offer) {
        return offer.isChild() && repeatedByChild(decisive, offer).stream().anyMatch(AuthSpec::isAuth);
    }

    private static boolean isRepeatable(FilterSpec filter) {
        if (filter instanceof HeadersSpec headers) {
            return headers.request().add().isEmpty() && headers.response().add().isEmpty();
        }
        if (filter instanceof AuthSpec auth) {
            return auth.basic().forwardsPassword();
        }
        return !(filter instanceof ClientCertificateSpec);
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
     * Updates the list of backends that may change the application's filters. A backend gets on the list by using the
     * current filters. It stays listed during a temporary outage, so that a newcomer cannot seize control.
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
     * Returns whether {@code offer} is the first listed endpoint of its backend. A backend lists its newest container
     * first, and only that container may change the application's filters.
     */
    private static boolean isFirstOfItsSource(Offer offer, List<Offer> candidates) {
        return candidates.stream()
                .takeWhile(other -> !other.equals(offer))
                .noneMatch(other -> other.source().equals(offer.source()));
    }
}
