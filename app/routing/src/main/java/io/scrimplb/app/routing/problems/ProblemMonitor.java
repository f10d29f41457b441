package io.scrimplb.app.routing.problems;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.process.PortWatch;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.problems.EndpointFindings.Assessment;
import io.scrimplb.app.routing.traffic.HighErrorRate;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.health.Responsiveness.Slowness;
import io.scrimplb.proxy.spec.AdminState;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Compiles the list of problems known to one load balancer. Thread-safe. */
public final class ProblemMonitor {
    /**
     * Limits how many problems are listed about applications and remote machines. Errors are kept in preference to
     * warnings. If the list is truncated, it says how many problems were omitted.
     */
    static final int MAX_PROBLEMS = 1_000;

    /** The problem list, and the applications annotated with the findings about their endpoints. */
    public record Result(List<ApplicationStatus> applications, List<Problem> problems) {}

    /**
     * A snapshot of the state from which the problem list is built.
     *
     * @param applications the applications, including what the proxy has reported about them
     * @param causes the result of {@link EndpointProblems#causes}
     * @param listed the problems that the load balancer's features have already reported
     * @param absent the names of machines that were invited to join the cluster but are not connected now. Machines
     *     whose access has been revoked are left out
     * @param slow the applications that keep their visitors waiting, by name
     */
    public record State(
            List<MemberStatus> members,
            List<ApplicationStatus> applications,
            List<CertificateStatus> certificates,
            Map<String, Problem> causes,
            List<Problem> listed,
            SharedConfig shared,
            Set<String> absent,
            Map<String, Slowness> slow) {}

    private final ReportedProblems reported;
    private final HighErrorRate errorRate;
    private final UnaryOperator<String> labels;
    private final ApplicationProblems applications = new ApplicationProblems();
    private final Problems problems = new Problems();

    /** Probes endpoints that no backend process monitors, such as statically configured endpoints. */
    private final PortWatch<Watched> unattended = new PortWatch<>(Watched::place, false);

    /**
     * Probes the endpoints that cluster members announce, to detect a firewall or NAT in the way. One successful probe
     * per endpoint is enough. If the application fails later, the member that hosts it reports that.
     */
    private final PortWatch<Watched> memberPorts = new PortWatch<>(Watched::place, true);

    private Map<String, EndpointFindings.Failure> failures = Map.of();
    private volatile Set<Watched> unattendedAddresses = Set.of();
    private volatile Set<Watched> memberAddresses = Set.of();

    /** @param labels maps an internal address to its display name, and returns any other value unchanged */
    public ProblemMonitor(ReportedProblems reported, HighErrorRate errorRate, UnaryOperator<String> labels) {
        this.reported = reported;
        this.errorRate = errorRate;
        this.labels = labels;
    }

    private record Watched(InetSocketAddress address, boolean udp) {
        PortWatch.Place place() {
            return new PortWatch.Place(List.of(address), udp);
        }
    }

    /** Probes the endpoints that {@link #judge} last selected. Call about once a second. */
    public void check() {
        var unused = unattended.look(unattendedAddresses, System.nanoTime());
        var unusedToo = memberPorts.look(memberAddresses, System.nanoTime());
    }

    public synchronized Result judge(State state, Instant now) {
        Set<Watched> watched = new HashSet<>();
        Set<Watched> tried = new HashSet<>();
        EndpointFindings findings = new EndpointFindings(
                state.members(),
                state.applications(),
                reported,
                state.causes(),
                (application, endpoint) -> endpoint.isLocalTarget()
                        ? closedSocket(application, endpoint, state.listed())
                        : watch(application, endpoint, watched, tried),
                failures,
                now);
        Map<String, List<Assessment>> endpoints = new HashMap<>();
        List<ApplicationStatus> judged = new ArrayList<>();
        for (ApplicationStatus application : state.applications()) {
            List<Assessment> own = new ArrayList<>(application.endpoints().size());
            List<EndpointStatus> shown = new ArrayList<>(application.endpoints().size());
            for (EndpointStatus endpoint : application.endpoints()) {
                Assessment result = findings.judge(application, withLocalTarget(endpoint));
                own.add(result);
                shown.add(result.endpoint());
            }
            endpoints.put(application.name(), own);
            judged.add(shown.equals(application.endpoints()) ? application : application.with(shown));
        }
        failures = findings.failures();
        unattendedAddresses = watched;
        memberAddresses = tried;

        Optional<MemberStatus> self =
                state.members().stream().filter(MemberStatus::self).findFirst();
        String machine = self.map(MemberStatus::host).orElse("this load balancer");
        List<Problem> all = new ArrayList<>();
        Map<String, List<Problem>> byApplication = new HashMap<>();
        for (Problem problem : state.listed()) {
            Subject subject = problem.subject();
            if (subject.kind().equals("drain")
                    || self.filter(own -> findings.isPlaced(own, problem)).isPresent()) {
                continue;
            }
            if (subject.kind().equals(Subject.APPLICATION) && endpoints.containsKey(subject.name())) {
                byApplication
                        .computeIfAbsent(subject.name(), name -> new ArrayList<>())
                        .add(problem);
            } else if (!isOnlyACause(problem, machine, endpoints)) {
                all.add(self.map(own -> findings.placeFile(own, subject, problem))
                        .orElse(problem));
            }
        }
        state.certificates().forEach(certificate -> certificate.fault().ifPresent(all::add));

        if (all.stream().anyMatch(problem -> problem.subject().kind().equals("certificate") && problem.isError())) {
            // When a certificate is unusable, the self-signed one is served instead, which is reported as a second
            // problem. Downgrade that problem to a warning, so that the root cause is listed first.
            all.replaceAll(problem -> problem.state().equals(Problem.SELF_SIGNED)
                    ? problem.withSeverity(Problem.Severity.WARNING)
                    : problem);
        }
        List<Problem> found = new ArrayList<>();
        addMemberProblems(state, machine, findings, endpoints, found);
        addApplicationProblems(state, judged, endpoints, byApplication, now, found);
        all.addAll(truncated(found));
        all.removeIf(problem -> isWanted(problem, state.shared(), now));
        machineWithoutEngine(state.members())
                .ifPresent(host -> all.replaceAll(problem -> blamingEngine(problem, host)));
        Map<String, String> names = all.isEmpty() ? Map.of() : displayNames(state);
        all.replaceAll(problem -> withDisplayNames(problem.withMachine(machine), names));
        problems.set(all);
        List<Problem> sorted = problems.get().stream().sorted(Problem.ORDER).toList();
        return new Result(judged, sorted);
    }

    private EndpointStatus withLocalTarget(EndpointStatus endpoint) {
        String label = labels.apply(endpoint.address());
        return label.equals(endpoint.address()) || endpoint.isInTunnel() ? endpoint : endpoint.serving(label);
    }

    /** Returns a problem if the Unix socket of a static backend is unusable, even if no request has failed yet. */
    private static Optional<Problem> closedSocket(
            ApplicationStatus application, EndpointStatus endpoint, List<Problem> listed) {
        return listed.stream()
                .filter(problem ->
                        problem.is(RoutingProblem.SOCKET_CLOSED) || problem.is(RoutingProblem.SOCKET_UNUSABLE))
                .filter(problem -> endpoint.label().equals("unix:" + problem.argument("socket")))
                .findFirst()
                .map(problem ->
                        RoutingProblem.PORT_CLOSED.about(application.name(), arg("endpoint", endpoint.label())));
    }

    /**
     * Maps internal member names and tunnel addresses to names that users recognize. Skips addresses already covered by
     * {@code labels}.
     */
    private Map<String, String> displayNames(State state) {
        Map<String, String> names = new HashMap<>();
        for (MemberStatus member : state.members()) {
            names.putIfAbsent(member.handle(), member.host());
        }
        for (ApplicationStatus application : state.applications()) {
            for (EndpointStatus endpoint : application.endpoints()) {
                if (endpoint.isInTunnel() && labels.apply(endpoint.address()).equals(endpoint.address())) {
                    names.put(endpoint.address(), endpoint.label());
                }
            }
        }
        return names;
    }

    /**
     * Returns the name of a machine whose container engine is not responding, if there is one.
     */
    private Optional<String> machineWithoutEngine(List<MemberStatus> members) {
        return members.stream()
                .filter(member -> reported.of(member).engineOutage())
                .map(MemberStatus::host)
                .findFirst();
    }

    /**
     * While Docker is down, its applications appear to be gone and their protected paths are blocked. Adds this
     * explanation to the warning, so that the operator does not remove an application that will come back.
     */
    private static Problem blamingEngine(Problem problem, String machine) {
        return problem.state().equals(Problem.CLOSED)
                ? problem.withCause(RoutingProblem.CONTAINER_MAY_RETURN.about(
                        problem.subject().name(), arg("host", machine)))
                : problem;
    }

    /**
     * Returns whether to omit a machine's problem from the top-level list. For example, the reason for an application's
     * outage is shown under that outage instead.
     */
    private boolean isOnlyACause(Problem problem, String machine, Map<String, List<Assessment>> endpoints) {
        String application = problem.argument(Problem.APPLICATION);
        if (problem.state().equals(Problem.LEAVING)) {
            applications.expectAbsence(application, machine);
            return true;
        }
        List<Assessment> offered = endpoints.get(application);
        return (offered != null
                        && offered.isEmpty()
                        && problem.isError()
                        && applications.explain(application, machine, problem))
                || (!application.isEmpty() && problem.state().equals(Problem.DOWN));
    }

    /**
     * Replaces the internal member names and addresses in a problem with names that users recognize.
     *
     * @param names maps each member's handle to its machine name
     */
    private Problem withDisplayNames(Problem problem, Map<String, String> names) {
        Subject subject = problem.subject();
        boolean aboutMember = Set.of("backend", "member", "tunnel of").contains(subject.kind())
                && !problem.arguments().containsKey(Problem.NAME);
        Problem named = aboutMember ? problem.withArgument(Problem.NAME, subject.name()) : problem;
        return named.withArguments(value -> names.getOrDefault(value, labels.apply(value)));
    }

    private Optional<Problem> watch(
            ApplicationStatus application, EndpointStatus endpoint, Set<Watched> watched, Set<Watched> tried) {
        String address = endpoint.address();
        InetSocketAddress socket = endpoint.socketAddress();
        boolean ofMember = !endpoint.machine().isEmpty();
        if (!endpoint.facts().isEmpty()
                || socket == null
                || endpoint.isInTunnel()
                || (ofMember && socket.getAddress().isLoopbackAddress())) {
            return Optional.empty();
        }
        Watched port = new Watched(socket, application.isUdp());
        (ofMember ? tried : watched).add(port);
        return Optional.ofNullable(
                        (ofMember ? memberPorts : unattended).silent().get(port))
                .map(silence -> EndpointProblems.cause(application.name(), address, silence, socket, false));
    }

    private void addMemberProblems(
            State state,
            String ownMachine,
            EndpointFindings findings,
            Map<String, List<Assessment>> endpoints,
            List<Problem> to) {
        for (MemberStatus member : state.members()) {
            boolean backend = member.role() == Role.BACKEND;
            if (member.condition() == MemberStatus.Condition.SUSPECTED) {
                String name = member.host();
                to.add(
                        backend
                                ? RoutingProblem.BACKEND_NOT_RESPONDING.about(
                                        name,
                                        arg("host", member.host()),
                                        arg("address", AddressText.of(member.address())))
                                : RoutingProblem.BALANCER_NOT_RESPONDING.about(
                                        name, arg("address", AddressText.of(member.address()))));
            }
            if (backend) {
                boolean here = member.host().equals(ownMachine);
                findings.rest(member).stream()
                        .filter(entry -> !here || !isAmong(entry, state.listed()))
                        .map(entry -> reported.toProblem(member, entry))
                        .forEach(problem -> {
                            if (!isOnlyACause(problem, member.host(), endpoints)) {
                                to.add(findings.placeFile(
                                        member, problem.subject(), ReportedProblems.ofMachine(member, problem)));
                            }
                        });
            }
        }
    }

    /**
     * Returns whether a backend has reported a problem that this load balancer also has. Such duplicates occur when the
     * two processes share a machine.
     */
    private static boolean isAmong(MemberProblems.Entry entry, List<Problem> own) {
        return own.stream().map(ReportedProblems::toEntry).anyMatch(entry::equals);
    }

    private void addApplicationProblems(
            State state,
            List<ApplicationStatus> judged,
            Map<String, List<Assessment>> endpoints,
            Map<String, List<Problem>> listed,
            Instant now,
            List<Problem> to) {
        var machines = new ApplicationProblems.Machines(present(state.members()), state.absent());
        Set<String> down = new HashSet<>();
        for (ApplicationStatus application : judged) {
            String name = application.name();
            for (Problem problem : applications.of(
                    application,
                    endpoints.getOrDefault(name, List.of()),
                    listed.getOrDefault(name, List.of()),
                    machines,
                    state.shared())) {
                to.add(problem);
                if (problem.state().equals(Problem.DOWN)) {
                    down.add(name);
                }
            }
            Slowness slowness = state.slow().get(name);
            if (slowness != null && !down.contains(name)) {
                to.add((slowness == Slowness.QUEUE ? RoutingProblem.QUEUE_TOO_SLOW : RoutingProblem.APPLICATION_SLOW)
                        .about(name));
            }
        }
        applications.finish(judged, machines, now, to::add);
        errorRate.find(judged, down, System.nanoTime(), (application, problem) -> to.add(problem));
    }

    /** Returns the names of the machines in the cluster. */
    private static Set<String> present(List<MemberStatus> members) {
        return members.stream()
                .filter(member -> member.condition() != MemberStatus.Condition.AWAY)
                .map(MemberStatus::host)
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether to hide a problem because the operator expects it. An application is expected to fail while it is
     * in maintenance mode. A member is expected to be missing after the operator has drained or disabled it.
     */
    private static boolean isWanted(Problem problem, SharedConfig shared, Instant now) {
        String name = problem.subject().name();
        return switch (problem.state()) {
            case Problem.DOWN, Problem.DEGRADED, Problem.FAILING, Problem.SLOW ->
                shared.application(name).maintenance(now).isPresent();
            case Problem.AWAY -> shared.member(name, name) != AdminState.ENABLED;
            default -> false;
        };
    }

    private static List<Problem> truncated(List<Problem> found) {
        List<Problem> kept = found.stream()
                .sorted(Comparator.comparing(Problem::severity))
                .limit(MAX_PROBLEMS)
                .collect(Collectors.toCollection(ArrayList::new));
        if (found.size() > kept.size()) {
            kept.add(RoutingProblem.TOO_MANY_PROBLEMS.about("of problems", arg("count", found.size() - kept.size())));
        }
        return kept;
    }
}
