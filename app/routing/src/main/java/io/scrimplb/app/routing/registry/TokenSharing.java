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
 * Decides which tenants' offers of an application take part, if their tokens differ.
 *
 * <p>An endpoint gets requests for all routes of its application, whoever claimed them, so its token has to allow them all. And as
 * in {@link RouteAssignment}, a token for {@code *.example.com} waits while one for {@code shop.example.com} offers that host.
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

        /** Whether the other tenant offers a host that its token allows more specifically. */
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
     * @param offers all that speak the application's protocol
     * @param remembered requests of the operator that still count although their members are gone
     * @return sources of the offers that may not take part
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
        // Offers without routes exclude nobody. A token that allows less cannot keep another one from its further
        // hosts.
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
