package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Groups related problems into incidents, so that each group causes only one alert. Not thread-safe.
 *
 * <p>To prevent alert floods, each kind of subject has a quota of incidents. Further problems are merged into
 * a "too many alerts" incident.
 */
final class ProblemIncidents {
    /**
     * The maximum number of incidents per problem category, to prevent alert floods. Both open incidents and
     * those that ended within the last hour count towards the limit. An outage of an application is always reported.
     */
    static final int QUOTA = 30;

    static final Duration QUOTA_PERIOD = Duration.ofHours(1);

    /**
     * Reduces alerts for a flapping problem. Each time the problem returns within an hour, we wait four times as long
     * before declaring it solved.
     */
    private static final int DAMPING = 4;

    /**
     * The problem category that never triggers alerts. Anyone who can reach the cluster port can cause these problems,
     * and could otherwise flood the operator with alerts.
     */
    private static final String CLUSTER = "cluster";

    /** Maximum number of problem messages in one alert. */
    private static final int MAX_MESSAGES = 3;

    /**
     * One occurrence of an incident.
     *
     * @param quota identifies the quota that this occurrence counts against, if any
     * @param firing whether the problem has lasted long enough for an alert
     * @param hold how long to keep the incident open after the problem disappears
     */
    private record Episode(
            TrackedProblem tracked,
            Optional<Subject> quota,
            Instant since,
            Instant lastSeen,
            boolean firing,
            Duration hold) {}

    /** The ongoing occurrence of each incident, keyed by incident ID. */
    private final Map<String, Episode> open = new HashMap<>();

    private final List<Episode> ended = new ArrayList<>();

    /**
     * Groups the current {@code problems} into incidents, and returns one entry per incident.
     *
     * @param self this load balancer
     * @param after how long a problem must last to cause an alert; see {@link Incident#update}
     */
    List<TrackedProblem> find(Member self, List<Problem> problems, Reporters reporters, Duration after, Instant now) {
        ended.removeIf(one -> now.isAfter(one.lastSeen().plus(QUOTA_PERIOD)));
        Map<String, List<Problem>> groups = new LinkedHashMap<>();
        problems.stream()
                .filter(problem -> !problem.subject().kind().equals(CLUSTER))
                .forEach(problem -> groups.computeIfAbsent(track(self, problem).key(), key -> new ArrayList<>())
                        .add(problem));
        Map<Subject, Integer> used = new HashMap<>();
        Stream.concat(open.values().stream(), ended.stream())
                .forEach(one -> one.quota().ifPresent(quota -> used.merge(quota, 1, Integer::sum)));
        Map<String, TrackedProblem> present = new LinkedHashMap<>();
        for (List<Problem> group : groups.values()) {
            TrackedProblem tracked = track(self, group.get(0))
                    .withTexts(join(group, Problem::message), join(group, Problem::hint))
                    .from(reporters.backend(group.get(0)));
            Episode episode = open.get(tracked.key());
            if (episode == null) {
                episode = begin(tracked, group.get(0).subject(), used, after, now);
                tracked = episode.tracked();
            }
            present.put(tracked.key(), tracked);
            open.put(
                    tracked.key(),
                    new Episode(
                            tracked,
                            episode.quota(),
                            episode.since(),
                            now,
                            !now.isBefore(episode.since().plus(after)),
                            episode.hold()));
        }
        Map.copyOf(open).forEach((key, episode) -> {
            if (present.containsKey(key)) {
                return;
            }
            if (!episode.firing()) {
                open.remove(key);
            } else if (now.isBefore(episode.lastSeen())) {
                // The clock was set back. Do not hold the incident open until it has caught up.
                open.remove(key);
            } else if (now.isBefore(episode.lastSeen().plus(episode.hold()))) {
                present.put(key, episode.tracked());
            } else if (!now.isBefore(episode.lastSeen().plus(episode.hold()).plus(after.dividedBy(2)))) {
                open.remove(key);
                ended.add(episode);
            }
        });
        return List.copyOf(present.values());
    }

    /**
     * Opens an incident for a new problem. If the problem's category has reached its incident quota, returns the catch-all
     * "too many alerts" incident instead.
     */
    private Episode begin(
            TrackedProblem tracked, Subject subject, Map<Subject, Integer> used, Duration after, Instant now) {
        Instant since = now.truncatedTo(ChronoUnit.MILLIS);
        Optional<Subject> quota = Optional.of(new Subject(subject.kind(), "(others)"))
                .filter(any -> tracked.kind() != IncidentKind.APPLICATION_LOST);
        if (quota.isPresent() && used.merge(quota.get(), 1, Integer::sum) > QUOTA) {
            String object = quota.get().toString();
            TrackedProblem others = new TrackedProblem(
                    IncidentKind.PROBLEM,
                    object,
                    MonitoringProblem.TOO_MANY_ALERTS
                            .of(object)
                            .withSubject(quota.get())
                            .withSeverity(tracked.problem().severity()));
            // The alert quota is used up, so group all further problems into one "too many alerts" incident. Keep the
            // incident open for an extra QUOTA_PERIOD, so that it does not repeatedly close and reopen.
            return open.getOrDefault(
                    others.key(), new Episode(others, Optional.empty(), since, now, false, QUOTA_PERIOD));
        }
        Duration hold = Duration.ZERO;
        for (Episode earlier : ended) {
            if (earlier.tracked().key().equals(tracked.key()) && hold.compareTo(QUOTA_PERIOD.dividedBy(DAMPING)) < 0) {
                hold = (hold.isZero() ? after : hold).multipliedBy(DAMPING);
            }
        }
        return new Episode(tracked, quota, since, now, false, hold);
    }

    private static String join(List<Problem> group, Function<Problem, String> text) {
        return group.stream()
                .limit(MAX_MESSAGES)
                .map(text)
                .filter(sentence -> !sentence.isEmpty())
                .distinct()
                .collect(Collectors.joining(" "));
    }

    private static TrackedProblem track(Member self, Problem problem) {
        IncidentKind kind = IncidentKind.of(problem);
        Subject subject = problem.subject();
        // For a local problem, such as a failing access log, say which load balancer is affected. Use its name and
        // address, because the member ID changes on restart.
        String place = subject.name().isEmpty()
                ? subject + " on " + self.name() + " " + AddressText.of(self.address())
                : subject.toString();
        String condition = (problem.state() + ' ' + problem.key()).strip();
        String detail =
                condition.isEmpty() ? Integer.toHexString(problem.summary().hashCode()) : condition;
        return new TrackedProblem(
                kind, kind == IncidentKind.PROBLEM ? place + " " + detail : subject.name(), problem.withReporter(""));
    }
}
