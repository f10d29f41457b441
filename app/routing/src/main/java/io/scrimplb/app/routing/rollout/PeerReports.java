package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks which versions of one application the other load balancers serve, and whether those versions respond to them.
 * Not thread-safe.
 *
 * <p>This distinguishes a stopped version from a local network problem. A version that still responds to a peer is
 * running, and must not be replaced by an incompatible one.
 */
final class PeerReports {
    /** How long a report stays valid. Each load balancer resends its report every five seconds. */
    static final Duration LIFETIME = Duration.ofSeconds(15);

    /**
     * For how long after a successful response this load balancer tells its peers that the application is answering.
     */
    static final Duration ANSWERING = Duration.ofSeconds(5);

    /**
     * How long to wait for the other load balancers to confirm an outage before failing over to another version.
     * Meanwhile, they test whether the versions in use still respond to them, and client requests are queued here.
     */
    static final Duration DOUBT = Duration.ofSeconds(2);

    /** Interval at which this load balancer probes the application to verify an outage that a peer reports. */
    private static final Duration PROBE_PAUSE = Duration.ofSeconds(1);

    private record Report(List<ApplicationVersion> serving, Reach reach, Duration age) {}

    /** The latest report of each peer, by load balancer ID. */
    private final Map<String, Report> reports = new TreeMap<>();

    private long responses = Long.MAX_VALUE;
    private Duration silentFor = ANSWERING;
    private boolean stopped;
    private Duration stoppedFor = Duration.ZERO;
    private Duration sinceProbe = PROBE_PAUSE;

    /**
     * The parts of the peers' reports that affect the rollout plan.
     *
     * @param serving for each peer, the versions to which it sends requests
     * @param onlyUnreachable whether an outage seen here is only a local network problem, because a peer still gets
     *     responses
     * @param mayAnswerElsewhere whether a peer gets responses, or still has time to report that it does
     */
    record Summary(List<List<ApplicationVersion>> serving, boolean onlyUnreachable, boolean mayAnswerElsewhere) {
        boolean serves(ApplicationVersion version) {
            return serving.stream().anyMatch(together -> together.contains(version));
        }
    }

    Summary summary() {
        boolean answering = isReported(Reach.ANSWERING);
        boolean asked = stoppedFor.compareTo(DOUBT) >= 0;
        return new Summary(
                reports.values().stream().map(Report::serving).toList(),
                asked && answering,
                answering || (!asked && isReported(Reach.UNKNOWN)));
    }

    private boolean isReported(Reach reach) {
        return reports.values().stream().anyMatch(report -> report.reach() == reach);
    }

    void received(String from, RolloutMessage message) {
        if (message.serving().isEmpty()) {
            reports.remove(from);
        } else {
            reports.put(from, new Report(message.serving(), message.reach(), Duration.ZERO));
        }
    }

    void left(String id) {
        reports.remove(id);
    }

    /**
     * Discards expired peer reports, and checks whether the versions in use still respond to this load balancer. Also
     * sends a probe if one is due.
     */
    void tick(Duration elapsed, String application, RolloutPlan plan, Rollouts.Traffic traffic) {
        reports.replaceAll(
                (id, old) -> new Report(old.serving(), old.reach(), old.age().plus(elapsed)));
        reports.values().removeIf(report -> report.age().compareTo(LIFETIME) >= 0);
        // Check whether the versions in use still respond, but only if the result is needed. There are two cases: a
        // peer has reported an outage and wants it confirmed, or there are several versions, so a failover would have
        // to be agreed with the peers.
        boolean matters = isReported(Reach.STOPPED)
                || (!reports.isEmpty() && !plan.split().groups().isEmpty());
        List<ApplicationVersion> serving = matters ? plan.serving() : List.of();
        boolean before = stopped;
        stopped = !serving.isEmpty() && serving.stream().allMatch(one -> traffic.hasStopped(application, one));
        long now = serving.stream()
                .mapToLong(one -> traffic.goodResponses(application, one))
                .sum();
        boolean answered = traffic.takeProbeAnswer(application) || now > responses;
        stoppedFor = stopped && before ? stoppedFor.plus(elapsed) : Duration.ZERO;
        silentFor = stopped ? ANSWERING : answered ? Duration.ZERO : silentFor.plus(elapsed);
        responses = serving.isEmpty() ? Long.MAX_VALUE : now;
        sinceProbe = sinceProbe.plus(elapsed);
        if (isProbeDue()) {
            sinceProbe = Duration.ZERO;
            traffic.probe(application);
        }
    }

    /**
     * Returns whether the next tick should probe the application, because a peer reports an outage that has not been
     * seen here. Without a probe, confirming the outage would depend on a client request, which may not come soon.
     */
    boolean isProbeDue() {
        return !stopped && isReported(Reach.STOPPED) && sinceProbe.compareTo(PROBE_PAUSE) >= 0;
    }

    /**
     * Returns whether a peer disagrees with this load balancer about whether the versions in use are down. While that
     * lasts, the local report is resent on every tick, in case it was lost.
     */
    boolean isInDoubt() {
        return reports.values().stream().anyMatch(report -> (report.reach() == Reach.STOPPED) != stopped);
    }

    /**
     * Returns whether the versions to which this load balancer sends requests are answering, are down, or have not been
     * heard from recently.
     */
    Reach here() {
        return stopped ? Reach.STOPPED : silentFor.compareTo(ANSWERING) < 0 ? Reach.ANSWERING : Reach.UNKNOWN;
    }
}
