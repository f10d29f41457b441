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
 * <p>This class also detects loops among load balancers, in the same way as BGP (RFC 4271, 9.1.2). Each announcement
 * lists the load balancers that have forwarded it. A load balancer that finds its own name in the list rejects the
 * announcement.
 *
 * <p>An application can arrive along several paths, each with its own list, but only the longest list is passed on.
 * Loops are still detected: a list grows each time it is forwarded, so one that travels in a loop eventually becomes
 * the longest.
 */
final class EndpointOffers {

    /**
     * The names of this cluster's load balancers, used to detect forwarding loops. An announcement lists the load
     * balancers that have forwarded it. If one of these names is listed, the announcement has left this cluster and
     * come back.
     */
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
     * <p>The settings contain a hash of the endpoint's definition, by which {@link Rivals} recognizes the endpoint
     * later. The hash must stay the same when other endpoints come and go, so it is computed from the endpoint's own
     * routes and not from {@code joined}.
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
