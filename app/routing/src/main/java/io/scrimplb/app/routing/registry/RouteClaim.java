package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.Claims;
import java.util.List;

/**
 * The paths that one application claims on one host and port.
 *
 * @param paths a non-empty list without duplicates; just {@code /} for routes that forward connections rather than
 *     requests
 */
record RouteClaim(int port, Route.Kind kind, List<String> paths, Claimant claimant) {
    ListenPort listenPort() {
        return ListenPort.of(port, kind);
    }

    /**
     * Returns whether {@code other} has the same port, rank and token rights. Between such claims, the earlier one
     * wins.
     */
    boolean isPeerOf(RouteClaim other) {
        return listenPort().equals(other.listenPort())
                && claimant.rank() == other.claimant.rank()
                && claimant.rights().equals(other.claimant.rights());
    }

    /**
     * The routes that an application requests.
     *
     * @param rights the token rights of the members that offer it; unlimited if they have no token
     */
    record Request(Claimant.Rank rank, Claims rights, RouteSet routes) {}
}
