package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.report.ProblemReport;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.AdminState;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The incidents of a load balancer: all problems of the cluster. Of the load balancers that have a webhook, the oldest
 * reports new incidents. After it leaves, the next one reports the ongoing incidents again. Only a loss of protection is
 * reported by each load balancer itself, if it has a webhook, so that a restart does not repeat the alert.
 */
final class ClusterIncidents implements IncidentSource {
    private final AlertSources sources;
    private final Peers peers;
    private final LongSupplier nanoTime;
    private long pollNanos;

    ClusterIncidents(AlertSources sources, Peers peers, LongSupplier nanoTime) {
        this.sources = sources;
        this.peers = peers;
        this.nanoTime = nanoTime;
    }

    @Override
    public Optional<Findings> poll() {
        return peers.view().flatMap(view -> timedStatus().map(status -> poll(view, status)));
    }

    private Optional<Status> timedStatus() {
        long start = nanoTime.getAsLong();
        Optional<Status> status = sources.status().get();
        pollNanos = nanoTime.getAsLong() - start;
        return status;
    }

    /** Leaves out the wait for the other load balancers, which takes no CPU time. */
    @Override
    public long pollNanos() {
        return pollNanos;
    }

    private Findings poll(PeerView view, Status status) {
        Map<String, ProblemReport> reports = sources.peers().get();
        boolean isSender = view.all().stream()
                .takeWhile(member -> !member.id().equals(view.self().id()))
                .map(older -> reports.get(older.id()))
                .noneMatch(report -> report != null && report.sendsAlerts());
        return new Findings(
                view.self().name(), find(view, status, reports), isSender, connected(view, status, reports));
    }

    /** Returns the problems of the cluster. If several load balancers see a problem, our own description is used. */
    private static List<TrackedProblem> find(PeerView view, Status status, Map<String, ProblemReport> reports) {
        Map<String, String> backends = new HashMap<>();
        status.members().stream()
                .filter(member -> member.role() == Role.BACKEND)
                .forEach(backend -> backends.put(backend.handle(), nameOf(backend)));
        Map<String, TrackedProblem> found = new LinkedHashMap<>();
        for (Member peer : view.others()) {
            ProblemReport report = reports.get(peer.id());
            if (report != null) {
                TrackedProblem.group(peer, withReporters(report.problems(), backends, nameOf(peer))).stream()
                        .filter(tracked -> !(tracked.isLossOfProtection() && report.sendsAlerts()))
                        .forEach(tracked -> found.put(tracked.key(), tracked));
            }
        }
        TrackedProblem.group(view.self(), withReporters(status.problems(), backends, ""))
                .forEach(tracked -> found.put(tracked.key(), tracked));
        return List.copyOf(found.values());
    }

    /** Names the reporter of each problem in a way that survives its restart. */
    private static List<Problem> withReporters(List<Problem> problems, Map<String, String> backends, String balancer) {
        return problems.stream()
                .map(problem -> problem.withReporter(backends.getOrDefault(problem.reporter(), balancer)))
                .toList();
    }

    private static Set<String> connected(PeerView view, Status status, Map<String, ProblemReport> reports) {
        Set<String> names = new HashSet<>();
        view.others().stream().filter(peer -> reports.containsKey(peer.id())).forEach(peer -> names.add(nameOf(peer)));
        status.members().stream()
                .filter(member -> member.condition() == MemberStatus.Condition.CONFIRMED)
                .forEach(backend -> names.add(nameOf(backend)));
        return names;
    }

    private static String nameOf(Member balancer) {
        return "the load balancer " + balancer.name() + " at " + AddressText.of(balancer.address());
    }

    private static String nameOf(MemberStatus backend) {
        return "the backend " + backend.host();
    }

    @Override
    public boolean isInMaintenance(TrackedProblem tracked, Instant now) {
        return switch (tracked.kind()) {
            case APPLICATION_LOST ->
                sources.shared()
                        .get()
                        .application(tracked.subject())
                        .maintenance(now)
                        .isPresent();
            case LOAD_BALANCER_LOST ->
                sources.shared().get().member(tracked.subject(), tracked.subject()) != AdminState.ENABLED;
            case CERTIFICATE_NOT_RENEWED, PROTECTION_LOST, PROBLEM, TEST -> false;
        };
    }
}
