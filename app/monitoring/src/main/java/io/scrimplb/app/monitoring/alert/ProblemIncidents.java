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
 * Groups problems into incidents, each of which causes an alert. Not thread-safe.
 *
 * <p>Problems belong to the same incident if they have the same subject, state and key. For problems without a state or
 * key, the subject and summary are compared.
 *
 * <p>Quotas keep a tenant from flooding the operator with alerts, for example by creating many broken applications.
 * Each tenant and the operator have one quota per kind of subject, such as applications or members. All problems beyond
 * a quota share a single incident.
 */
final class ProblemIncidents {
    /**
     * Maximum number of incidents per tenant and kind of subject. An incident counts while it is open, and for {@link
     * #QUOTA_PERIOD} after it ends.
     */
    static final int QUOTA = 10;

    /**
     * Maximum number of open or recently ended incidents per kind of subject, for subjects that belong to the operator.
     * Incidents about an operator's application being down are exempt from this limit.
     */
    static final int OPERATOR_QUOTA = 30;

    static final Duration QUOTA_PERIOD = Duration.ofHours(1);

    /**
     * Factor that slows down alerts for a flapping problem. A recurring incident stays open for a while after its
     * problem disappears. Each recurrence within {@link #QUOTA_PERIOD} multiplies that time by this factor.
     */
    private static final int DAMPING = 4;

    /**
     * The kind of subject whose problems never trigger alerts. Anyone who can reach the cluster port can cause these
     * one-off problems, and could otherwise flood the operator with alerts.
     */
    private static final String CLUSTER = "cluster";

    /** The subject kinds whose name is a member name. */
    private static final Set<String> MEMBER_KINDS = Set.of("member", "backend", "tunnel of");

    /** Maximum length of a tenant name in a message. */
    private static final int MAX_TENANT_CHARS = 100;

    /** Maximum number of problem messages in one alert. */
    private static final int MAX_MESSAGES = 3;

    /**
     * One occurrence of an incident.
     *
     * @param quota identifies the incident quota that this occurrence counts toward; empty if no quota applies
     * @param firing whether the problem has lasted long enough for an alert
     * @param hold how long the incident stays open after its problem has disappeared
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
     * @param self this load balancer
     * @param tenants the function returned by {@link #tenants}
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

    /**
     * Starts a new occurrence of an incident. If the subject's owner has used up its incident quota, returns the
     * owner's catch-all incident instead. That incident covers all problems beyond the quota.
     */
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
            // The quota is used up, so add the problem to the "too many alerts" incident. That incident stays open for
            // QUOTA_PERIOD after its last problem disappears, so that it cannot itself cause a stream of alerts.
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
        // If the subject has no name, qualify it with this load balancer's name and address. Two hosts may share a
        // name, and the member ID would change on restart.
        String place = subject.name().isEmpty()
                ? subject + " on " + self.name() + " " + AddressText.of(self.address())
                : subject.toString();
        String condition = (problem.state() + ' ' + problem.key()).strip();
        String detail =
                condition.isEmpty() ? Integer.toHexString(problem.summary().hashCode()) : condition;
        return new TrackedProblem(
                kind, kind == IncidentKind.PROBLEM ? place + " " + detail : subject.name(), problem.withReporter(""));
    }

    /**
     * Returns the subject name of the catch-all incident. Once a tenant or the operator has used up its quota of
     * incidents, all its further problems are combined into this one.
     */
    private static String overflow(String tenant) {
        return tenant.isEmpty()
                ? "(others)"
                : "(others of " + tenant.substring(0, Math.min(tenant.length(), MAX_TENANT_CHARS)) + ")";
    }

    /**
     * Returns a function that finds the tenant for a problem's subject. The result is the tenant that owns the
     * application or member, or an empty string if the operator owns it.
     */
    static Function<Subject, String> tenants(AdminStatus status) {
        Map<Subject, String> known = new HashMap<>();
        return subject -> {
            // Build the map lazily, because only new incidents need it.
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
