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
     * How long one successful response counts as proof that the application is up, in reports to other load balancers.
     */
    static final Duration ANSWERING = Duration.ofSeconds(5);

    /**
     * How long to delay a failover to another version, so that the other load balancers can check whether the current
     * version is really down. Client requests are queued in the meantime.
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
     * What the other load balancers report about the application.
     *
     * @param serving for each peer, the versions to which it sends requests
     * @param onlyUnreachable true if the application looks down from here but still answers a peer, which points to a
     *     local network problem
     * @param mayAnswerElsewhere true if the application answers a peer, or if we are still waiting to hear whether it
     *     does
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
        // Check whether the application still responds only if the peers need to know. They do if one of them has
        // reported an outage, or if there is another version to fail over to.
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
     * Returns whether the application looks down from here but not from a peer, or the other way round. While they
     * disagree, our report is resent on every tick, in case it was lost.
     */
    boolean isInDoubt() {
        return reports.values().stream().anyMatch(report -> (report.reach() == Reach.STOPPED) != stopped);
    }

    /**
     * Returns how the application looks from this load balancer: answering, down or unknown. Only the versions that get
     * requests are considered.
     */
    Reach here() {
        return stopped ? Reach.STOPPED : silentFor.compareTo(ANSWERING) < 0 ? Reach.ANSWERING : Reach.UNKNOWN;
    }
}
