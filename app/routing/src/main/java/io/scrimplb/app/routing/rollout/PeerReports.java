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

    /** How long versions count as responding after their last successful response. */
    static final Duration ANSWERING = Duration.ofSeconds(5);

    /**
     * How long to wait for confirmation after the serving versions appear to have stopped. During this time, the other
     * load balancers check whether they can still reach those versions, and client requests are queued.
     */
    static final Duration DOUBT = Duration.ofSeconds(2);

    /** Interval between probes while a peer reports that the versions have stopped. */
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
     * The parts of the reports that affect the rollout plan.
     *
     * @param serving the versions that each peer serves
     * @param onlyUnreachable whether the serving versions have stopped responding to this load balancer but still
     *     respond to a peer
     * @param mayAnswerElsewhere whether the serving versions might still respond to a peer. This is true if a peer gets
     *     responses or has not yet confirmed the outage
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

    /** Expires old reports and updates the local state of the serving versions. */
    void tick(Duration elapsed, String application, RolloutPlan plan, Rollouts.Traffic traffic) {
        reports.replaceAll(
                (id, old) -> new Report(old.serving(), old.reach(), old.age().plus(elapsed)));
        reports.values().removeIf(report -> report.age().compareTo(LIFETIME) >= 0);
        // Watch for an outage of the serving versions only if it could cause a switch to another version, here or on a
        // peer.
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
     * Returns whether the next tick will probe the serving versions. The probe verifies a peer's report that these
     * versions have stopped. Waiting for client requests instead could take a long time.
     */
    boolean isProbeDue() {
        return !stopped && isReported(Reach.STOPPED) && sinceProbe.compareTo(PROBE_PAUSE) >= 0;
    }

    /**
     * Returns whether the load balancers disagree on whether the versions have stopped. In that case, lost messages
     * must be resent quickly.
     */
    boolean isInDoubt() {
        return reports.values().stream().anyMatch(report -> (report.reach() == Reach.STOPPED) != stopped);
    }

    /** Returns the reachability of the serving versions from this load balancer. */
    Reach here() {
        return stopped ? Reach.STOPPED : silentFor.compareTo(ANSWERING) < 0 ? Reach.ANSWERING : Reach.UNKNOWN;
    }
}
