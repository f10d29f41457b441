package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.spec.AdminState;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Tells a source whether it could add an application, and where one that it has saved is served. */
public final class InquiryAnswer {

    private final Plan plan;
    private final Source requester;

    public InquiryAnswer(Plan plan, Source requester) {
        this.plan = plan;
        this.requester = requester;
    }

    Plan plan() {
        return plan;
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
        if (trial.limit().displacesMoreThan(plan.limit())) {
            return List.of(trial.limit().problem(List.of(name)).details());
        }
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
                number,
                refusal.isPresent() ? Placement.State.REFUSED : Placement.State.FREE,
                GuardCommand.lines(note.orElse("")));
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
        // Protection moves an application ahead of others that fit into the memory, and must not be refused for that.
        if (holder.first().isDormant()
                || trial.leavesOut(holder.name())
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
        if (plan.limit().excess().stream()
                .anyMatch(definition -> isOwn(definition, name) && isAsWanted(definition, wanted))) {
            return new Placement(
                    number,
                    Placement.State.REFUSED,
                    List.of(plan.limit().problem(List.of(name)).details()));
        }
        boolean arrived = Stream.concat(
                        plan.admission().accepted().stream().map(Candidate::definition),
                        plan.admission().refused().stream().map(Admission.Refusal::definition))
                .filter(definition -> isOwn(definition, name))
                .anyMatch(definition -> isAsWanted(definition, wanted));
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

    private static boolean isAsWanted(Definition definition, Application wanted) {
        Application known = definition.application();
        return known.hasRoutesOf(wanted)
                && Objects.equals(known.options().settings(), wanted.options().settings());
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
