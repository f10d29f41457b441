package io.scrimplb.app.routing.problems;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.feature.AnnouncementEvents;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores the problems that cluster members report about their own machines. The load balancer attributes each problem
 * to the machine that sent it, so that one member cannot make another appear faulty. Thread-safe.
 */
public final class ReportedProblems implements AnnouncementEvents {

    /**
     * Background information about a member, used in problem reports.
     *
     * @param nat a warning that the member seems to be behind NAT, if applicable. Shown when the member's endpoints are
     *     unreachable
     * @param usesDefaultPort whether any of the member's applications omits {@code listen-port}
     */
    private record Known(Optional<Problem> nat, boolean usesDefaultPort) {}

    // Both maps are keyed by member ID.
    private final Map<String, Known> members = new ConcurrentHashMap<>();
    private final Map<String, MemberProblems> reports = new ConcurrentHashMap<>();

    /**
     * The catalogues that have not been added to {@code codes} yet. Each catalogue lists the problem codes of one
     * module. Reading a catalogue loads classes, so it is put off until needed.
     */
    private final Queue<ProblemCode.Catalogue> unread = new ArrayDeque<>();

    /** The problem codes by ID. The codes of each module are added lazily from {@code unread}. */
    private final Map<String, ProblemCode> codes = new HashMap<>();

    public synchronized void addCatalogue(ProblemCode.Catalogue catalogue) {
        unread.add(catalogue);
    }

    /** Converts a problem to its wire format, omitting any causes. */
    public static MemberProblems.Entry toEntry(Problem problem) {
        return new MemberProblems.Entry(
                problem.code().id(),
                problem.subject().kind(),
                problem.subject().name(),
                problem.endpoint(),
                problem.isError(),
                problem.arguments());
    }

    /**
     * Converts a member's report to a problem. The report contains no finished message, but a problem code, a subject
     * and arguments. We build the message from our own template for that code.
     */
    Problem toProblem(MemberStatus member, MemberProblems.Entry entry) {
        ProblemCode code = find(entry.code());
        Problem problem = code == null
                ? RoutingProblem.BACKEND_REPORT_UNKNOWN.of(arg("code", entry.code()))
                : code.of(code.definition().parameters().stream()
                        .map(parameter -> arg(parameter, entry.arguments().getOrDefault(parameter, "?")))
                        .toArray(ProblemCode.Argument[]::new));
        return problem.withSubject(new Subject(entry.kind(), entry.name()))
                .withArgument(Problem.NAME, entry.name())
                .withMachine(member.host())
                .withSeverity(entry.error() ? Problem.Severity.ERROR : Problem.Severity.WARNING)
                .withReporter(member.handle());
    }

    /**
     * Returns the problem code with the given ID, or null if no module defines it. Each module's codes are loaded into
     * a map at most once, so lookups stay cheap even if a member keeps sending unknown IDs.
     */
    private synchronized @Nullable ProblemCode find(String id) {
        if (codes.isEmpty()) {
            index(List.of(RoutingProblem.values()));
            index(List.of(PlatformProblem.values()));
        }
        while (!codes.containsKey(id) && !unread.isEmpty()) {
            index(unread.remove().problemCodes());
        }
        return codes.get(id);
    }

    private void index(List<ProblemCode> catalogue) {
        for (ProblemCode code : catalogue) {
            codes.put(code.id(), code);
        }
    }

    @Override
    public void viewChanged(ClusterView view) {
        Set<String> present = view.members().stream().map(Member::id).collect(Collectors.toSet());
        members.keySet().retainAll(present);
        reports.keySet().retainAll(present);
    }

    @Override
    public void announced(Member member, Announcement announcement, MemberFacts facts) {
        members.put(
                member.id(),
                new Known(
                        nat(member, announcement, facts),
                        announcement.applications().stream()
                                .anyMatch(application -> application.listenPort() == null)));
    }

    private static Optional<Problem> nat(Member member, Announcement announcement, MemberFacts facts) {
        InetAddress own = member.address().getAddress();
        return facts.address()
                .filter(seen -> announcement.tunnel() == TunnelMode.OFF
                        && own != null
                        && PrivateAddresses.isPrivate(own)
                        && !own.isLoopbackAddress()
                        && !seen.equals(own)
                        && !seen.isLoopbackAddress()
                        && seen.getAddress().length == own.getAddress().length)
                .map(seen -> RoutingProblem.ENDPOINT_BEHIND_NAT.of(
                        arg("endpoint", member.name()),
                        arg("address", own.getHostAddress()),
                        arg("source", seen.getHostAddress())));
    }

    @Override
    public void problemsChanged(Member member, MemberProblems problems) {
        if (problems.equals(MemberProblems.NONE)) {
            reports.remove(member.id());
        } else {
            reports.put(member.id(), problems);
        }
    }

    /**
     * Returns whether any other member has an application that uses the default port, because it sets no {@code
     * listen-port}.
     */
    public boolean usesDefaultPort() {
        return members.values().stream().anyMatch(Known::usesDefaultPort);
    }

    MemberProblems of(MemberStatus member) {
        return member.claims() == null ? MemberProblems.NONE : reports.getOrDefault(member.id(), MemberProblems.NONE);
    }

    Optional<Problem> nat(MemberStatus member) {
        return Optional.ofNullable(members.get(member.id())).flatMap(Known::nat);
    }

    /**
     * Converts a member's report about one of its endpoints to a problem.
     */
    Problem ofEndpoint(MemberStatus member, MemberProblems.Entry entry, String label) {
        Problem problem = toProblem(member, entry).withArgument(EndpointProblems.ENDPOINT, label);
        // Only the load balancer may decide an application's state, such as "down". If the backend's report implies a
        // state, wrap the report in a generic problem.
        return problem.state().isEmpty()
                ? problem
                : RoutingProblem.BACKEND_REPORTS_PROBLEM
                        .of(arg("object", problem.object()))
                        .withSubject(problem.subject())
                        .withMachine(member.host())
                        .withCause(problem)
                        .withReporter(member.handle());
    }

    /** Attributes a {@linkplain #toProblem reported problem} to the machine of the reporting member. */
    static Problem ofMachine(MemberStatus member, Problem reported) {
        Problem problem;
        if (reported.state().isEmpty() && reported.code().definition().isAboutMachine()) {
            problem = reported;
        } else {
            // This report goes beyond the sender's own machine, as in "blog is down". Show it as the sender's claim
            // rather than as a fact.
            problem = RoutingProblem.BACKEND_REPORTS_PROBLEM
                    .of(arg("object", reported.object()))
                    .withSeverity(reported.severity())
                    .withCause(reported);
        }
        return problem.withSubject(new Subject("backend", member.host()))
                .withMachine(member.host())
                .withOwnAlert()
                .withReporter(member.handle());
    }
}
