package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.List;
import java.util.Set;

/**
 * The domains of all valid tenant tokens. A host belongs to the token that covers it most specifically, even while the
 * holder of that token offers nothing. A tenant with {@code *.example.com} therefore does not get
 * {@code blog.example.com} while that site's backend restarts.
 *
 * @param domains as in {@link Claims#domains}
 */
record TokenDomains(Set<String> domains) {
    static final TokenDomains NONE = new TokenDomains(Set.of());

    TokenDomains {
        domains = Set.copyOf(domains);
    }

    /** Whether another token allows a host more specifically than these rights do. The operator is never outranked. */
    boolean isOutranked(Claims rights, String host) {
        return !rights.unlimited()
                && RouteAssignment.covering(host).stream()
                        .filter(domains::contains)
                        .anyMatch(domain ->
                                new Claims(List.of(domain), List.of()).specificity(host) > rights.specificity(host));
    }
}
