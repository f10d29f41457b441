package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.List;
import java.util.Set;

/**
 * The domains of all valid tenant tokens. Each host is reserved for the tenant with the most specific domain, even
 * while that tenant is offline. For example, a tenant with {@code *.example.com} cannot take over {@code
 * blog.example.com} while the blog's owner restarts a backend.
 *
 * @param domains the domains, in the format of {@link Claims#domains}
 */
record TokenDomains(Set<String> domains) {
    static final TokenDomains NONE = new TokenDomains(Set.of());

    TokenDomains {
        domains = Set.copyOf(domains);
    }

    /**
     * Returns whether some join token matches {@code host} more specifically than {@code rights} does. For example, a
     * token for {@code blog.example.com} outranks rights to {@code *.example.com}. Always returns false for unlimited
     * rights, such as the operator's.
     */
    boolean isOutranked(Claims rights, String host) {
        return !rights.unlimited()
                && RouteAssignment.covering(host).stream()
                        .filter(domains::contains)
                        .anyMatch(domain -> TokenDomains.specificity(new Claims(List.of(domain), List.of()), host)
                                > TokenDomains.specificity(rights, host));
    }

    static String key(Claims rights) {
        return rights.allowsAllRoutes() ? "" : rights.domains() + " " + rights.ports();
    }

    static int specificity(Claims rights, String domain) {
        if (!domain.equals("*") && rights.domains().contains(domain)) {
            return Integer.MAX_VALUE;
        }
        return rights.domains().isEmpty()
                ? 1
                : rights.domains().stream()
                        .filter(rule -> Claims.covers(rule, domain))
                        .mapToInt(String::length)
                        .max()
                        .orElse(0);
    }
}
