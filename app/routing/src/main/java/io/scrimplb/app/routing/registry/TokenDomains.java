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
     * Returns whether another token matches a host more specifically than the given rights. The operator is never
     * outranked.
     */
    boolean isOutranked(Claims rights, String host) {
        return !rights.unlimited()
                && RouteAssignment.covering(host).stream()
                        .filter(domains::contains)
                        .anyMatch(domain ->
                                new Claims(List.of(domain), List.of()).specificity(host) > rights.specificity(host));
    }
}
