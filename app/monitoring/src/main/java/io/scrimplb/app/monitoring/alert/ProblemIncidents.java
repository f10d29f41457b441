package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.routing.registry.LeaseStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns problems into incidents. Problems with the same subject and summary share one, however their messages change, unless they have
 * conditions of their own.
 *
 * <p>Tenants choose the names of some subjects, and when their problems come and go. So each owner has a quota for each kind of subject, and
 * what is beyond it shares one incident. Only the program chooses kinds. Not thread-safe.
 */
final class ProblemIncidents {
    /** Incidents of one tenant and kind of subject that are open, or have ended within {@link #QUOTA_PERIOD}. */
    static final int QUOTA = 10;

    /** The same for the operator, whose lost applications do not count. */
    static final int OPERATOR_QUOTA = 30;

    static final Duration QUOTA_PERIOD = Duration.ofHours(1);

    /** Each time an incident returns within {@link #QUOTA_PERIOD}, its end waits so many times longer. So one that comes and goes stays open. */
    private static final int DAMPING = 4;

    /** Its problems are single events that the status shows for a while. Anybody who reaches the cluster port can cause them. */
    private static final String CLUSTER = "cluster";

    /** Kinds of subjects that have the name of a member. */
    private static final Set<String> MEMBER_KINDS = Set.of("member", "backend", "tunnel of");

    /** Characters of a tenant in a message. */
    private static final int MAX_TENANT_CHARS = 100;

    /** Messages in one alert. */
    private static final int MAX_MESSAGES = 3;

    /**
     * @param quota the subject that stands for those beyond the quota; empty if it uses none
     * @param firing whether it has lasted long enough for an alert
     * @param hold how long it stays open after its problem has gone
     */
    private record Episode(
            TrackedProblem tracked,
            Optional<Subject> quota,
            Instant since,
            Instant lastSeen,
            boolean firing,
            Duration hold) {}

    /** By the key of the finding. */
    private final Map<String, Episode> open = new HashMap<>();

    private final List<Episode> ended = new ArrayList<>();

    /**
     * @param self this load balancer
     * @param tenants as {@link #tenants}
     * @param after see {@link Incident#update}
     */
    List<TrackedProblem> find(
            Member self,
            List<Problem> problems,
            Function<Subject, String> tenants,
            Reporters reporters,
            Duration after,
            Instant now) {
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
                episode = begin(tracked, group.get(0).subject(), tenants, used, after, now);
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
            } else if (now.isBefore(episode.lastSeen().plus(episode.hold()))) {
                present.put(key, episode.tracked());
            } else if (!now.isBefore(episode.lastSeen().plus(episode.hold()).plus(after.dividedBy(2)))) {
                open.remove(key);
                ended.add(episode);
            }
        });
        return List.copyOf(present.values());
    }

    /** A new episode, or the one for all that is beyond the quota. */
    private Episode begin(
            TrackedProblem tracked,
            Subject subject,
            Function<Subject, String> tenants,
            Map<Subject, Integer> used,
            Duration after,
            Instant now) {
        Instant since = now.truncatedTo(ChronoUnit.MILLIS);
        String tenant = tenants.apply(subject);
        Optional<Subject> quota = Optional.of(new Subject(subject.kind(), overflow(tenant)))
                .filter(any -> !tenant.isEmpty() || tracked.kind() != IncidentKind.APPLICATION_LOST);
        if (quota.isPresent()
                && used.merge(quota.get(), 1, Integer::sum) > (tenant.isEmpty() ? OPERATOR_QUOTA : QUOTA)) {
            String object = quota.get().toString();
            TrackedProblem others = new TrackedProblem(
                    IncidentKind.PROBLEM,
                    object,
                    MonitoringProblem.TOO_MANY_ALERTS
                            .of(object)
                            .withSubject(quota.get())
                            .withSeverity(tracked.problem().severity()));
            // It has no quota, so it must not come and go.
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
        // The address tells two hosts of one name apart, and unlike the member's id it outlives a restart.
        String place = subject.name().isEmpty()
                ? subject + " on " + self.name() + " " + AddressText.of(self.address())
                : subject.toString();
        String condition = (problem.state() + ' ' + problem.key()).strip();
        String detail =
                condition.isEmpty() ? Integer.toHexString(problem.summary().hashCode()) : condition;
        return new TrackedProblem(
                kind, kind == IncidentKind.PROBLEM ? place + " " + detail : subject.name(), problem.withReporter(""));
    }

    /** The name of the subject that stands for those beyond an owner's quota. */
    private static String overflow(String tenant) {
        return tenant.isEmpty()
                ? "(others)"
                : "(others of " + tenant.substring(0, Math.min(tenant.length(), MAX_TENANT_CHARS)) + ")";
    }

    /** Finds the tenant of the application or member that a subject names; empty for the operator. */
    static Function<Subject, String> tenants(AdminStatus status) {
        Map<Subject, String> known = new HashMap<>();
        return subject -> {
            // Only a new incident needs it.
            if (known.isEmpty()) {
                for (LeaseStatus lease : status.leases()) {
                    known.put(new Subject("member", lease.id()), lease.tenant());
                }
                for (MemberStatus member : status.members()) {
                    Claims claims = member.claims();
                    if (claims != null) {
                        known.put(new Subject("member", member.handle()), claims.tenant());
                        known.merge(
                                new Subject("member", member.host()),
                                claims.tenant(),
                                BinaryOperator.minBy(Comparator.naturalOrder()));
                    }
                }
                status.applications()
                        .forEach(application ->
                                known.put(Subject.application(application.name()), application.tenant()));
            }
            return known.getOrDefault(
                    MEMBER_KINDS.contains(subject.kind()) ? new Subject("member", subject.name()) : subject, "");
        };
    }
}
