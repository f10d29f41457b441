package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.spec.AdminState;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Answers the questions that {@code scrimp add}, {@code remove} and {@code reopen} ask on the machine of a source. */
public final class InquiryAnswer {

    /** Maximum number of routes that are listed for a pattern. That many URLs of 80 characters fit into one answer. */
    private static final int MAX_LISTED = 100;

    private static final Pattern LINE = Pattern.compile("\\S.{0," + (WireLimits.REPORT_CHARS - 1) + "}(?= |$)|\\S+");

    private final Plan plan;
    private final Source requester;

    public InquiryAnswer(Plan plan, Source requester) {
        this.plan = plan;
        this.requester = requester;
    }

    public Source requester() {
        return requester;
    }

    /**
     * Returns why an application cannot be added, or an empty list.
     *
     * @param trial the plan in which {@code wanted} replaces the asker's present definition
     * @param edited the definitions that the same edit replaces or removes, and that may therefore lose routes
     */
    public List<String> obstacles(Application wanted, Plan trial, Set<Definition> edited) {
        String name = wanted.name();
        Set<Problem> obstacles = new LinkedHashSet<>();
        for (Route route : own(trial.admission().accepted(), name)
                .flatMap(candidate -> candidate.routes().stream())
                .toList()) {
            if (wouldForwardToItself(wanted, route.port())) {
                obstacles.add(RegistryProblem.ADD_SAME_PORT.about(name, arg("port", ListenPort.of(route))));
            }
        }
        // The new definition may come first in the order, but a command must not take anything from a running
        // application.
        plan.routes().served().keySet().stream()
                .sorted(Route.ORDER)
                .flatMap(route -> loss(route, name, trial, edited).stream())
                .findFirst()
                .ifPresent(obstacles::add);
        return obstacles.isEmpty()
                ? errors(name, trial)
                : obstacles.stream().map(Problem::details).toList();
    }

    /** Like {@link #obstacles}, but lets the application take routes from others. */
    public List<String> errors(String name, Plan trial) {
        return problems(trial, name)
                .filter(Problem::isError)
                .map(InquiryAnswer::asObstacle)
                .distinct()
                .map(Problem::details)
                .toList();
    }

    /** Returns the definitions that a guard holds back, and whose place an edited one would take. */
    public List<OutdatedDefinition> outdatedBy(Application edited) {
        return plan.outdated().stream()
                .filter(outdated -> outdated.definition().source().handle().equals(requester.handle())
                        && outdated.isReplacedBy(edited))
                .toList();
    }

    /** Answers {@link Inquiry.Question#REWRITING}. */
    public Placement rewriting(long number, Application edited) {
        List<OutdatedDefinition> replaced = outdatedBy(edited);
        Optional<String> refusal = replaced.stream()
                .flatMap(outdated -> outdated.refusalOf(edited).stream())
                .findFirst();
        Optional<String> note = refusal.or(() -> replaced.stream().findFirst().map(OutdatedDefinition::advice));
        return new Placement(
                number, refusal.isPresent() ? Placement.State.REFUSED : Placement.State.FREE, lines(note.orElse("")));
    }

    /**
     * Returns a token for the routes that have no guard yet, and would get one if the application were added. It has one bit
     * for each route of the definition, so it is short and does not depend on a load balancer's default port.
     */
    public Optional<String> newlyGuarded(String name, Plan trial, Collection<Guard> storedGuards) {
        var guards = guards(storedGuards);
        List<Route> routes = protectedRoutes(name, trial);
        var bits = new BitSet();
        for (int i = 0; i < routes.size(); i++) {
            bits.set(i, !guards.concerns(routes.get(i)));
        }
        return bits.isEmpty()
                ? Optional.empty()
                : Optional.of(Base64.getEncoder().encodeToString(bits.toByteArray()));
    }

    private Guards guards(Collection<Guard> stored) {
        return new Guards(stored, plan.settings().policy(), plan.admission().accepted());
    }

    /** Returns whether something other than its own definition would protect an application. */
    public boolean hasOtherProtection(String name, Plan trial) {
        return trial.application(name)
                .filter(application ->
                        !trial.inheritance().declinedBy(application).isEmpty()
                                || application.first().offer().protections().stream()
                                        .anyMatch(offered -> offered.layer() == Layer.OVERRIDE))
                .isPresent();
    }

    private List<Route> protectedRoutes(String name, Plan trial) {
        return own(trial.admission().accepted(), name)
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
    public GuardChange undoing(
            String name, Plan trial, String token, boolean backend, Collection<Guard> storedGuards, Instant now) {
        BitSet bits;
        try {
            bits = BitSet.valueOf(Base64.getDecoder().decode(token));
        } catch (IllegalArgumentException e) {
            return new GuardChange(List.of(), List.of("the inquiry is malformed"), true);
        }
        var guards = guards(storedGuards);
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

    /** Rewords a conflict between two definitions, of which the new one is not saved anywhere yet. */
    private static Problem asObstacle(Problem problem) {
        String other = problem.argument("other");
        return other.isEmpty()
                ? problem
                : problem.withArgument("source", "This application").withArgument("other", "the one from " + other);
    }

    private Optional<Problem> loss(Route route, String added, Plan trial, Set<Definition> edited) {
        MergedApplication holder = Objects.requireNonNull(plan.routes().served().get(route));
        long editedMembers = holder.members().stream()
                .map(Candidate::definition)
                .filter(edited::contains)
                .count();
        boolean silenced = holder.name().equals(added) && editedMembers == 0 && answersInPlaceOf(holder, trial);
        if (holder.first().isDormant()
                || editedMembers == holder.members().size()
                || (!silenced && trial.routes().routesOf(holder.name()).contains(route))) {
            return Optional.empty();
        }
        if (silenced || !holder.name().equals(added)) {
            return Optional.of(
                    RegistryProblem.ADD_ROUTE_TAKEN.about(added, arg("holder", holder.name()), arg("route", route)));
        }
        return Optional.of(RegistryProblem.ADD_NAME_TAKEN.about(added));
    }

    /** Returns whether a new redirect or fixed response would answer for an application that only others define. */
    private boolean answersInPlaceOf(MergedApplication holder, Plan trial) {
        return !holder.first().onlyResponds()
                && own(trial.admission().accepted(), holder.name()).anyMatch(Candidate::onlyResponds);
    }

    private boolean wouldForwardToItself(Application wanted, int listenPort) {
        var listener = plan.settings().policy().forwarding().addressesOf(listenPort);
        return wanted.host() == null
                && wanted.hasPort()
                && requester
                        .facts()
                        .address()
                        .filter(host -> plan.settings()
                                .addresses()
                                .isBoundAt(listener, new InetSocketAddress(host, wanted.applicationPort())))
                        .isPresent();
    }

    /**
     * Reports the URLs or the problems of an application that the asker has just saved. The state is {@code FREE} until
     * the plan contains that definition.
     *
     * @param isOpen tests whether the proxy listens on a port
     */
    public Placement serving(long number, Application wanted, Predicate<ListenPort> isOpen) {
        String name = wanted.name();
        boolean arrived = Stream.concat(
                        plan.admission().accepted().stream().map(Candidate::definition),
                        plan.admission().refused().stream().map(Admission.Refusal::definition))
                .filter(definition -> isOwn(definition, name))
                .map(Definition::application)
                .anyMatch(known -> known.hasRoutesOf(wanted)
                        && Objects.equals(
                                known.options().settings(), wanted.options().settings()));
        // A shared document is in effect before anybody asks, and may have inherited settings from the file.
        if (!arrived && requester.kind() != Source.Kind.STATIC) {
            return new Placement(number, Placement.State.FREE, List.of());
        }
        List<String> notes =
                new ArrayList<>(problems(plan, name).map(Problem::details).toList());
        List<Candidate> members =
                plan.application(name).map(MergedApplication::members).orElse(List.of());
        boolean containerIsDown = wanted.namesContainer() && !wanted.hasPort();
        Candidate own = own(members, name)
                .filter(member -> containerIsDown || member.answers())
                .findFirst()
                .orElse(null);
        if (own == null || !plan.routes().routesOf(name).containsAll(own.routes())) {
            return new Placement(number, notes.isEmpty() ? Placement.State.FREE : Placement.State.REFUSED, notes);
        }
        ListenPort port = ListenPort.of(own.routes().get(0));
        if (!isOpen.test(port)) {
            return new Placement(
                    number,
                    Placement.State.REFUSED,
                    List.of(RegistryProblem.ADD_PORT_NOT_OPEN
                            .about(name, arg("port", port))
                            .details()));
        }
        if (own(members, name).count() < members.size()) {
            notes.add(
                    "requests are shared with other endpoints that have the same application name; 'scrimp status' lists them");
        }
        if (!own.answers()) {
            notes.add("clients get 503 until the container " + wanted.endpointName() + " is running and healthy");
        }
        if (ContainerBridges.IS_BRIDGED && port.number() != 80 && port.number() != 443) {
            notes.add("unless the container publishes this port already, "
                    + Installation.portAdvice(port.number(), port.udp()));
        }
        notes.addAll(inheritanceNotes(name));
        notes.addAll(plan.localHttpsNotes(Set.of(name)));
        if (plan.stateOf(own) != AdminState.ENABLED) {
            notes.add(MemberStatus.operatorDrainReminder(name, requester.machine()));
        }

        List<Route> routes = new ArrayList<>(
                plan.settings().material().localRootPublished()
                        ? plan.listeners().localHttpsOf(name)
                        : List.of());
        routes.removeIf(route -> !isOpen.test(ListenPort.of(route)));
        routes.addAll(own.routes());
        List<String> urls = routes.stream()
                .limit(WireLimits.REPORT_LINES)
                .map(route -> route.url(plan.listeners().isEncrypted(route.port())))
                .toList();
        boolean localHttps = routes.stream()
                .anyMatch(route -> route.kind() == Route.Kind.HTTP
                        && plan.listeners().isEncrypted(route.port())
                        && CertificateNames.isLocal(route.host()));
        return new Placement(number, Placement.State.SERVED, urls, notes, localHttps, Optional.empty(), List.of());
    }

    /** Says what an application inherits, and which others inherit its protection or decline it. */
    private List<String> inheritanceNotes(String name) {
        List<String> notes = new ArrayList<>();
        InheritedFilter.describe(name, plan.inherited().getOrDefault(name, List.of()))
                .map(sentence -> plan.inheritance()
                                .declinedBy(plan.application(name).orElseThrow())
                                .isEmpty()
                        ? sentence
                        : sentence + ". To serve it without, run 'scrimp add " + QuotedText.forShell(name)
                                + " --public'")
                .ifPresent(notes::add);
        List<String> heirs = new ArrayList<>();
        List<String> open = new ArrayList<>();
        for (ApplicationStatus status : plan.applications()) {
            plan.application(status.name()).ifPresent(other -> {
                List<InheritedFilter> filters = other.isPublic()
                        ? plan.inheritance().declinedBy(other)
                        : plan.inherited().getOrDefault(other.name(), List.of());
                if (filters.stream().anyMatch(filter -> filter.from().equals(name))) {
                    (other.isPublic() ? open : heirs).add(other.name());
                }
            });
        }
        if (!heirs.isEmpty()) {
            notes.add("its protection also applies to " + Findings.listed(heirs));
        }
        if (!open.isEmpty()) {
            notes.add(
                    "its protection does not apply to " + Findings.listed(open) + ", because of 'public: true' there");
        }
        return notes;
    }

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

    /**
     * Drops the definitions of an application whose sources are absent. Its guards stay, and the notes say so. A limited
     * machine can drop only what limited machines have protected.
     */
    public GuardChange removal(String name, Collection<Guard> storedGuards, Instant now) {
        var guards = guards(storedGuards);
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
    public GuardChange reopening(String hostOrUrl, boolean backend, Collection<Guard> storedGuards, Instant now) {
        var guards = guards(storedGuards);
        if (Inquiry.isPattern(hostOrUrl)) {
            return reopeningUnused(hostOrUrl.toLowerCase(Locale.ROOT), backend, guards, now);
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
    public List<Guard> ending(String name, boolean ofOverride, Ending ending, Collection<Guard> storedGuards) {
        Guards guards = guards(storedGuards);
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
    private GuardChange reopeningUnused(String pattern, boolean backend, Guards guards, Instant now) {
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
    private static List<String> lines(String text) {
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

    private Stream<Problem> problems(Plan in, String name) {
        return in.findings().of(requester.handle()).stream()
                .filter(problem -> problem.subject().name().equals(name))
                .map(problem -> problem.withArguments(
                        value -> value.equals(requester.handle()) ? requester.displayName() : value));
    }

    private Stream<Candidate> own(List<Candidate> candidates, String name) {
        return candidates.stream().filter(candidate -> isOwn(candidate.definition(), name));
    }

    /** Returns whether a command on the asker's machine writes this definition of the named application. */
    public boolean isOwn(Definition definition, String name) {
        Application application = definition.application();
        return definition.source().handle().equals(requester.handle())
                && application.name().equals(name)
                && !application.isContainer();
    }
}
