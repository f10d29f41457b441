package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.wire.WireLimits;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Works out how one command changes the guards: a removal, a reopening, or an edit that ends protection or is taken back. */
public final class GuardCommand {

    /** Maximum number of routes that are listed for a pattern. That many URLs of 80 characters fit into one answer. */
    private static final int MAX_LISTED = 100;

    private static final Pattern LINE = Pattern.compile("\\S.{0," + (WireLimits.REPORT_CHARS - 1) + "}(?= |$)|\\S+");

    /**
     * The answer to a command that changes guards.
     *
     * @param refused whether the asker may not do this, in which case the notes say why
     * @param skipped the routes that match a pattern but stay closed, written alike on all load balancers
     */
    public record GuardChange(List<Guard> guards, List<String> notes, boolean refused, List<String> skipped) {
        public GuardChange(List<Guard> guards, List<String> notes, boolean refused) {
            this(guards, notes, refused, List.of());
        }
    }

    private final InquiryAnswer asker;
    private final Plan plan;
    private final Source requester;
    private final Guards guards;

    public GuardCommand(InquiryAnswer asker, Collection<Guard> storedGuards) {
        this.asker = asker;
        this.plan = asker.plan();
        this.requester = asker.requester();
        this.guards = new Guards(
                storedGuards, plan.settings().policy(), plan.admission().accepted());
    }

    /**
     * Returns a token for the routes that have no guard yet, and would get one if the application were added. It has one bit
     * for each route of the definition, so it is short and does not depend on a load balancer's default port.
     */
    public Optional<String> newlyGuarded(String name, Plan trial) {
        List<Route> routes = protectedRoutes(name, trial);
        var bits = new BitSet();
        for (int i = 0; i < routes.size(); i++) {
            bits.set(i, !guards.concerns(routes.get(i)));
        }
        return bits.isEmpty()
                ? Optional.empty()
                : Optional.of(Base64.getEncoder().encodeToString(bits.toByteArray()));
    }

    private List<Route> protectedRoutes(String name, Plan trial) {
        return trial.admission().accepted().stream()
                .filter(candidate -> asker.isOwn(candidate.definition(), name))
                .filter(candidate -> !candidate.offer().protections().isEmpty())
                .flatMap(candidate -> candidate.routes().stream())
                .toList();
    }

    /**
     * Ends the guards that a refused change has created.
     *
     * @param token from {@link #newlyGuarded}, for the same definition
     * @param backend as in {@link #reopening}
     */
    public GuardChange undoing(String name, Plan trial, String token, boolean backend, Instant now) {
        BitSet bits;
        try {
            bits = BitSet.valueOf(Base64.getDecoder().decode(token));
        } catch (IllegalArgumentException e) {
            return new GuardChange(List.of(), List.of("the inquiry is malformed"), true);
        }
        List<Route> routes = protectedRoutes(name, trial);
        List<Route> created = IntStream.range(0, routes.size())
                .filter(bits::get)
                .mapToObj(routes::get)
                .filter(route -> plan.closedRoutes().containsKey(route)
                        && guards.of(route).application().equals(name))
                .toList();
        if (backend && !created.stream().allMatch(route -> guards.mayEnd(requester, route))) {
            return new GuardChange(List.of(), List.of("another source has protected the route"), true);
        }
        created.forEach(route -> guards.reopen(route, now));
        return new GuardChange(guards.changes(), List.of(), false);
    }

    /**
     * Drops the definitions of an application whose sources are absent. Its guards stay, and the notes say so. A limited
     * machine can drop only what limited machines have protected.
     */
    public GuardChange removal(String name, Instant now) {
        List<Route> routes = plan.application(name)
                .filter(application ->
                        !application.isPresent() && application.first().source().isAbsent())
                .map(application -> plan.routes().routesOf(name))
                .orElse(List.of());
        routes.stream()
                .filter(route -> requester.allows(route) && (!requester.isLimited() || guards.mayEnd(requester, route)))
                .forEach(route -> guards.remove(route, name, now));
        boolean present =
                plan.application(name).filter(MergedApplication::isPresent).isPresent();
        List<String> notes = guards.routes().stream()
                .filter(route -> guards.of(route).application().equals(name) && requester.allows(route))
                .filter(route -> !present || plan.closedRoutes().containsKey(route))
                .sorted(Route.ORDER)
                .map(plan.settings().policy().claims().tls()::url)
                .map(url -> url + " was protected, so it answers 503 until you define " + name
                        + " again with its protection or run 'scrimp reopen " + QuotedText.forShell(url) + "'")
                .limit(WireLimits.REPORT_LINES)
                .toList();
        return new GuardChange(guards.changes(), notes, false);
    }

    /**
     * Ends the guards of the closed routes of a host, a pattern or a URL. The notes say what becomes public.
     *
     * @param backend whether the asker is a backend, which may end only what its key {@code public} could
     */
    public GuardChange reopening(String hostOrUrl, boolean backend, Instant now) {
        if (Inquiry.isPattern(hostOrUrl)) {
            return reopeningUnused(hostOrUrl.toLowerCase(Locale.ROOT), backend, now);
        }
        Set<Route> named = new HashSet<>();
        Predicate<Route> isMeant =
                route -> requester.allows(route) && urlsOf(route).anyMatch(shown -> isNamed(shown, hostOrUrl));
        Stream.concat(plan.closedRoutes().keySet().stream(), plan.routes().heldBack().keySet().stream())
                .filter(isMeant)
                .forEach(route -> {
                    named.add(route);
                    guards.rivals(route).forEach(named::add);
                });
        List<String> notes = new ArrayList<>();
        for (Map.Entry<Route, ClosedRoute> entry : plan.closedRoutes().entrySet()) {
            ClosedRoute closed = entry.getValue();
            if (named.contains(entry.getKey())) {
                String history = closed.url() + " was protected by " + closed.protection() + ". ";
                if (backend && !guards.mayEnd(requester, entry.getKey())) {
                    return new GuardChange(List.of(), List.of(history + "Run this command on a load balancer."), true);
                }
                guards.reopen(entry.getKey(), now);
                notes.addAll(lines(history + closed.effect()));
            }
        }
        if (notes.size() > WireLimits.REPORT_LINES && !hostOrUrl.contains("/")) {
            String advice = "that host has too many closed routes to show; reopen them by their URLs";
            return new GuardChange(List.of(), List.of(advice), true);
        }
        return new GuardChange(guards.changes(), notes, false);
    }

    /**
     * Ends the protection that the console or the API is about to remove from a document.
     *
     * @param ofOverride whether the document is the application's override, and not its definition
     */
    public List<Guard> ending(String name, boolean ofOverride, Ending ending) {
        List<Candidate> named = plan.admission().accepted().stream()
                .filter(candidate -> candidate.name().equals(name))
                .toList();
        guards.end(
                name,
                named,
                ending,
                route -> true,
                entry -> ending.hashes().contains(entry.hash())
                        ? ofOverride == (entry.layer() == Layer.OVERRIDE)
                        : entry.layer() != Layer.OVERRIDE
                                && named.stream()
                                        .noneMatch(candidate ->
                                                candidate.offer().hashes().contains(entry.hash())));
        return guards.changes();
    }

    /** Ends the guards that match a pattern and hold nobody back, so that nothing is served as a result. */
    private GuardChange reopeningUnused(String pattern, boolean backend, Instant now) {
        List<String> reopened = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        plan.closedRoutes().forEach((route, closed) -> {
            boolean permitted = requester.allows(route) && (!backend || guards.mayEnd(requester, route));
            if (!permitted || !Claims.covers(pattern, route.host())) {
                return;
            }
            if (closed.holdsBack()) {
                boolean onDefaultPort = route.kind() == Route.Kind.HTTP
                        && route.port() == plan.settings().policy().claims().defaultListenPort();
                skipped.add(onDefaultPort ? route.host() + route.path() : closed.url());
            } else {
                guards.reopen(route, now);
                reopened.add(closed.url());
            }
        });
        List<String> notes = new ArrayList<>();
        if (!reopened.isEmpty()) {
            notes.add("Once reopened, any application may take these routes (" + reopened.size()
                    + "), even without protection:");
            notes.addAll(
                    reopened.size() < WireLimits.REPORT_LINES ? reopened : lines(Problem.listed(reopened, MAX_LISTED)));
        }
        if (reopened.size() > MAX_LISTED) {
            notes.add("'scrimp status --json' on a load balancer lists all closed routes.");
        }
        skipped.sort(Comparator.naturalOrder());
        return new GuardChange(guards.changes(), notes, false, skipped);
    }

    /** Breaks a text between words, because the cluster cuts off a long line. */
    static List<String> lines(String text) {
        return LINE.matcher(text).results().map(MatchResult::group).toList();
    }

    /** Returns a route, followed by those of its paths that are closed although it is served. */
    private Stream<Route> urlsOf(Route route) {
        Stream<Route> paths = Stream.ofNullable(plan.routes().lacking().get(route))
                .flatMap(required -> required.lost().stream())
                .flatMap(entry -> entry.coverage().paths().stream())
                .map(path -> new Route(route.kind(), route.port(), route.host(), path));
        return Stream.concat(Stream.of(route), paths);
    }

    private boolean isNamed(Route route, String hostOrUrl) {
        String withScheme = hostOrUrl.contains("://") ? hostOrUrl : "http://" + hostOrUrl;
        return hostOrUrl.contains("/")
                ? hasUrl(route, withScheme)
                : route.host().equalsIgnoreCase(hostOrUrl);
    }

    /** A URL without a port also matches the default port, which is not 80 or 443 for an unprivileged process. */
    private boolean hasUrl(Route route, String typed) {
        boolean onDefaultPort =
                route.port() == plan.settings().policy().claims().defaultListenPort();
        return Stream.of(false, true)
                .flatMap(tls -> Stream.of(route, onDefaultPort ? route.withPort(tls ? 443 : 80) : route)
                        .map(shown -> shown.url(tls)))
                .anyMatch(url -> Admission.withoutTrailingSlash(url).equals(Admission.withoutTrailingSlash(typed)));
    }
}
