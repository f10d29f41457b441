package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gives each HTTP application the protection of the others through which a visitor could have reached the same pages:
 *
 * <ul>
 * <li>the route {@linkplain #fromAbove above} it;
 * <li>the protected {@linkplain #addToSitesAbove paths} below it, on its domains that they lack;
 * <li>the applications on the {@linkplain #fromSameServer same server}, if it has no domains.
 * </ul>
 *
 * <p>Where that protection is lost, the requests that it would have met get 503.
 */
final class Inheritance {

    private final RegistryPolicy policy;
    private final RouteAssignment routes;
    private final Guards guards;
    private final Findings findings;
    private final SortedMap<String, MergedApplication> applications = new TreeMap<>();
    private final List<MergedApplication> withoutDomains = new ArrayList<>();
    private final Set<String> neededByLogins = new HashSet<>();

    // By the name of the application.
    private final Map<String, List<AccessRule>> own = new HashMap<>();
    private final Map<String, Set<AccessRule>> ofPaths = new HashMap<>();
    private final Map<String, List<InheritedFilter>> inherited = new HashMap<>();

    private final Map<Route, List<AccessRule>> passedDown = new HashMap<>();
    private final Map<Route, SortedSet<String>> closedHeirs = new HashMap<>();

    Inheritance(RegistryPolicy policy, RouteAssignment routes, Guards guards, Findings findings) {
        this.policy = policy;
        this.routes = routes;
        this.guards = guards;
        this.findings = findings;
    }

    /** Returns the applications whose filters change. Call this once, after the routes have been assigned and closed. */
    List<MergedApplication> apply() {
        routes.served().forEach((route, application) -> {
            if (route.kind() == Route.Kind.HTTP) {
                applications.put(application.name(), application);
            }
        });
        applications.forEach((name, application) -> own.put(
                name,
                Stream.concat(routes.closedPathsOf(name).stream(), AccessRule.of(application.first(), policy).stream())
                        .toList()));
        if (guards.routes().isEmpty()
                && routes.unserved().isEmpty()
                && own.values().stream().allMatch(List::isEmpty)) {
            return List.of();
        }
        applications.values().stream()
                .filter(application -> application.first().hosts().contains(Claims.ANY_DOMAIN))
                .forEach(withoutDomains::add);
        policy.forwarding().logins().forEach(this::findApplicationsOf);
        spreadProtectedPaths();
        return applications.values().stream()
                .flatMap(application -> withInherited(application).stream())
                .toList();
    }

    /** Returns the filters that each application inherits, by its name. */
    Map<String, List<InheritedFilter>> inherited() {
        return inherited;
    }

    /** Returns the applications that answer some requests with 503 because of a guarded route that is not theirs. */
    SortedSet<String> closedBy(Route guarded) {
        return closedHeirs.getOrDefault(guarded, Collections.emptySortedSet());
    }

    /** Returns what an application would inherit if it did not say {@code public}. */
    List<InheritedFilter> declinedBy(MergedApplication application) {
        return !applications.containsKey(application.name()) || needsNothing(application)
                ? List.of()
                : describe(routes.routesOf(application.name()).stream()
                        .flatMap(route -> lacking(route, application, offeredTo(route, application)).stream()));
    }

    private List<AccessRule> ownOf(String name) {
        return own.getOrDefault(name, List.of());
    }

    private static List<AccessRule> lost(Guards.Requirement guard) {
        return guard.lost().stream()
                .map(entry -> AccessRule.closing(entry.restriction(), guard.application(), Optional.of(guard.route())))
                .toList();
    }

    // ---- From above

    /** Returns the rules of the nearest route above, including those that it inherits. */
    private List<AccessRule> fromAbove(Route route) {
        return RouteAssignment.parent(route).stream()
                .flatMap(parent -> RouteAssignment.enclosing(parent).stream())
                .filter(other ->
                        routes.served().containsKey(other) || routes.unserved().containsKey(other))
                .findFirst()
                .map(this::passedDownBy)
                .orElse(List.of());
    }

    private List<AccessRule> passedDownBy(Route route) {
        List<AccessRule> known = passedDown.get(route);
        if (known != null) {
            return known;
        }
        MergedApplication application = routes.served().get(route);
        Guards.Requirement guard = routes.unserved().get(route);
        List<AccessRule> rules = new ArrayList<>();
        if (guard != null) {
            rules.addAll(lost(guard));
        }
        if (application == null) {
            // A definition that is held back may have gained a filter of another kind.
            Stream.ofNullable(routes.heldBack().get(route))
                    .forEach(waiting -> rules.addAll(AccessRule.of(waiting, policy)));
            rules.addAll(fromAbove(route));
        } else {
            rules.addAll(withPaths(application));
            // The key of a limited machine exempts only its own endpoints.
            boolean isLimited = application.first().source().isLimited();
            if (guard != null || isLimited || !application.isPublic()) {
                rules.addAll(lacking(route, application, offeredTo(route, application)));
            }
            if (isLimited && guard == null) {
                rules.addAll(lost(guards.lossForOthers(application.first(), route)));
            }
        }
        rules.removeIf(rule -> rule.kind() == Restriction.Kind.REFUSAL);
        passedDown.put(route, rules);
        return rules;
    }

    private List<AccessRule> offeredTo(Route route, MergedApplication application) {
        List<AccessRule> offered = new ArrayList<>(fromAbove(route));
        if (route.host().equals(Claims.ANY_DOMAIN)) {
            offered.addAll(fromSameServer(application));
        }
        return offered;
    }

    /** Returns those of the offered rules that a route needs in addition to the rules of its application. */
    private List<AccessRule> lacking(Route route, MergedApplication application, List<AccessRule> offered) {
        List<AccessRule> present = new ArrayList<>(withPaths(application));
        List<AccessRule> whole =
                present.stream().filter(rule -> rule.appliesToAll(route)).toList();
        int ownCount = present.size();
        for (AccessRule rule : offered) {
            boolean hasOwn = whole.stream()
                    .anyMatch(other -> other.kind() == rule.kind() || rule.kind() == Restriction.Kind.UNKNOWN);
            if (!hasOwn
                    && !rule.owner().equals(application.name())
                    && Coverage.of(rule.filter()).overlaps(route)
                    && !isExempt(application, rule)) {
                present.addAll(
                        rule.yieldingTo(present, filter -> Coverage.of(filter).includes(route))
                                .toList());
            }
        }
        return present.subList(ownCount, present.size());
    }

    private boolean isExempt(MergedApplication application, AccessRule rule) {
        Origin origin = application.first().application().origin();
        return policy.claims().defaults().removes(application.name(), rule.kind())
                || switch (rule.restriction().layer()) {
                    case TRAEFIK -> isTraefik(application);
                    case CONSTRAINT -> origin.hasConstraintLabel();
                    case DEFINITION, ENVIRONMENT, OVERRIDE -> false;
                };
    }

    private boolean needsNothing(MergedApplication application) {
        return application.first().onlyRedirects() || neededByLogins.contains(application.name());
    }

    private void findApplicationsOf(LoginConfig login) {
        applications.keySet().stream().filter(login::isServedBy).forEach(neededByLogins::add);
        for (LoginConfig.Page page : login.pages()) {
            routes.served().forEach((route, application) -> {
                boolean isOnHost = page.host().map(route.host()::equals).orElseGet(() -> login.covers(route.host()));
                boolean isOnPort = page.port().orElse(route.port()) == route.port();
                if (route.kind() == Route.Kind.HTTP
                        && isOnHost
                        && isOnPort
                        && route.path().length() > 1) {
                    var asked = new Route(route.kind(), route.port(), route.host(), page.path());
                    if (routes.fallback(asked)
                            .filter(found -> found.name().equals(application.name()))
                            .isPresent()) {
                        neededByLogins.add(application.name());
                    }
                }
            });
        }
    }

    // ---- From the same server

    private List<AccessRule> fromSameServer(MergedApplication heir) {
        List<AccessRule> rules = new ArrayList<>();
        applications.forEach((name, other) -> {
            if (!ownOf(name).isEmpty() && !name.equals(heir.name())) {
                List<String> paths = sharedPaths(heir, routes.routesOf(name), other.members());
                ownOf(name).stream()
                        .filter(rule -> !paths.isEmpty())
                        .flatMap(rule -> asOnServer(rule, other, paths))
                        .forEach(rules::add);
            }
        });
        routes.unserved().forEach((route, guard) -> {
            List<Candidate> heldBack =
                    Stream.ofNullable(routes.heldBack().get(route)).toList();
            List<String> paths =
                    route.kind() == Route.Kind.HTTP ? sharedPaths(heir, List.of(route), heldBack) : List.of();
            if (paths.contains("/")) {
                rules.addAll(lost(guard));
            } else if (!paths.isEmpty()) {
                lost(guard)
                        .forEach(rule ->
                                rule.within(Conditions.of(List.of(), paths)).forEach(rules::add));
            }
        });
        // Where two identity filters meet, the first holds.
        rules.sort(Comparator.comparingInt(Inheritance::longestPath).reversed());
        return rules;
    }

    private static int longestPath(AccessRule rule) {
        return Coverage.of(rule.filter()).paths().stream()
                .mapToInt(String::length)
                .max()
                .orElse(0);
    }

    /**
     * Returns the paths of a server that some routes protect and the heir reaches. The guards remember them, because a
     * definition that is gone or stopped no longer names its server.
     */
    private List<String> sharedPaths(MergedApplication heir, List<Route> guarded, List<Candidate> definitions) {
        Stream<Guard.Heir> known = guarded.stream().flatMap(route -> guards.of(route).heirs().stream());
        List<Guard.Heir> links = new ArrayList<>(
                known.filter(link -> link.application().equals(heir.name())).toList());
        if (heir.sharesServerWith(definitions)) {
            for (Route route : guarded) {
                var link = new Guard.Heir(heir.name(), definitions.get(0).rewritesPaths() ? "/" : route.path());
                guards.recordHeir(route, link);
                links.add(link);
            }
        }
        return links.stream().map(Guard.Heir::path).distinct().toList();
    }

    /** Returns a rule for the paths that its application's server sees. After a rewrite, those can be any. */
    private static Stream<AccessRule> asOnServer(AccessRule rule, MergedApplication owner, List<String> paths) {
        if (owner.rewritesPaths()) {
            return rule.kind() == Restriction.Kind.REFUSAL
                    ? Stream.of(rule)
                    : Stream.of(rule.with(Conditions.onAllUrls(rule.filter())));
        }
        return paths.contains("/") ? Stream.of(rule) : rule.within(Conditions.of(List.of(), paths));
    }

    /**
     * Links the owner of an inherited rule to the heir's server. So that server stays protected in an application without
     * domains, which the heir itself becomes if its file is cut short.
     */
    private void recordServerOf(MergedApplication heir, Route route, AccessRule rule) {
        Optional<Route> guarded =
                rule.guard().or(() -> routes.routesOf(rule.owner()).stream().findFirst());
        if (guarded.isEmpty() || route.host().equals(Claims.ANY_DOMAIN)) {
            return;
        }
        guards.recordHeir(guarded.get(), new Guard.Heir(heir.name(), "/"));
        String path = heir.rewritesPaths() ? "/" : route.path();
        withoutDomains.stream()
                .filter(other -> other.sharesServerWith(heir.members()))
                .forEach(other -> guards.recordHeir(guarded.get(), new Guard.Heir(other.name(), path)));
    }

    // ---- From the paths below

    /** A protected path, whichever hosts it has. */
    private record Spread(String site, String owner, String path) {}

    private void spreadProtectedPaths() {
        Set<Integer> ports = new TreeSet<>();
        applications
                .keySet()
                .forEach(name -> ports.add(routes.routesOf(name).get(0).port()));
        Set<Spread> done = new HashSet<>();
        applications.forEach((name, application) -> routes.routesOf(name).forEach(route -> {
            if (!ownOf(name).isEmpty()) {
                addToSitesAbove(route, ownOf(name), Optional.of(application), ports, done);
            }
        }));
        routes.unserved().forEach((route, guard) -> addToSitesAbove(route, lost(guard), Optional.empty(), ports, done));
    }

    /** @param owner empty if the rules are lost */
    private void addToSitesAbove(
            Route path,
            List<AccessRule> rules,
            Optional<MergedApplication> owner,
            Set<Integer> ports,
            Set<Spread> done) {
        for (MergedApplication site : sitesAbove(path, owner, ports)) {
            boolean isElsewhere =
                    owner.filter(other -> hasAnotherServer(site, other)).isPresent();
            if ((isElsewhere && site.isPublic())
                    || site.name().equals(owner.map(MergedApplication::name).orElse(""))
                    || site.first().onlyRedirects()
                    || !done.add(new Spread(site.name(), rules.get(0).owner(), path.path()))) {
                continue;
            }
            if (owner.filter(other -> site.sharesServerWith(other.members())).isPresent()) {
                guards.recordHeir(path, new Guard.Heir(site.name(), path.path()));
            }
            List<String> hosts = routes.routesOf(site.name()).stream()
                    .map(route -> new Route(route.kind(), route.port(), route.host(), path.path()))
                    .filter(route -> reaches(route, site))
                    .filter(route -> owner.isPresent() || !isReopenedSince(route, path))
                    .filter(route -> owner.stream()
                            .allMatch(other -> other.first().source().allows(route)))
                    .map(Route::host)
                    .distinct()
                    .toList();
            boolean onAllHosts = hosts.size() == routes.hostsOf(site.name()).size();
            Condition limit = Conditions.of(onAllHosts ? List.of() : hosts, List.of(path.path()));
            Set<AccessRule> added = ofPaths.computeIfAbsent(site.name(), name -> new LinkedHashSet<>());
            List<AccessRule> earlier = List.copyOf(added);
            rules.stream()
                    .filter(rule -> !hosts.isEmpty() && !isExempt(site, rule))
                    .filter(rule -> !isElsewhere || !hasOwnIdentity(site, path, rule))
                    .flatMap(rule -> rule.within(limit))
                    .flatMap(rule -> rule.yieldingTo(earlier, filter -> false))
                    .forEach(added::add);
        }
    }

    /** Returns the application above a path, and those on other ports or domains that may be that site after a move. */
    private List<MergedApplication> sitesAbove(Route path, Optional<MergedApplication> owner, Set<Integer> ports) {
        Route parent = RouteAssignment.parent(path).orElse(null);
        if (parent == null) {
            return List.of();
        }
        Optional<MergedApplication> near = routes.fallback(parent);
        boolean hasStayed = near.filter(site ->
                        !site.first().onlyRedirects() && site.first().hosts().contains(path.host()))
                .isPresent();
        Stream<MergedApplication> moved = ports.stream()
                .filter(port -> port != path.port())
                .flatMap(port -> routes.fallback(parent.withPort(port)).stream())
                .filter(site -> !site.first().hosts().contains(Claims.ANY_DOMAIN)
                        || path.host().equals(Claims.ANY_DOMAIN))
                .filter(site -> !hasStayed
                        || owner.filter(other -> site.sharesServerWith(other.members()))
                                .isPresent());
        Stream<MergedApplication> renamed = guards.of(path).heirs().stream()
                .filter(link -> link.path().equals(path.path()))
                .flatMap(link -> Stream.ofNullable(applications.get(link.application())))
                .filter(site ->
                        owner.filter(other -> hasAnotherServer(site, other)).isEmpty());
        return Stream.of(near.filter(site -> isSiteOf(site, path, owner)).stream(), moved, renamed)
                .flatMap(sites -> sites)
                .toList();
    }

    /** An application without domains lies above every path, but is its site only on the same server. */
    private static boolean isSiteOf(MergedApplication site, Route path, Optional<MergedApplication> owner) {
        return !site.first().hosts().contains(Claims.ANY_DOMAIN)
                || path.host().equals(Claims.ANY_DOMAIN)
                || owner.filter(other -> site.sharesServerWith(other.members())).isPresent();
    }

    /** The password of a path on another server must not open that path on the site's server. */
    private boolean hasOwnIdentity(MergedApplication site, Route path, AccessRule rule) {
        return rule.kind() == Restriction.Kind.IDENTITY
                && ownOf(site.name()).stream()
                        .anyMatch(other -> other.kind() == rule.kind() && other.appliesToAll(path));
    }

    private static boolean hasAnotherServer(MergedApplication site, MergedApplication path) {
        return site.hasEndpoints() && path.hasEndpoints() && !site.sharesServerWith(path.members());
    }

    /** Reopening a path on one domain opens it there, although it is still closed on another. */
    private boolean isReopenedSince(Route route, Route closed) {
        return guards.of(route).reopenedMillis() > guards.of(closed).latestMillis();
    }

    /** Returns whether a site gets the requests of a route. If a guarded route only redirects, it gets their other spellings. */
    private boolean reaches(Route route, MergedApplication site) {
        if (routes.served().containsKey(route) && routes.unserved().containsKey(route)) {
            return true;
        }
        return !routes.closed().containsKey(route)
                && routes.fallback(route)
                        .filter(other -> other.name().equals(site.name()))
                        .isPresent();
    }

    /** Returns an application's own rules after those of its protected paths, to which they yield. */
    private List<AccessRule> withPaths(MergedApplication application) {
        List<AccessRule> paths = List.copyOf(ofPaths.getOrDefault(application.name(), Set.of()));
        return Stream.concat(
                        paths.stream(),
                        ownOf(application.name()).stream().flatMap(rule -> rule.yieldingTo(paths, filter -> false)))
                .toList();
    }

    // ---- The result

    private Optional<MergedApplication> withInherited(MergedApplication application) {
        List<AccessRule> paths = ofPaths.getOrDefault(application.name(), Set.of()).stream()
                .filter(rule -> !isEnforcedByChild(rule, application))
                .toList();
        List<AccessRule> others =
                application.isPublic() || needsNothing(application) ? List.of() : onItsRoutes(application);
        List<AccessRule> added = Stream.concat(paths.stream(), others.stream()).toList();
        if (application.isPublic() && isPublicInVain(application)) {
            findings.add(application, RegistryProblem.PUBLIC_HAS_NO_EFFECT.of());
        }
        if (added.isEmpty()) {
            return Optional.empty();
        }
        paths.stream().filter(AccessRule::isClosed).forEach(rule -> reportPath(application, rule));
        others.stream().filter(AccessRule::isClosed).forEach(rule -> reportClosed(application, rule));
        inherited.put(application.name(), describe(added.stream().filter(rule -> !rule.isClosed())));

        List<FilterSpec> filters = new ArrayList<>();
        for (FilterSpec filter : application.first().settings().filters()) {
            ownOf(application.name()).stream()
                    .filter(rule -> rule.filter().equals(filter))
                    .findFirst()
                    .ifPresentOrElse(
                            rule -> rule.yieldingTo(paths, other -> false).forEach(part -> filters.add(part.filter())),
                            () -> filters.add(filter));
        }
        return Optional.of(application.withFilters(insert(added, filters)));
    }

    /** One label of a container holds for all of Traefik's routers, and another router may need it. */
    private boolean isPublicInVain(MergedApplication application) {
        Route route = routes.routesOf(application.name()).get(0);
        return !application.first().isChild()
                && !isTraefik(application)
                && ownOf(application.name()).stream()
                        .anyMatch(rule -> !rule.isClosed() && rule.restriction().closes(route))
                && declinedBy(application).isEmpty()
                && guards.of(route).inForce().stream()
                        .allMatch(entry -> application.first().offer().hashes().contains(entry.hash()));
    }

    private static boolean isTraefik(MergedApplication application) {
        return application
                .first()
                .application()
                .origin()
                .attribution()
                .filter(Origin.Attribution::isTraefik)
                .isPresent();
    }

    /** The filters belong to the application, so a rule that only some of its routes inherit gets a condition. */
    private List<AccessRule> onItsRoutes(MergedApplication application) {
        List<Route> all = routes.routesOf(application.name());
        Map<AccessRule, Map<String, Set<String>>> hostsByPath = new LinkedHashMap<>();
        for (Route route : all) {
            for (AccessRule rule : lacking(route, application, offeredTo(route, application))) {
                recordServerOf(application, route, rule);
                hostsByPath
                        .computeIfAbsent(rule, first -> new LinkedHashMap<>())
                        .computeIfAbsent(route.path(), first -> new LinkedHashSet<>())
                        .add(route.host());
            }
        }
        hostsByPath.keySet().removeIf(rule -> isEnforcedByChild(rule, application));
        List<AccessRule> rules = new ArrayList<>();
        hostsByPath.forEach((rule, places) -> {
            if (places.values().stream().mapToInt(Set::size).sum() == all.size()) {
                rules.add(rule);
            } else {
                places.forEach((path, hosts) -> rule.within(Conditions.of(List.copyOf(hosts), List.of(path)))
                        .forEach(rules::add));
            }
        });
        return rules;
    }

    /** A child load balancer that has both applications applies these rules itself. */
    private boolean isEnforcedByChild(AccessRule rule, MergedApplication heir) {
        MergedApplication owner = applications.get(rule.owner());
        return rule.isAtChild()
                && owner != null
                && heir.members().stream()
                        .allMatch(member -> owner.members().stream()
                                .anyMatch(other -> other.source()
                                        .handle()
                                        .equals(member.source().handle())));
    }

    /** Allow lists come first, so that a client who is not on them is never asked for a password. */
    private static List<FilterSpec> insert(List<AccessRule> rules, List<FilterSpec> present) {
        List<FilterSpec> filters = new ArrayList<>(present);
        int lists = 0;
        while (lists < filters.size() && !isAfterAccessControl(filters.get(lists))) {
            lists++;
        }
        int identities = filters.size();
        while (identities > lists && !(filters.get(identities - 1).unconditional() instanceof ClientListSpec)) {
            identities--;
        }
        Map<Boolean, List<FilterSpec>> added = rules.stream()
                .map(AccessRule::filter)
                .distinct()
                .filter(filter -> !present.contains(filter))
                .collect(Collectors.partitioningBy(AuthSpec::isAuth));
        filters.addAll(identities, added.getOrDefault(true, List.of()));
        filters.addAll(lists, added.getOrDefault(false, List.of()));
        return filters;
    }

    private static boolean isAfterAccessControl(FilterSpec filter) {
        return filter.protects() || filter.unconditional() instanceof HeadersSpec;
    }

    private static List<InheritedFilter> describe(Stream<AccessRule> rules) {
        return rules.map(rule -> new InheritedFilter(
                        rule.kind(),
                        rule.isClosed() ? rule.restriction().summary() : Restriction.summarize(List.of(rule.filter())),
                        rule.owner()))
                .distinct()
                .toList();
    }

    private void reportClosed(MergedApplication application, AccessRule rule) {
        RegistryProblem code = rule.isAtChild()
                ? RegistryProblem.INHERITED_PROTECTION_AT_CHILD
                : RegistryProblem.INHERITED_PROTECTION_UNKNOWN;
        List<ProblemCode.Argument> arguments = new ArrayList<>(List.of(
                arg("protection", rule.restriction().summary()),
                arg("holder", rule.owner()),
                arg("key", application.first().definition().publicAdvice())));
        rule.guard().ifPresent(guarded -> {
            arguments.add(arg("url", policy.claims().tls().url(guarded)));
            closedHeirs.computeIfAbsent(guarded, first -> new TreeSet<>()).add(application.name());
        });
        findings.add(application, code.of(arguments.toArray(ProblemCode.Argument[]::new)));
    }

    private void reportPath(MergedApplication site, AccessRule rule) {
        Route guarded = rule.guard().orElse(null);
        if (guarded == null) {
            reportClosed(site, rule);
        } else if (routes.routesOf(site.name()).stream()
                .map(route -> new Route(route.kind(), route.port(), route.host(), guarded.path()))
                .anyMatch(route -> !routes.unserved().containsKey(route))) {
            closedHeirs.computeIfAbsent(guarded, first -> new TreeSet<>()).add(site.name());
            findings.add(RegistryProblem.PATH_CLOSED_ON_ALL_DOMAINS.about(
                    rule.owner(),
                    arg("path", guarded.path()),
                    arg("site", site.name()),
                    arg("url", policy.claims().tls().url(guarded))));
        }
    }
}
