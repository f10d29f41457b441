package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The status of the cluster, merged from all load balancers. It is read by the CLI commands, the doctor and the
 * console's overview. The API resources {@code applications}, {@code members} and {@code problems} all return this
 * record, and each fills in one of those three lists.
 *
 * @param backend whether the status comes from a backend, which knows only its own applications
 * @param problems sorted with errors first, and then from oldest to newest
 * @param unanswered the load balancers that did not respond
 */
public record Status(
        boolean backend,
        List<ApplicationEntry> applications,
        List<MemberEntry> members,
        List<ProblemEntry> problems,
        List<String> unanswered) {

    /**
     * Returns the backend that runs on the same machine as a load balancer; see {@link MemberEntry#backendBeside}.
     * Always empty if this status comes from a backend, because such a status lists each process separately.
     */
    public Optional<MemberEntry> backendBeside(MemberEntry loadBalancer) {
        return backend ? Optional.empty() : loadBalancer.backendBeside(members);
    }

    /**
     * Returns the members to list as machines. A backend is omitted if it is {@linkplain #backendBeside shown together
     * with a load balancer}.
     */
    public List<MemberEntry> machines() {
        List<MemberEntry> machines = new ArrayList<>(members);
        members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .forEach(loadBalancer -> backendBeside(loadBalancer).ifPresent(machines::remove));
        return machines;
    }

    /**
     * Returns the name to display for a member, which is normally its machine's name. If another member has the same
     * role and machine name, returns the member's unique name instead.
     */
    public String displayName(MemberEntry member) {
        String host = ClusterIdentity.displayName(member.host());
        boolean ambiguous = members.stream()
                .anyMatch(other -> !other.id().equals(member.id())
                        && other.role() == member.role()
                        && ClusterIdentity.displayName(other.host()).equals(host));
        return ambiguous ? member.name() : host;
    }

    public List<ProblemEntry> problemsOf(ApplicationEntry application) {
        Subject subject = Subject.application(application.name());
        return problems.stream()
                .filter(problem -> problem.subject().equals(subject))
                .toList();
    }

    public Map<String, List<ProblemEntry>> problemsByApplication() {
        return problems.stream()
                .filter(problem -> problem.subject().isApplication())
                .collect(Collectors.groupingBy(problem -> problem.subject().name()));
    }
}
