package io.scrimplb.app.routing.problems;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Works out why endpoints are failing. It combines information from the proxy, from cluster members and from port
 * probes. Not thread-safe.
 */
final class EndpointFindings {

    /**
     * How long to keep showing an endpoint's last failure after losing contact with its backend. The lack of further
     * reports does not mean that the endpoint has recovered.
     */
    private static final Duration FAILURE_RETENTION = Duration.ofSeconds(30);

    private final ReportedProblems reported;
    private final Map<String, Problem> ofProxy;
    private final BiFunction<ApplicationStatus, EndpointStatus, Optional<Problem>> ofWatch;
    private final Map<String, Failure> before;
    private final Map<String, Failure> failures = new HashMap<>();
    private final Instant now;
    private final Map<String, MemberStatus> members = new HashMap<>();

    /** The (member, problem) pairs that are already listed under an application. Used to avoid duplicates. */
    private final Set<Map.Entry<String, MemberProblems.Entry>> placed = new HashSet<>();

    private final List<ApplicationStatus> applications;

    /**
     * The diagnosis of an endpoint.
     *
     * @param cause the cause of the failure; empty if the endpoint works or was stopped on purpose
     * @param notes the application's other problems, as reported by the endpoint's backend
     */
    record Assessment(EndpointStatus endpoint, Optional<Problem> cause, List<Problem> notes, boolean onBackend) {}

    /** The cause of an endpoint's failure, and when the endpoint was first and last seen failing. */
    record Failure(Problem cause, Instant since, Instant lastSeen) {}

    /**
     * Starts a new evaluation of which endpoints are failing, and why.
     *
     * @param ofProxy the failures that the proxy has detected; see {@link EndpointProblems#causes}
     * @param ofWatch given an endpoint, returns a problem if this load balancer's probes found nothing listening there
     * @param before the result of {@link #failures} from the previous evaluation
     */
    EndpointFindings(
            List<MemberStatus> all,
            List<ApplicationStatus> applications,
            ReportedProblems reported,
            Map<String, Problem> ofProxy,
            BiFunction<ApplicationStatus, EndpointStatus, Optional<Problem>> ofWatch,
            Map<String, Failure> before,
            Instant now) {
        this.now = now;
        this.before = before;
        this.applications = applications;
        this.reported = reported;
        this.ofProxy = ofProxy;
        this.ofWatch = ofWatch;
        all.forEach(member -> members.put(member.handle(), member));
    }

    Assessment judge(ApplicationStatus status, EndpointStatus endpoint) {
        String application = status.name();
        MemberStatus member = members.get(endpoint.member());
        MemberProblems report = member == null ? MemberProblems.NONE : reported.of(member);
        String target = report.targets().isEmpty() || !endpoint.name().isEmpty()
                ? null
                : report.targets().get(port(endpoint));
        EndpointStatus named = target == null ? endpoint : endpoint.serving(target);
        Problem silent = null;
        List<Problem> notes = List.of();
        for (MemberProblems.Entry entry : report.problems()) {
            if (member != null
                    && entry.kind().equals(Subject.APPLICATION)
                    && entry.name().equals(application)) {
                placed.add(Map.entry(endpoint.member(), entry));
                if (entry.endpoint().isEmpty()) {
                    notes = new ArrayList<>(notes);
                    notes.add(reported.ofEndpoint(member, entry, named.label()));
                } else if (entry.endpoint()
                        .equals(endpoint.name().isEmpty() ? Integer.toString(port(endpoint)) : endpoint.name())) {
                    silent = reported.ofEndpoint(member, entry, named.label());
                }
            }
        }
        if (endpoint.isOutOfService() || endpoint.isHeld() || endpoint.facts().containsKey(EndpointFact.WAITING)) {
            return new Assessment(named, Optional.empty(), notes, isOnBackend(endpoint));
        }
        boolean unfit = isUnfit(endpoint);
        boolean away = member != null && member.condition() == MemberStatus.Condition.AWAY;
        // Report a tunneled UDP endpoint as unreachable once its backend has left the cluster. UDP endpoints are not
        // probed, so nothing else would detect this.
        if (status.isUdp() && away && endpoint.isInTunnel()) {
            silent = RoutingProblem.ENDPOINT_TUNNEL_GONE.about(application, arg("endpoint", named.label()));
        }
        // The application may both listen on the wrong address and be behind NAT. Report the NAT in that case, because
        // changing the listen address is not enough.
        if (member != null && silent != null && silent.is(RoutingProblem.WRONG_LISTEN_ADDRESS)) {
            silent = reported.nat(member).orElse(silent);
        }
        if (silent != null) {
            return failing(application, named, silent, now, notes);
        }
        if (unfit && !notes.isEmpty()) {
            return failing(application, named, notes.get(0), now, notes.subList(1, notes.size()));
        }
        Problem cause = ofProxy.isEmpty() ? null : ofProxy.get(key(application, endpoint));
        if (cause == null) {
            cause = unfit
                    ? RoutingProblem.ENDPOINT_NOT_READY.about(application, arg("endpoint", named.label()))
                    : ofWatch.apply(status, endpoint).orElse(null);
        }
        if (cause == null) {
            Failure last = away || endpoint.suspected() ? before.get(key(application, endpoint)) : null;
            if (last != null && now.isBefore(last.lastSeen().plus(FAILURE_RETENTION))) {
                return failing(application, named, last.cause(), last.lastSeen(), notes);
            }
            return new Assessment(named, Optional.empty(), notes, isOnBackend(endpoint));
        }
        if (member != null && EndpointProblems.isUnreachable(cause)) {
            cause = reported.nat(member).orElse(cause);
        }
        return failing(application, named, cause, now, notes);
    }

    private Assessment failing(
            String application, EndpointStatus endpoint, Problem cause, Instant lastSeen, List<Problem> notes) {
        String key = key(application, endpoint);
        Failure last = before.get(key);
        Instant since = last == null ? now : last.since();
        failures.put(key, new Failure(cause, since, lastSeen));
        Problem located =
                cause.withArgument(EndpointProblems.ENDPOINT, endpoint.label()).withEndpoint(endpoint.address());
        return new Assessment(
                isUnfit(endpoint) ? endpoint : endpoint.silentSince(since),
                Optional.of(located),
                notes,
                isOnBackend(endpoint));
    }

    private boolean isOnBackend(EndpointStatus endpoint) {
        MemberStatus member = members.get(endpoint.member());
        return member != null && member.role() == Role.BACKEND;
    }

    private static String key(String application, EndpointStatus endpoint) {
        return application + ' ' + endpoint.address();
    }

    private static boolean isUnfit(EndpointStatus endpoint) {
        return endpoint.facts().containsKey(EndpointFact.EJECTED)
                || endpoint.facts().containsKey(EndpointFact.UNHEALTHY);
    }

    /** Returns the endpoint failures found so far, for the next evaluation. */
    Map<String, Failure> failures() {
        return failures;
    }

    /** Returns the endpoint's port, or 0 if it has none. */
    private static int port(EndpointStatus endpoint) {
        InetSocketAddress address = endpoint.socketAddress();
        return address == null ? 0 : address.getPort();
    }

    /** Returns the problems of a member that are not already shown with an application. */
    List<MemberProblems.Entry> rest(MemberStatus member) {
        // Skip endpoint problems. They are either shown with the endpoint already, or irrelevant because the endpoint
        // was rejected.
        return reported.of(member).problems().stream()
                .filter(entry -> entry.endpoint().isEmpty() && !placed.contains(Map.entry(member.handle(), entry)))
                .toList();
    }

    /**
     * Attaches a configuration file error to the affected application, so that the application does not look healthy.
     * We trust such a report only from a machine that runs the application. Other problems are returned
     * unchanged.
     *
     * @param reportedSubject the subject named in the member's report
     */
    Problem placeFile(MemberStatus member, Subject reportedSubject, Problem problem) {
        boolean offered = reportedSubject.kind().equals(Subject.APPLICATION_FILE)
                && !reportedSubject.name().isEmpty()
                && applications.stream()
                        .filter(application -> application.name().equals(reportedSubject.name()))
                        .flatMap(application -> application.endpoints().stream())
                        .anyMatch(endpoint -> endpoint.member().equals(member.handle()));
        // Add the host name to the problem's key, so that identical errors on two machines remain separate problems.
        return offered
                ? problem.withSubject(Subject.application(reportedSubject.name()))
                        .withKey(problem.key() + ' ' + member.host())
                : problem;
    }

    /**
     * Returns whether one of this load balancer's own problems is already listed under an application. Used to avoid
     * listing the problem twice.
     */
    boolean isPlaced(MemberStatus self, Problem problem) {
        return !placed.isEmpty() && placed.contains(Map.entry(self.handle(), ReportedProblems.toEntry(problem)));
    }
}
