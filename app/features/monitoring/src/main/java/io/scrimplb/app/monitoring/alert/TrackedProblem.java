package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A problem that may trigger an alert. Across the cluster, problems with the same kind and subject form one incident.
 *
 * @param subject the affected object, such as an application's name
 * @param problem the details. Its reporter is a phrase such as "the backend web1", or empty if we see it ourselves
 */
record TrackedProblem(IncidentKind kind, String subject, Problem problem) {
    /** Anyone who can reach the cluster port can cause problems of this kind, so they never trigger alerts. */
    private static final String CLUSTER = "cluster";

    /** Maximum number of problem messages in one alert. */
    private static final int MAX_MESSAGES = 3;

    /** Returns the id of the incident. */
    String key() {
        return kind.label() + ' ' + subject;
    }

    boolean isLossOfProtection() {
        return kind == IncidentKind.PROTECTION_LOST;
    }

    /** Groups the problems of one load balancer, so that related problems cause only one alert. */
    static List<TrackedProblem> group(Member balancer, List<Problem> problems) {
        Map<String, List<Problem>> groups = problems.stream()
                .filter(problem -> !problem.subject().kind().equals(CLUSTER))
                .collect(Collectors.groupingBy(
                        problem -> of(balancer, problem).key(), LinkedHashMap::new, Collectors.toList()));
        return groups.values().stream()
                .map(group -> of(balancer, combine(group)))
                .toList();
    }

    private static TrackedProblem of(Member balancer, Problem problem) {
        IncidentKind kind = IncidentKind.of(problem);
        Subject subject = problem.subject();
        // For a local problem, such as a failing access log, say which load balancer is affected. Use its name and
        // address, because the member ID changes on restart.
        String place = subject.name().isEmpty()
                ? subject + " on " + balancer.name() + " " + AddressText.of(balancer.address())
                : subject.toString();
        // An overloaded application is slow and failing by turns, which is one incident.
        String state = problem.state().equals(Problem.SLOW) ? Problem.FAILING : problem.state();
        String condition = (state + ' ' + problem.key()).strip();
        String detail =
                condition.isEmpty() ? Integer.toHexString(problem.summary().hashCode()) : condition;
        String id = switch (kind) {
            case PROBLEM -> place + " " + detail;
            case PROTECTION_LOST -> balancer.name() + " " + problem.key();
            default -> subject.name();
        };
        return new TrackedProblem(kind, id, problem);
    }

    private static Problem combine(List<Problem> group) {
        Problem first = group.get(0);
        return new ProblemCode.Received(
                        first.code().id(), first.severity(), first.subject().kind(), first.state())
                .about(
                        first.subject().name(),
                        arg("summary", first.summary()),
                        arg("message", join(group, Problem::message)),
                        arg("hint", join(group, Problem::hint)))
                .withKey(first.key())
                .withReporter(first.reporter());
    }

    private static String join(List<Problem> group, Function<Problem, String> text) {
        return group.stream()
                .limit(MAX_MESSAGES)
                .map(text)
                .filter(sentence -> !sentence.isEmpty())
                .distinct()
                .collect(Collectors.joining(" "));
    }
}
