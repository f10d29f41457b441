package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;

/**
 * The rules and certificates needed to compute the routes.
 *
 * @param limitedWait true during a short period after startup in which tenants must wait for routes. This keeps a
 *     tenant from taking a domain before its rightful owner has reconnected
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
