package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Which versions of one application serve at the other load balancers, and whether they answer requests there and here. A version that only
 * this load balancer cannot reach has not stopped, so no incompatible one may take its place. Not thread-safe.
 */
final class PeerReports {
    /** How long a report counts. Each load balancer repeats its own every five seconds. */
    static final Duration LIFETIME = Duration.ofSeconds(15);

    /** For so long after their last good response, versions count as answering. */
    static final Duration ANSWERING = Duration.ofSeconds(5);

    /** Time that the others have to get an answer from versions that have stopped here. Requests wait meanwhile. */
    static final Duration DOUBT = Duration.ofSeconds(2);

    /** Between two probes, while another load balancer says that the versions have stopped. */
    private static final Duration PROBE_PAUSE = Duration.ofSeconds(1);

    private record Report(List<ApplicationVersion> serving, Reach reach, Duration age) {}

    /** By id of the load balancer. */
    private final Map<String, Report> reports = new TreeMap<>();

    private long responses = Long.MAX_VALUE;
    private Duration silentFor = ANSWERING;
    private boolean stopped;
    private Duration stoppedFor = Duration.ZERO;
    private Duration sinceProbe = PROBE_PAUSE;

    /**
     * What matters for a plan.
     *
     * @param serving the versions that serve at each of the other load balancers
     * @param onlyUnreachable whether the serving versions seem to have stopped here, but answer elsewhere
     * @param mayAnswerElsewhere whether they answer elsewhere, or another load balancer has yet to say that they have stopped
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

    /** Lets time pass, and looks how the serving versions do here. */
    void tick(Duration elapsed, String application, RolloutPlan plan, Rollouts.Traffic traffic) {
        reports.replaceAll(
                (id, old) -> new Report(old.serving(), old.reach(), old.age().plus(elapsed)));
        reports.values().removeIf(report -> report.age().compareTo(LIFETIME) >= 0);
        // Only a waiting version raises the question, here or elsewhere.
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

    /** Whether the next tick tries the serving versions. Clients may not do so for long. */
    boolean isProbeDue() {
        return !stopped && isReported(Reach.STOPPED) && sinceProbe.compareTo(PROBE_PAUSE) >= 0;
    }

    /** Whether the load balancers disagree that the versions have stopped. Then no message should be missed for long. */
    boolean isInDoubt() {
        return reports.values().stream().anyMatch(report -> (report.reach() == Reach.STOPPED) != stopped);
    }

    /** How the serving versions do at this load balancer. */
    Reach here() {
        return stopped ? Reach.STOPPED : silentFor.compareTo(ANSWERING) < 0 ? Reach.ANSWERING : Reach.UNKNOWN;
    }
}
