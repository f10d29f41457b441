package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.TlsMaterial;

/**
 * Everything besides the sources and the time that a plan depends on.
 *
 * @param limitedWait whether members with join tokens get no routes yet; see {@link Registry#LIMITED_WAIT}
 */
record PlanPolicy(
        RegistryPolicy operator,
        TokenDomains tokens,
        EndpointAddressRules addresses,
        TlsMaterial material,
        boolean limitedWait) {

    /** The retention stays as it was at startup, and endpoints that were once forbidden stay forbidden. */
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
