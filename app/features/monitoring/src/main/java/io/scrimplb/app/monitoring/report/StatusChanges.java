package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.MemberStatus.Condition;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.status.ClusterEvent;
import io.scrimplb.app.routing.status.ClusterEvent.Target;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Finds out what has changed between two snapshots of the status, and returns it as events. Stateless. */
final class StatusChanges {
    /**
     * Endpoint states that get no event of their own. They either change too often or are covered by member and rollout
     * events.
     */
    private static final Set<EndpointFact> REPORTED_ELSEWHERE = Set.of(
            EndpointFact.SUSPECTED,
            EndpointFact.LEAVING,
            EndpointFact.UNCHECKED,
            EndpointFact.WAITING,
            EndpointFact.HELD,
            EndpointFact.SLEEPING);

    private final Status before;
    private final Status after;
    private final List<ClusterEvent> events = new ArrayList<>();

    private StatusChanges(Status before, Status after) {
        this.before = before;
        this.after = after;
    }

    static List<ClusterEvent> between(Status before, Status after) {
        StatusChanges changes = new StatusChanges(before, after);
        changes.compareMembers();
        changes.compareApplications();
        changes.compareCertificates();
        changes.compareProblems();
        return changes.events;
    }

    private static <K, T> Map<K, T> by(List<T> all, Function<T, K> key) {
        Map<K, T> map = new HashMap<>();
        all.forEach(item -> map.put(key.apply(item), item));
        return map;
    }

    private void compareMembers() {
        Map<String, MemberStatus> known = by(before.members(), MemberStatus::id);
        for (MemberStatus member : after.members()) {
            MemberStatus was = known.remove(member.id());
            boolean present = member.condition() != Condition.AWAY;
            if (was == null || (was.condition() == Condition.AWAY && present)) {
                if (present) {
                    events.add(ClusterEvent.info("member-joined", Target.of(member), "joined the cluster"));
                }
            } else if (was.condition() != member.condition()) {
                if (member.condition() == Condition.SUSPECTED) {
                    events.add(ClusterEvent.warning("member-suspected", Target.of(member), "does not answer"));
                } else if (was.condition() == Condition.SUSPECTED && present) {
                    events.add(ClusterEvent.info("member-recovered", Target.of(member), "answers again"));
                } else if (!present) {
                    events.add(ClusterEvent.warning(
                            "member-left",
                            Target.of(member),
                            "left the cluster; requests are still sent to its applications in case they are running,"
                                    + " because no other member offers them"));
                }
            }
        }
        known.values().stream()
                .filter(gone -> gone.condition() != Condition.AWAY)
                .forEach(gone -> events.add(ClusterEvent.info("member-left", Target.of(gone), "left the cluster")));
    }

    private void compareApplications() {
        Map<String, ApplicationStatus> known = by(before.applications(), ApplicationStatus::name);
        for (ApplicationStatus application : after.applications()) {
            ApplicationStatus was = known.remove(application.name());
            Target target = Target.ofApplication(application.name());
            if (was == null) {
                String places = application.endpoints().stream()
                        .filter(endpoint -> !isStatic(endpoint))
                        .map(StatusChanges::place)
                        .distinct()
                        .collect(Collectors.joining(", "));
                events.add(ClusterEvent.info(
                        "application-appeared",
                        target.withMachine(
                                application.endpoints().isEmpty()
                                        ? ""
                                        : application.endpoints().get(0).machine()),
                        places.isEmpty() ? "has appeared" : "has appeared on " + places));
                continue;
            }
            if (!was.endpoints().equals(application.endpoints())) {
                compareEndpoints(target, was, application);
            }
            compareVersions(target, was, application);
            if (fit(was) && !fit(application)) {
                events.add(ClusterEvent.error(
                        "application-lost",
                        target,
                        application.endpoints().isEmpty()
                                ? "has lost its last instance"
                                : "has no healthy instance left"));
            } else if (!fit(was) && fit(application)) {
                events.add(ClusterEvent.info("application-recovered", target, "has an instance again"));
            }
        }
        for (ApplicationStatus gone : known.values()) {
            Target target = Target.ofApplication(gone.name()).withLabel(gone.title());
            events.add(ClusterEvent.info("application-gone", target, "is gone"));
        }
    }

    private void compareVersions(Target target, ApplicationStatus was, ApplicationStatus application) {
        for (RolloutPlan.Entry version :
                application.rollout().plan().changesSince(was.rollout().plan())) {
            String kind = "version-" + version.role().label();
            String message = "version " + version.sentence();
            events.add(
                    version.role() == RolloutPlan.Role.ROLLED_BACK || version.role() == RolloutPlan.Role.STANDING_IN
                            ? ClusterEvent.warning(kind, target, message)
                            : ClusterEvent.info(kind, target, message));
        }
    }

    private static boolean fit(ApplicationStatus application) {
        return application.endpoints().stream()
                .anyMatch(endpoint -> endpoint.serves()
                        || Set.of(EndpointFact.UNCHECKED)
                                .containsAll(endpoint.facts().keySet()));
    }

    private void compareEndpoints(Target ofApplication, ApplicationStatus was, ApplicationStatus application) {
        Map<String, EndpointStatus> known =
                by(was.endpoints(), endpoint -> endpoint.member() + ' ' + endpoint.address());
        Set<String> versions = was.endpoints().stream()
                .map(endpoint -> Objects.requireNonNullElse(endpoint.version(), ""))
                .collect(Collectors.toCollection(HashSet::new));
        for (EndpointStatus endpoint : application.endpoints()) {
            Target target = ofApplication.withMachine(endpoint.machine());
            if (endpoint.version() != null && versions.add(endpoint.version())) {
                events.add(ClusterEvent.info(
                        "version-started", target, "version " + endpoint.version() + " started on " + place(endpoint)));
            }
            EndpointStatus old = known.get(endpoint.member() + ' ' + endpoint.address());
            Set<EndpointFact> facts = new HashSet<>(endpoint.facts().keySet());
            Set<EndpointFact> gone =
                    new HashSet<>(old == null ? Set.of() : old.facts().keySet());
            facts.removeAll(REPORTED_ELSEWHERE);
            gone.removeAll(REPORTED_ELSEWHERE);
            if (facts.isEmpty() && !gone.isEmpty()) {
                events.add(ClusterEvent.info("endpoint-fit", target, name(endpoint) + " is healthy again"));
            }
            facts.removeAll(gone);
            for (EndpointFact fact : facts) {
                boolean wanted = fact != EndpointFact.EJECTED && fact != EndpointFact.UNHEALTHY;
                String message = name(endpoint) + " is " + (fact == EndpointFact.EJECTED ? "failing" : fact.label());
                String kind = "endpoint-" + fact.label();
                events.add(
                        wanted
                                ? ClusterEvent.info(kind, target, message)
                                : ClusterEvent.warning(
                                        kind,
                                        target,
                                        message + reason(Subject.application(application.name()), endpoint)));
            }
        }
    }

    private static boolean isStatic(EndpointStatus endpoint) {
        return endpoint.member().equals(EndpointSpec.STATIC_MEMBER);
    }

    private static String place(EndpointStatus endpoint) {
        if (isStatic(endpoint)) {
            return endpoint.label();
        }
        return endpoint.machine().isEmpty() ? endpoint.member() : endpoint.machine();
    }

    private static String name(EndpointStatus endpoint) {
        return endpoint.machine().isEmpty() && !isStatic(endpoint)
                ? endpoint.label() + " on " + endpoint.member()
                : endpoint.label();
    }

    private String reason(Subject subject, EndpointStatus endpoint) {
        return after.problems().stream()
                .filter(problem -> problem.subject().equals(subject))
                .flatMap(problem -> problem.causes().stream())
                .filter(cause -> cause.endpoint().equals(endpoint.address()))
                .findFirst()
                .map(cause -> ": " + cause.message())
                .orElse("");
    }

    private void compareCertificates() {
        // An upload and the automatic certificate that takes over from it may have the same name.
        Function<CertificateStatus, String> key = certificate -> certificate.origin() + " " + certificate.name();
        Map<String, CertificateStatus> known = by(before.certificates(), key);
        for (CertificateStatus certificate : after.certificates()) {
            CertificateStatus was = known.get(key.apply(certificate));
            Target target = new Target("certificate " + certificate.name(), certificate.name(), "", "");
            if (was != null
                    && certificate.notAfter() != null
                    && !certificate.notAfter().equals(was.notAfter())) {
                events.add(ClusterEvent.info(
                        "certificate-renewed", target, "is new and valid until " + certificate.notAfter()));
            }
            boolean failed = was != null && was.fault().isPresent();
            if (certificate.fault().isPresent() && !failed) {
                events.add(ClusterEvent.warning(
                        "certificate-failing", target, certificate.fault().get().message()));
            }
        }
    }

    private void compareProblems() {
        Set<String> known = texts(before);
        Set<String> now = texts(after);
        for (Problem problem : after.problems()) {
            if (!hasOwnEvent(problem) && !known.contains(problem.identity())) {
                events.add(new ClusterEvent(
                        problem.severity() == Problem.Severity.ERROR
                                ? ClusterEvent.Severity.ERROR
                                : ClusterEvent.Severity.WARNING,
                        "problem-began",
                        Target.of(problem),
                        problem.message()));
            }
        }
        for (Problem problem : before.problems()) {
            if (!hasOwnEvent(problem) && !now.contains(problem.identity())) {
                events.add(ClusterEvent.info("problem-ended", Target.of(problem), "solved: " + problem.message()));
            }
        }
    }

    private static Set<String> texts(Status status) {
        return status.problems().stream().map(Problem::identity).collect(Collectors.toSet());
    }

    /**
     * Returns whether the event log has a dedicated event for this kind of problem, as it does for an application going
     * down. Other problems are logged with the generic {@code problem-began} and {@code problem-ended} events.
     */
    private static boolean hasOwnEvent(Problem problem) {
        return switch (problem.state()) {
            case Problem.DOWN -> problem.is(RoutingProblem.APPLICATION_DOWN);
            case Problem.DEGRADED, Problem.FAILING, Problem.VERSION, Problem.FULL, Problem.OPENED -> true;
            default ->
                problem.subject().kind().equals("certificate")
                        && !problem.state().isEmpty();
        };
    }
}
