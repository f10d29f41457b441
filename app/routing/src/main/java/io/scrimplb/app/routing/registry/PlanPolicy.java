package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;

/**
 * The rules and certificates needed to build a routing plan from the announced applications.
 *
 * @param limitedWait whether the load balancer has just started and is still learning who owns which routes. Tenants
 *     must wait for routes until then, so that they cannot take someone else's; see {@link Registry#LIMITED_WAIT}
 */
record PlanPolicy(
        RegistryPolicy operator,
        TokenDomains tokens,
        EndpointAddressRules addresses,
        TlsMaterial material,
        boolean limitedWait) {

    /**
     * Returns a copy with a new operator policy. The retention settings in {@code next} are ignored, and endpoints that
     * were forbidden before stay forbidden.
     */
    PlanPolicy with(RegistryPolicy next) {
        var merged = new RegistryPolicy(
                next.claims(), retention(), next.forwarding(), next.forbiddenEndpoints(), next.shared());
        return new PlanPolicy(
                merged, tokens, addresses.withForbidden(next.forbiddenEndpoints()), material, limitedWait);
    }

    PlanPolicy with(TokenDomains next) {
        return new PlanPolicy(operator, next, addresses, material, limitedWait);
    }

    PlanPolicy with(EndpointAddressRules next) {
        return new PlanPolicy(operator, tokens, next, material, limitedWait);
    }

    PlanPolicy with(TlsMaterial next) {
        return new PlanPolicy(operator, tokens, addresses, next, limitedWait);
    }

    PlanPolicy withLimitedWait(boolean next) {
        return new PlanPolicy(operator, tokens, addresses, material, next);
    }

    RegistryPolicy.Retention retention() {
        return operator.retention();
    }
}
