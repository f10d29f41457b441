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
 * The status of the cluster, merged from all load balancers. The API resources {@code applications}, {@code members}
 * and {@code problems} each return this record with one of its lists. The commands, the doctor and the console's
 * overview read it.
 *
 * @param backend whether the status comes from a backend, which knows only its own applications
 * @param problems errors first, then the oldest
 * @param unanswered the load balancers that did not respond
 */
public record Status(
        boolean backend,
        List<ApplicationEntry> applications,
        List<MemberEntry> members,
        List<ProblemEntry> problems,
        List<String> unanswered) {

    /** As {@link MemberEntry#backendBeside}. The status of a backend lists each process separately. */
    public Optional<MemberEntry> backendBeside(MemberEntry loadBalancer) {
        return backend ? Optional.empty() : loadBalancer.backendBeside(members);
    }

    /** Returns the members without the backends that are {@linkplain #backendBeside shown with a load balancer}. */
    public List<MemberEntry> machines() {
        List<MemberEntry> machines = new ArrayList<>(members);
        members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .forEach(loadBalancer -> backendBeside(loadBalancer).ifPresent(machines::remove));
        return machines;
    }

    /** Returns the name of a member's machine, or its unique name if another member in that role would look the same. */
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
