package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.Claims;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Describes the routes that {@code scrimp reopen} could open, and what would then be served there. */
final class ClosedRoutes {

    private final RouteAssignment routes;
    private final Guards guards;
    private final Inheritance inheritance;
    private final ListenerTlsPolicy tls;
    private final List<Route> wildcards;

    /** The first definition that each guard holds back, and what it lacks. */
    private final Map<Route, Claim> claims = new HashMap<>();

    private record Claim(Candidate candidate, Guards.Requirement required) {}

    ClosedRoutes(Planner.Decisions decisions, ListenerTlsPolicy tls) {
        this.routes = decisions.routes();
        this.guards = decisions.guards();
        this.inheritance = decisions.inheritance();
        this.tls = tls;
        this.wildcards = routes.served().keySet().stream()
                .filter(route -> route.host().startsWith("*"))
                .sorted(Route.ORDER)
                .toList();
        for (Candidate candidate : decisions.admission().accepted().stream()
                .sorted(Candidate.ORDER)
                .toList()) {
            for (Route route : candidate.routes()) {
                MergedApplication holder = routes.served().get(route);
                if (holder == null || !holder.isPresent()) {
                    guards.obstacle(candidate, route)
                            .ifPresent(
                                    required -> claims.putIfAbsent(required.route(), new Claim(candidate, required)));
                }
            }
        }
        routes.lacking().forEach((route, required) -> {
            Candidate first = Objects.requireNonNull(routes.served().get(route)).first();
            if (!first.onlyRedirects() || !inheritance.closedBy(route).isEmpty()) {
                claims.putIfAbsent(route, new Claim(first, required));
            }
        });
    }

    /** A stopped container that holds nobody back is an outage, and not a closed route. */
    SortedMap<Route, ClosedRoute> describe() {
        SortedMap<Route, ClosedRoute> described = new TreeMap<>(Route.ORDER);
        routes.unserved().forEach((route, required) -> {
            if (!routes.served().containsKey(route) && !claims.containsKey(route)) {
                described.put(route, describe(required, coveringOf(route)));
            }
        });
        claims.forEach(
                (route, claim) -> described.put(route, describe(claim.required(), Optional.of(claim.candidate()))));
        return described;
    }

    private Optional<Candidate> coveringOf(Route route) {
        return routes.fallback(route)
                .or(() -> wildcards.stream()
                        .filter(wildcard -> hides(route, wildcard))
                        .findFirst()
                        .map(routes.served()::get))
                .map(MergedApplication::first);
    }

    /** Returns whether a closed route, such as {@code a.example.com/}, takes requests from {@code *.example.com/api}. */
    private static boolean hides(Route closed, Route wildcard) {
        return closed.kind() == wildcard.kind()
                && closed.port() == wildcard.port()
                && !closed.host().equals(wildcard.host())
                && Claims.covers(wildcard.host(), closed.host())
                && Coverage.isBelow(wildcard.path(), closed.path());
    }

    private ClosedRoute describe(Guards.Requirement required, Optional<Candidate> next) {
        Route route = required.route();
        List<String> rewriters = routes.sharesServer(route)
                ? routes.rewritingBeside(route)
                        .map(MergedApplication::name)
                        .distinct()
                        .sorted()
                        .toList()
                : List.of();
        List<String> heirs = heirsOf(route);
        String effect = "Once reopened, "
                + next.map(ClosedRoutes::outcome).orElse("any application may take it, even without protection") + "."
                + next.map(candidate ->
                                ProtectionText.admitted(candidate.settings().filters()))
                        .orElse("")
                + (rewriters.isEmpty()
                        ? ""
                        : " Its paths are then also served through " + Findings.listed(rewriters) + ".")
                + (heirs.isEmpty() ? "" : " It then no longer protects " + Findings.listed(heirs) + " either.");
        boolean holdsBack = next.isPresent() || routes.isInvalid(route) || !rewriters.isEmpty() || !heirs.isEmpty();
        return new ClosedRoute(
                tls.url(route), route.host(), required.application(), required.protection(), effect, holdsBack);
    }

    /** On a rebuilt machine, the heirs may be on a backend that has yet to join. */
    private List<String> heirsOf(Route route) {
        SortedSet<String> names = new TreeSet<>(inheritance.closedBy(route));
        if (guards.of(route).isOnlyRestored()) {
            guards.of(route).heirs().forEach(heir -> names.add(heir.application()));
        }
        return List.copyOf(names);
    }

    private static String outcome(Candidate next) {
        List<Protection> protections = next.offer().protections();
        return protections.isEmpty()
                ? "it becomes public, and leads to " + next.name()
                : "it leads to " + next.name() + ", which has " + ProtectionText.of(protections);
    }
}
