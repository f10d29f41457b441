package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.fleet.orchestrator.context.OrchestratorContext;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Gathers the load measurements on which scaling decisions are based. Each orchestrator polls some of the cluster's
 * members and forwards the results to the master orchestrator, which keeps them all. Not thread-safe.
 */
final class LoadCollector {

    /** Reports older than this are discarded. */
    private static final long STALE_MILLIS = 5_000;

    private record Sample(LoadReport report, long at) {}

    private final OrchestratorTopics topics;
    private final OrchestratorContext context;
    private final OrchestratorDelegate delegate;
    private final List<String> applications;
    private final Map<String, LoadReport> unreported = new HashMap<>();
    private final Map<String, Sample> reported = new HashMap<>();
    private Map<String, Map<String, Boolean>> offers = Map.of();

    LoadCollector(
            OrchestratorContext context,
            OrchestratorDelegate delegate,
            OrchestratorTopics topics,
            OrchestratorConfig config) {
        this.topics = topics;
        this.context = context;
        this.delegate = delegate;
        this.applications = config.groups().stream()
                .flatMap(group -> group.application().stream())
                .toList();
    }

    /**
     * Collects the current load of the given members. For a load balancer, this asks for a report. Backends send
     * reports without being asked, so for a backend this uses the latest one.
     *
     * @param share the members that this orchestrator is responsible for monitoring
     */
    void poll(List<Member> share, String self, Worker worker) {
        for (Member member : share) {
            if (member.role() == Role.BACKEND) {
                Map<String, Double> figures =
                        LoadReport.figuresOf(context.conditions().hostLoad(member.id()));
                unreported.put(member.id(), new LoadReport(true, true, figures));
            } else if (member.id().equals(self)) {
                unreported.put(self, delegate.read(applications));
            } else {
                context.peers()
                        .ask(
                                OrchestratorTopics.LOAD,
                                member.id(),
                                applications,
                                Duration.ofMillis(STALE_MILLIS),
                                worker,
                                answer -> answer.ifPresent(report -> unreported.put(member.id(), report)));
            }
        }
    }

    /**
     * Forwards newly collected load reports to the master orchestrator. If there is no master, they are dropped,
     * because they would be stale by the time one is chosen.
     */
    void report(Optional<String> master, String self, long now) {
        Map<String, LoadReport> reports = Map.copyOf(unreported);
        unreported.clear();
        reported.values().removeIf(taken -> now - taken.at() > STALE_MILLIS);
        if (master.equals(Optional.of(self))) {
            reported(reports, now);
        } else {
            topics.reports.sendSplit(
                    master.stream().toList(), List.copyOf(reports.entrySet()), OrchestratorTopics.Reports::of);
        }
    }

    void reported(Map<String, LoadReport> reports, long now) {
        reports.forEach((id, report) -> reported.put(id, new Sample(report, now)));
    }

    /**
     * Updates the list of backends for each autoscaled application, including their health. The data comes from the
     * local status, so no messages are sent.
     */
    void refreshOffers() {
        if (applications.isEmpty()) {
            return;
        }
        Status status = context.status().get();
        Map<String, String> ids = new HashMap<>();
        status.members().forEach(member -> ids.put(member.handle(), member.id()));
        Map<String, Map<String, Boolean>> found = new HashMap<>();
        status.applications().stream()
                .filter(application -> applications.contains(application.name()))
                .forEach(application -> {
                    Map<String, Boolean> fit = new HashMap<>();
                    for (EndpointStatus endpoint : application.endpoints()) {
                        fit.merge(ids.getOrDefault(endpoint.member(), ""), endpoint.serves(), Boolean::logicalOr);
                    }
                    found.put(application.name(), fit);
                });
        offers = found;
    }

    LoadSnapshot snapshot(ClusterView view, Map<String, Double> answers) {
        Map<String, LoadReport> reports = new HashMap<>();
        reported.forEach((id, taken) -> reports.put(id, taken.report()));
        List<Member> present = view.members().stream()
                .filter(member -> !view.suspected().contains(member.id()))
                .toList();
        return new LoadSnapshot(present, reports, offers, answers);
    }
}
