package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Combines one member's endpoints for an application into an {@code Offer}.
 *
 * <p>This class also prevents forwarding loops between load balancers, as BGP does (RFC 4271, 9.1.2). Each announcement
 * lists the load balancers that it has passed through. We reject it if our own cluster is on that list.
 */
final class EndpointOffers {

    /** The names of this cluster's load balancers. Finding one in an announcement's forwarding path reveals a loop. */
    private final Set<String> ownCluster = new HashSet<>();

    EndpointOffers(Sources sources) {
        for (MemberSource known : sources.present()) {
            if (!known.isBackend()) {
                ownCluster.add(Branch.nameOf(known.member()));
            }
        }
    }

    /**
     * Combines the endpoints that one backend announces for an application, such as three containers of one service.
     *
     * @param entries one definition per endpoint; must not be empty. The first determines the protocol and listen port
     * @param check validates one definition
     */
    Offer join(List<Application> entries, Function<Application, Offer> check) {
        Offer first = check.apply(entries.get(0));
        RouteSet routes = first.routes();
        Set<Problem> refusals = new LinkedHashSet<>();
        Set<ApplicationVersion> versions = new HashSet<>();
        Map<InetSocketAddress, Offer> accepted = new LinkedHashMap<>();
        for (int i = 0; i < entries.size(); i++) {
            Offer offer = i == 0 ? first : check.apply(entries.get(i));
            Branch branch = offer.terms().branch();
            if (branch != null && !Collections.disjoint(branch.path(), ownCluster)) {
                return loop(first, branch);
            }
            if (refusals.size() < ProblemFinder.MAX_PROBLEMS_PER_MEMBER) {
                refusals.addAll(offer.refusals());
            }
            if (offer.endpoints().isEmpty()) {
                continue;
            }
            if (offer.protocol() != first.protocol() || offer.isChild() != first.isChild()) {
                refusals.add(RegistryProblem.ENDPOINT_PROTOCOLS_DIFFER.of(
                        first.source(), first.protocol().label()));
            } else if (versions.size() == Branch.MAX_VERSIONS
                    && !versions.contains(offer.terms().version())) {
                refusals.add(RegistryProblem.TOO_MANY_VERSIONS.of(first.source(), Branch.MAX_VERSIONS));
            } else {
                versions.add(offer.terms().version());
                offer.endpoints().forEach(at -> accepted.putIfAbsent(at, offer));
                Optional<RouteSet> both = routes.with(offer.routes());
                routes = both.orElse(routes);
                if (both.isEmpty()) {
                    refusals.add(RegistryProblem.ENDPOINT_ROUTES_DIFFER.of(first.source()));
                }
            }
        }
        List<Offer.Entry> all = asEntries(accepted, routes);
        return new Offer(
                first.source(),
                first.protocol(),
                first.usable(),
                List.copyOf(accepted.keySet()),
                routes,
                first.rights(),
                all.isEmpty() ? first.terms() : all.get(0).terms(),
                List.copyOf(refusals),
                all.size() == 1 ? List.of() : all);
    }

    /**
     * Pairs each accepted endpoint address with its settings.
     *
     * <p>Each endpoint keeps the hash of its own definition, from before the routes were combined. {@link Rivals} can
     * thus recognize the endpoint even as other endpoints come and go.
     *
     * @param joined the combined routes of all endpoints
     */
    private static List<Offer.Entry> asEntries(Map<InetSocketAddress, Offer> accepted, RouteSet joined) {
        List<Offer.Entry> all = new ArrayList<>();
        accepted.forEach((at, offer) -> all.add(new Offer.Entry(
                at,
                offer.routes().equals(joined)
                        ? offer.terms()
                        : offer.terms().withDefinitionHash(offer.definitionHash()))));
        return List.copyOf(all);
    }

    private Offer loop(Offer offer, Branch branch) {
        String round = branch.path().stream()
                .dropWhile(name -> !ownCluster.contains(name))
                .collect(Collectors.joining(" > "));
        Problem refusal = RegistryProblem.TREE_LOOP.of(offer.source(), round);
        return new Offer(
                offer.source(),
                offer.protocol(),
                false,
                List.of(),
                RouteSet.NONE,
                offer.rights(),
                offer.terms(),
                List.of(refusal),
                List.of());
    }
}
