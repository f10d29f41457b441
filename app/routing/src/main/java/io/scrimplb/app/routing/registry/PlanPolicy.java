package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;

/**
 * The rules and certificates needed to build a routing plan from the announced applications.
 *
 * @param limitedWait whether tenants' routes are still withheld because the load balancer has just started; see {@link
 *     Registry#LIMITED_WAIT}
 */
record PlanPolicy(
        RegistryPolicy operator,
        TokenDomains tokens,
        EndpointAddressRules addresses,
        TlsMaterial material,
        boolean limitedWait) {

    /**
     * Returns a copy with a new operator policy. The new policy cannot change the retention settings or allow a
     * previously forbidden endpoint.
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
