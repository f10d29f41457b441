package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.spec.AdminState;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Tells {@code scrimp add} an application's URLs or conflicts. */
record InquiryAnswer(Plan plan, ApplicationTable applications, OfferIntake intake, Moment now) {
    /** Maximum number of routes listed in an answer. */
    private static final int MAX_ROUTES = WireLimits.REPORT_LINES;

    InquiryAnswer(Plan plan, Moment now) {
        this(
                plan,
                plan.applications(),
                new OfferIntake(
                        plan.applications(), plan.sources(), plan.policy().addresses(), now.wall()),
                now);
    }

    /**
     * Answers a member's inquiry about where an application is served, or whether it could be added.
     *
     * @param isOpen tests whether the listener of a port is bound
     */
    Placement of(MemberSource member, MemberFacts facts, Inquiry inquiry, Predicate<ListenPort> isOpen) {
        long number = inquiry.number();
        Application wanted = Objects.requireNonNull(inquiry.application());
        String name = intake.name(wanted, facts);
        Offer offer = intake.examine(member, wanted, facts);
        RouteSet routes = offer.routes();
        RegisteredApplication known = applications.applications().get(name);
        List<Offer> others = known == null
                ? List.of()
                : Stream.concat(known.offersInUse().stream(), known.retained().inUse().stream())
                        .filter(one -> !one.source().equals(member.handle()))
                        .toList();
        Offer present = known == null ? null : known.offer(member.handle());
        if (known == null || present == null || inquiry.question() == Inquiry.Question.ADDING) {
            List<Problem> obstacles = new ArrayList<>(offer.refusals());
            if (!others.isEmpty()
                    && others.stream()
                            .noneMatch(one -> one.protocol() == offer.protocol()
                                    && one.routes().equals(routes))) {
                obstacles.add(RegistryProblem.ADD_NAME_TAKEN.about(wanted.name()));
            }
            holder(name, offer).ifPresent(obstacles::add);
            if (wanted.host() == null
                    && wanted.hasPort()
                    && wanted.applicationPort() == routes.port()
                    && (member.self() ? Optional.of(InetAddress.getLoopbackAddress()) : facts.address())
                            .filter(host -> wouldListenAt(new InetSocketAddress(host, routes.port())))
                            .isPresent()) {
                obstacles.add(RegistryProblem.ADD_SAME_PORT.about(name, routes.listenPort()));
            }
            plan.policy()
                    .operator()
                    .claims()
                    .consoleDomain()
                    .filter(routes.hosts()::contains)
                    .ifPresent(host -> obstacles.add(RegistryProblem.ADD_CONSOLE_DOMAIN.about(name, host)));
            return new Placement(
                    number,
                    obstacles.isEmpty() ? Placement.State.FREE : Placement.State.REFUSED,
                    List.of(),
                    obstacles.stream().map(Problem::details).toList());
        }

        if (present.byEndpoint().stream()
                .noneMatch(entry ->
                        Objects.equals(entry.terms().written(), offer.terms().written()))) {
            // The backend wants to know whether its application is live, but we still have only the old settings.
            // Answer "not yet".
            return new Placement(number, Placement.State.FREE, List.of(), List.of());
        }
        List<String> notes = new ArrayList<>(refusals(member, name));
        boolean routed = !routes.isEmpty() && Set.copyOf(plan.routesOf(name)).containsAll(first(routes));
        if (!routed || !known.isInUse(present) || !known.admission().test(present) || !present.answers()) {
            return new Placement(
                    number, notes.isEmpty() ? Placement.State.FREE : Placement.State.REFUSED, List.of(), notes);
        }
        if (!isOpen.test(routes.listenPort())) {
            return new Placement(
                    number,
                    Placement.State.REFUSED,
                    List.of(),
                    List.of(RegistryProblem.ADD_PORT_NOT_OPEN
                            .about(name, routes.listenPort())
                            .details()));
        }
        if (!others.isEmpty()) {
            notes.add(
                    "requests are shared with other endpoints that have the same application name; 'scrimp status' lists them");
        }
        notes.addAll(plan.localHttpsNotes(Set.of(name)));
        if (member.isBackend() && isDrainedByOperator(name, present)) {
            notes.add(MemberStatus.operatorDrainReminder(name, member.name()));
        }
        return served(number, name, first(routes), isOpen, notes);
    }

    private boolean isDrainedByOperator(String name, Offer offer) {
        var decisions = OperatorDecisions.of(plan.policy().operator().shared(), plan.sources(), now.wall());
        return !offer.endpoints().isEmpty()
                && offer.endpoints().stream()
                        .noneMatch(endpoint -> decisions.state(name, offer, endpoint) == AdminState.ENABLED);
    }

    /** Lists the combinations of host and path in a route set, stopping after {@link #MAX_ROUTES}. */
    private static List<Route> first(RouteSet routes) {
        return routes.hosts().stream()
                .flatMap(host ->
                        routes.paths().stream().map(path -> new Route(routes.kind(), routes.port(), host, path)))
                .limit(MAX_ROUTES)
                .toList();
    }

    /** Reports the URLs of an application's routes, starting with those that {@link LocalHttpsRoutes} has added. */
    private Placement served(
            long number, String name, List<Route> routes, Predicate<ListenPort> isOpen, List<String> notes) {
        ClaimPolicy policy = plan.policy().operator().claims();
        int httpsPort = policy.tls().httpsPort();
        List<String> urls = new ArrayList<>();
        for (Route route : routes) {
            if (route.port() == policy.defaultListenPort()
                    && plan.hasLocalHttps(name, route.host())
                    && isOpen.test(ListenPort.tcp(httpsPort))) {
                urls.add(new Route(route.kind(), httpsPort, route.host(), route.path()).url(true));
            }
        }
        boolean localHttps = !urls.isEmpty()
                || routes.stream()
                        .anyMatch(route -> route.kind() == Route.Kind.HTTP
                                && decrypts(route)
                                && CertificateNames.isLocal(route.host()));
        routes.forEach(route -> urls.add(route.url(decrypts(route))));
        List<String> listed = urls.subList(0, Math.min(urls.size(), MAX_ROUTES));
        return new Placement(number, Placement.State.SERVED, listed, notes, localHttps);
    }

    private boolean decrypts(Route route) {
        PortUsage port = applications.claims().ports().get(ListenPort.of(route));
        return port != null && port.decrypts();
    }

    /**
     * Returns a problem if a newly requested route already belongs to another running application.
     *
     * @param name the requesting application
     */
    private Optional<Problem> holder(String name, Offer offer) {
        RouteSet routes = offer.routes();
        boolean wholePort = routes.kind().takesWholePort();
        Set<Route> held = Set.copyOf(plan.routesOf(name));
        for (String host : wholePort ? applications.claims().hosts().keySet() : routes.hosts()) {
            List<String> needed = routes.paths().stream()
                    .filter(path -> !held.contains(new Route(routes.kind(), routes.port(), host, path)))
                    .toList();
            if (needed.isEmpty()) {
                continue;
            }
            for (RouteClaim claim : applications.claims().at(host)) {
                Claimant other = claim.claimant();
                boolean same = claim.listenPort().equals(routes.listenPort())
                        && (claim.kind() != routes.kind() || !Collections.disjoint(claim.paths(), needed));
                boolean displaced = other.rank().limited() && offer.rights().unlimited();
                if (same
                        && !displaced
                        && !other.rank().remembered()
                        && !other.application().equals(name)) {
                    String path = ClaimTable.common(claim.paths(), needed).stream()
                            .findFirst()
                            .orElse("");
                    return Optional.of(
                            wholePort
                                    ? RegistryProblem.ADD_PORT_TAKEN.about(name, routes.listenPort())
                                    : RegistryProblem.ADD_ROUTE_TAKEN.about(name, other.application(), host + path));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether a new listener on the endpoint's port would make the load balancer forward requests to itself.
     */
    private boolean wouldListenAt(InetSocketAddress endpoint) {
        return plan.spec().listeners().stream()
                .limit(1)
                .anyMatch(any -> plan.policy()
                        .addresses()
                        .isBoundAt(new InetSocketAddress(any.address().getAddress(), endpoint.getPort()), endpoint));
    }

    /**
     * Returns a backend's error messages. Includes general errors and errors about {@code application}, but not errors
     * about other applications.
     */
    private List<String> refusals(MemberSource known, String application) {
        return plan.refusalsOf(known).stream()
                .filter(problem -> !problem.subject().kind().equals(Subject.APPLICATION)
                        || problem.subject().name().equals(application))
                .map(Problem::details)
                .toList();
    }
}
