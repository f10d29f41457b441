package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;

/**
 * The rules and certificates with which announced applications are turned into a routing plan.
 *
 * @param limitedWait true during the short period after startup in which tenants get no routes; see {@link
 *     Registry#LIMITED_WAIT}
 */
record PlanPolicy(
        RegistryPolicy operator,
        TokenDomains tokens,
        EndpointAddressRules addresses,
        TlsMaterial material,
        boolean limitedWait) {

    /**
     * Returns a copy with a new operator policy. The retention settings keep their startup values, and endpoints that
     * were forbidden stay forbidden.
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
