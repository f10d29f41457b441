package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.containers.TraefikLabels.Router;
import io.scrimplb.io.UntrustedText;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the routers that cannot be served as Traefik serves them. Traefik ranks the routers of all containers by
 * priority and matches prefixes within a segment, whereas Scrimp LB prefers the most specific host and whole segments.
 */
final class TraefikConflicts {
    private TraefikConflicts() {}

    /** Returns why the container with the labels {@code own} must be refused while the container {@code other} runs. */
    static Optional<String> between(ContainerLabels own, ContainerLabels other) {
        if (own.service().equals(other.service()) || !own.listenPort().equals(other.listenPort())) {
            return Optional.empty();
        }
        for (Router router : own.routers()) {
            for (Router rival : other.routers()) {
                if (!router.rule().overlaps(rival.rule())) {
                    continue;
                }
                String rivalName = rival.name() + " of " + other.service();
                Optional<String> reason = ofPriority(router, rival, rivalName)
                        .or(() -> ofPartialSegment(router, own.routers(), rival, rivalName));
                if (reason.isPresent()) {
                    return reason;
                }
            }
        }
        return Optional.empty();
    }

    /** Returns why {@code router} must be refused, if the priorities of the two routers contradict our order. */
    static Optional<String> ofPriority(Router router, Router rival, String rivalName) {
        String name = UntrustedText.printable(router.name());
        if (rival.winsOver(router) && router.rule().hasRouteWithin(rival.rule())) {
            return Optional.of("Traefik sends requests of the router " + name + " to the router "
                    + UntrustedText.printable(rivalName)
                    + ", which has a higher priority; remove one of them, or raise the"
                    + " priority of " + name);
        }
        if (router.winsOver(rival)
                && rival.rule().takesRequestsFrom(router.rule())
                && !rival.rule().hasRouteWithin(router.rule())) {
            return Optional.of("the router " + name + " has a higher priority than the router "
                    + UntrustedText.printable(rivalName)
                    + ", but Scrimp LB prefers a rule with a host; add Host() to the rule of "
                    + name);
        }
        return Optional.empty();
    }

    /** @param siblings the routers of the same container, which take on the protection of {@code router} */
    private static Optional<String> ofPartialSegment(
            Router router, List<Router> siblings, Router rival, String rivalName) {
        if (rival.hasProtectionOf(router) || !router.mayWinOver(rival)) {
            return Optional.empty();
        }
        Set<String> prefixes = router.rule().partialSegmentsWithin(rival.rule());
        siblings.stream()
                .filter(sibling -> sibling.winsOver(rival)
                        && sibling.rule().domains().containsAll(router.rule().domains()))
                .forEach(sibling -> prefixes.removeAll(router.rule().partialSegmentsWithin(sibling.rule())));
        return prefixes.stream()
                .findFirst()
                .map(UntrustedText::printable)
                .map(prefix -> "in Traefik, the router " + UntrustedText.printable(router.name())
                        + " also protects paths such as "
                        + prefix + ".php, but here they reach the router " + UntrustedText.printable(rivalName)
                        + "; if they need no protection, write PathPrefix(`" + prefix + "/`)");
    }
}
