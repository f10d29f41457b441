package io.scrimplb.app.routing.status;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.membership.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The status of a process and its cluster, as returned by {@code /api/v1/status}. A backend reports no listeners and
 * only the applications that it announces.
 *
 * <p>The API, the console, alerts and CLI commands all use this record. In an instance built by a CLI command, the only
 * populated lists are {@code members}, {@code problems} and {@code unanswered}.
 *
 * @param version the program version
 * @param role {@code lb} or {@code backend}
 * @param uptime the time since the process started
 * @param secured whether members must authenticate with a secret or a token
 * @param revision the revision of the current routing table; 0 on a backend
 * @param unanswered the load balancers that were asked for their status but did not respond
 */
public record Status(
        String version,
        String role,
        Duration uptime,
        boolean secured,
        long revision,
        List<MemberStatus> members,
        List<ApplicationStatus> applications,
        List<ListenerStatus> listeners,
        List<CertificateStatus> certificates,
        List<Problem> problems,

        List<String> unanswered) {
    public Status {
        members = List.copyOf(members);
        applications = List.copyOf(applications);
        listeners = List.copyOf(listeners);
        certificates = List.copyOf(certificates);
        problems = List.copyOf(problems);
        unanswered = List.copyOf(unanswered);
    }

    public boolean isBackend() {
        return role.equals("backend");
    }

    /**
     * Returns the backend on the given load balancer's machine, so that both can be shown together; see {@link
     * MemberStatus#backendBeside}. Always empty if a backend produced this status.
     */
    public Optional<MemberStatus> backendBeside(MemberStatus loadBalancer) {
        return isBackend() ? Optional.empty() : loadBalancer.backendBeside(members);
    }

    /**
     * Returns the members to list as machines. A backend that shares a load balancer's machine is omitted; see {@link
     * #backendBeside}.
     */
    public List<MemberStatus> machines() {
        List<MemberStatus> machines = new ArrayList<>(members);
        members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .forEach(loadBalancer -> backendBeside(loadBalancer).ifPresent(machines::remove));
        return machines;
    }

    /**
     * Returns a member's display name, which is normally the host name. Members that share both a role and a host name
     * are shown by their unique member names instead.
     */
    public String displayName(MemberStatus member) {
        String host = member.host();
        boolean ambiguous = members.stream()
                .anyMatch(other -> !other.id().equals(member.id())
                        && other.role() == member.role()
                        && other.host().equals(host));
        return ambiguous ? member.handle() : host;
    }

    public List<Problem> problemsOf(String application) {
        Subject subject = Subject.application(application);
        return problems.stream()
                .filter(problem -> problem.subject().equals(subject))
                .toList();
    }

    /** Returns the {@linkplain ApplicationStatus#title title} of each application, keyed by its name. */
    public Map<String, String> titles() {
        Map<String, String> titles = new LinkedHashMap<>();
        applications.forEach(application -> titles.put(application.name(), application.title()));
        return titles;
    }

    /** Returns the names of the applications that hang or are too slow for their visitors. */
    public Set<String> slowApplications() {
        return problems.stream()
                .filter(problem -> problem.state().equals(Problem.SLOW))
                .map(problem -> problem.subject().name())
                .collect(Collectors.toSet());
    }
}
