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
    RouteClaim withPaths(List<String> others) {
        return new RouteClaim(port, kind, others, claimant);
    }

    ListenPort listenPort() {
        return ListenPort.of(port, kind);
    }

    /**
     * Returns whether two applications compete for routes on equal terms: same port, same priority and same
     * permissions. In that case, whichever asked first wins.
     */
    boolean isPeerOf(RouteClaim other) {
        return listenPort().equals(other.listenPort())
                && claimant.rank() == other.claimant.rank()
                && claimant.rights().equals(other.claimant.rights());
    }

    /**
     * Returns whether this claim is the reservation that replaced {@code former} when the application lost its
     * endpoints.
     */
    boolean remembers(RouteClaim former) {
        return port == former.port
                && kind == former.kind
                && !former.claimant.rank().remembered()
                && claimant.rank() == former.claimant.rank().whenGone()
                && claimant.application().equals(former.claimant.application())
                && claimant.rights().equals(former.claimant.rights());
    }

    /**
     * Returns whether this claim has the same application, port, protocol and priority as {@code former}. The paths may
     * differ.
     */
    boolean resumes(RouteClaim former) {
        return port == former.port && kind == former.kind && claimant.compareTo(former.claimant) == 0;
    }

    /**
     * The routes that an application requests.
     *
     * @param rights the token rights of the members that announce the application; unlimited for members without a
     *     token
     */
    record Request(Claimant.Rank rank, Claims rights, RouteSet routes) {}
}
