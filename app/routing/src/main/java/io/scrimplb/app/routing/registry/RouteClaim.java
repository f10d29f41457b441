package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.Claims;
import java.util.List;

/**
 * The paths that one application claims on one host and port.
 *
 * @param paths at least one, without duplicates; only {@code /} where connections are forwarded instead of requests
 */
record RouteClaim(int port, Route.Kind kind, List<String> paths, Claimant claimant) {
    ListenPort listenPort() {
        return ListenPort.of(port, kind);
    }

    /** Whether another claim has the same port, owner and rank, so that only their positions in time decide between them. */
    boolean isPeerOf(RouteClaim other) {
        return listenPort().equals(other.listenPort())
                && claimant.rank() == other.claimant.rank()
                && claimant.rights().equals(other.claimant.rights());
    }

    /**
     * Routes that an application asks for.
     *
     * @param rights what the join token of the members behind it allows; unlimited without a token
     */
    record Request(Claimant.Rank rank, Claims rights, RouteSet routes) {}
}
