package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.List;
import java.util.Set;

/**
 * The domains of all valid tenant tokens. A host belongs to the token that matches it most specifically, even while
 * that token's holder offers no application. For example, if one tenant has {@code blog.example.com} and its backend
 * restarts, another tenant with {@code *.example.com} does not get that host.
 *
 * @param domains as in {@link Claims#domains}
 */
record TokenDomains(Set<String> domains) {
    static final TokenDomains NONE = new TokenDomains(Set.of());

    TokenDomains {
        domains = Set.copyOf(domains);
    }

    /**
     * Returns whether a tenant with {@code rights} must leave {@code host} to another token that matches it more
     * specifically. For example, a token for {@code blog.example.com} outranks one for {@code *.example.com}. The
     * operator is never outranked.
     */
    boolean isOutranked(Claims rights, String host) {
        return !rights.unlimited()
                && RouteAssignment.covering(host).stream()
                        .filter(domains::contains)
                        .anyMatch(domain ->
                                new Claims(List.of(domain), List.of()).specificity(host) > rights.specificity(host));
    }
}
