package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which backends get requests when several tenants announce the same application.
 *
 * <p>Any backend can receive requests for any of the application's routes. A backend's join token must therefore allow
 * all of those routes.
 *
 * <p>If tokens overlap, the more specific token wins. For example, {@code shop.example.com} beats {@code
 * *.example.com}.
 */
final class TokenSharing {
    private TokenSharing() {}

    /** Members with the same rights that want the same routes. */
    private record Party(Claims rights, RouteSet routes) {
        Party(Offer offer) {
            this(offer.rights(), offer.routes());
        }

        boolean mayServe(Party other) {
            return rights.equals(other.rights) || (other.routes.isAllowedBy(rights) && !yieldsTo(other));
        }

        /**
         * Returns whether this tenant must give way to a tenant with a more specific token. For example, {@code
         * *.example.com} gives way to {@code shop.example.com}.
         */
        private boolean yieldsTo(Party other) {
            return !rights.unlimited()
                    && !other.rights.unlimited()
                    && other.routes.hosts().stream()
                            .anyMatch(host -> TokenDomains.specificity(rights, host)
                                    < TokenDomains.specificity(other.rights, host));
        }

        long specificity(Set<String> hosts) {
            return hosts.stream()
                    .mapToLong(host -> TokenDomains.specificity(rights, host))
                    .sum();
        }
    }

    /**
     * Finds the backends whose tokens do not entitle them to serve the application.
     *
     * @param offers the announcements of all backends that use the application's protocol
     * @param remembered the routes that stayed reserved after the operator's own backends left
     * @return the handles of the backends to exclude
     */
    static Set<String> excluded(Collection<Offer> offers, Collection<RouteClaim.Request> remembered) {
        if (offers.stream().allMatch(offer -> offer.rights().unlimited())) {
            return Set.of();
        }
        Set<Party> admitted = new LinkedHashSet<>();
        Set<Party> tenants = new LinkedHashSet<>();
        remembered.forEach(request -> admitted.add(new Party(request.rights(), request.routes())));
        offers.forEach(offer -> (offer.rights().unlimited() ? admitted : tenants).add(new Party(offer)));

        Set<String> common = commonHosts(tenants);
        List<Party> ordered = new ArrayList<>(tenants);
        // Sort the tenants by priority, because the earlier tenant wins a conflict. For example, a token for
        // shop.example.com beats a token for *.example.com.
        ordered.sort(Comparator.comparing((Party party) -> party.routes.isEmpty())
                .thenComparingLong(party -> -party.specificity(common))
                .thenComparing(party -> !tenants.stream().allMatch(party::mayServe)));
        long best = 0;
        for (Party party : ordered) {
            if (party.specificity(common) >= best
                    && admitted.stream().allMatch(other -> party.mayServe(other) && other.mayServe(party))) {
                admitted.add(party);
                best = party.specificity(common);
            }
        }
        return offers.stream()
                .filter(offer -> !admitted.contains(new Party(offer)))
                .map(Offer::source)
                .collect(Collectors.toSet());
    }

    private static Set<String> commonHosts(Collection<Party> parties) {
        List<Set<String>> claimed = parties.stream()
                .map(party -> party.routes.hosts())
                .filter(hosts -> !hosts.isEmpty())
                .toList();
        Set<String> common = new HashSet<>(claimed.isEmpty() ? Set.of() : claimed.get(0));
        claimed.forEach(common::retainAll);
        return common;
    }
}
