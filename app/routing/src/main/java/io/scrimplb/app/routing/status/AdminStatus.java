package io.scrimplb.app.routing.status;

import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.LeaseStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import java.time.Duration;
import java.util.List;

/**
 * The status of a process and its cluster, as returned by {@code /api/v1/status}. A backend reports no listeners and
 * only the applications that it announces.
 *
 * @param version the program version
 * @param role {@code lb} or {@code backend}
 * @param uptime the time since the process started
 * @param secured whether members must authenticate with a secret or a token
 * @param revision the revision of the current routing table; 0 on a backend
 */
public record AdminStatus(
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
        List<LeaseStatus> leases) {
    public AdminStatus {
        members = List.copyOf(members);
        applications = List.copyOf(applications);
        listeners = List.copyOf(listeners);
        certificates = List.copyOf(certificates);
        problems = List.copyOf(problems);
        leases = List.copyOf(leases);
    }
}
