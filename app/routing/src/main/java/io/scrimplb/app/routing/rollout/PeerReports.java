package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks what the other load balancers report about one application: which versions they use, and whether they get
 * responses. Not thread-safe.
 *
 * <p>The reports help to tell an outage from a local network problem. If any peer still gets responses, the version is
 * running and must not be replaced by an incompatible version.
 */
final class PeerReports {
    /** How long a report stays valid. Each load balancer resends its report every five seconds. */
    static final Duration LIFETIME = Duration.ofSeconds(15);

    /** How long a successful response counts as evidence that the application is up. */
    static final Duration ANSWERING = Duration.ofSeconds(5);

    /**
     * How long to delay a failover to another version, so that the other load balancers can check whether the current
     * version is really down. Client requests are queued in the meantime.
     */
    static final Duration CONFIRMATION_DELAY = Duration.ofSeconds(2);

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
     * A summary of the peers' reports about the application.
     *
     * @param serving the versions that each peer is using
     * @param onlyUnreachable true if a peer can reach the application but this load balancer cannot
     * @param mayAnswerElsewhere true if a peer can reach the application or is still checking
     */
    record Summary(List<List<ApplicationVersion>> serving, boolean onlyUnreachable, boolean mayAnswerElsewhere) {
        boolean serves(ApplicationVersion version) {
            return serving.stream().anyMatch(together -> together.contains(version));
        }
    }

    Summary summary() {
        boolean answering = isReported(Reach.ANSWERING);
        boolean asked = stoppedFor.compareTo(CONFIRMATION_DELAY) >= 0;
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
     * Does the periodic work: expires old reports, checks whether the application is responding, and sends a probe if
     * needed.
     */
    void tick(Duration elapsed, String application, RolloutPlan plan, Rollouts.Traffic traffic) {
        reports.replaceAll(
                (id, old) -> new Report(old.serving(), old.reach(), old.age().plus(elapsed)));
        reports.values().removeIf(report -> report.age().compareTo(LIFETIME) >= 0);
        // Track whether the application responds only if other load balancers need to know. They need this to confirm
        // an outage, or to decide on a failover to another version.
        boolean relevant = isReported(Reach.STOPPED)
                || (!reports.isEmpty() && !plan.split().groups().isEmpty());
        List<ApplicationVersion> serving = relevant ? plan.serving() : List.of();
        boolean before = stopped;
        stopped = !serving.isEmpty() && serving.stream().allMatch(version -> traffic.hasStopped(application, version));
        long now = serving.stream()
                .mapToLong(version -> traffic.goodResponses(application, version))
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
     * Returns whether the next tick should probe the application. A probe is needed when a peer reports an outage that
     * this load balancer has not seen. Waiting for a client request to confirm the outage could take too long.
     */
    boolean isProbeDue() {
        return !stopped && isReported(Reach.STOPPED) && sinceProbe.compareTo(PROBE_PAUSE) >= 0;
    }

    /**
     * Returns whether a peer disagrees with us about whether the application is down. While one does, the caller
     * resends our report on every tick, in case the peer has missed it.
     */
    boolean hasDisagreement() {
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
