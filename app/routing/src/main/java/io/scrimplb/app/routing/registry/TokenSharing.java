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
 * Decides which backends get requests when several tenants announce the same application. Each tenant's join token
 * limits the routes that its backends may serve.
 *
 * <p>A request for any of an application's routes can go to any of its backends, not just the one that announced the
 * route. A backend is therefore used only if its token allows all the routes.
 *
 * <p>If two tenants' tokens allow the same host, the more specific token wins. For example, while a tenant with a token
 * for {@code shop.example.com} serves that host, one with a token for {@code *.example.com} gets none of the
 * application's requests.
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
         * Returns whether both parties are tenants and {@code other} takes precedence. It does if it requests a host
         * that its own token matches more specifically than this party's token does.
         */
        private boolean yieldsTo(Party other) {
            return !rights.unlimited()
                    && !other.rights.unlimited()
                    && other.routes.hosts().stream()
                            .anyMatch(host -> rights.specificity(host) < other.rights.specificity(host));
        }

        long specificity(Set<String> hosts) {
            return hosts.stream().mapToLong(rights::specificity).sum();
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
        // When tenants conflict, the loop below admits the earlier one, so sort them by priority. Prefer tenants that
        // request any routes at all, then those whose token is more specific, then those whose token also allows the
        // routes of all the other tenants.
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
