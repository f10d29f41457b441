package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Collects the problems of one plan, and which sources have to hear of them. */
final class Findings {

    /** Maximum number of problems in the status. */
    private static final int MAX_PROBLEMS = 1_000;

    /** Maximum number of names that a message lists. Further names are only counted. */
    private static final int MAX_LISTED = 3;

    /** Does not depend on the order in which the problems were found. */
    private static final Comparator<Problem> ORDER =
            Comparator.comparing(Problem::object).thenComparing(Problem::details);

    private final Set<Problem> all = new HashSet<>();
    private final Map<String, Set<Problem>> bySource = new HashMap<>();

    /** Reports a problem only in this load balancer's status. */
    void add(Problem problem) {
        all.add(problem);
    }

    /** Reports a problem of a definition's application, also to its source. */
    void add(Definition definition, Problem problem) {
        Problem named =
                problem.withSubject(Subject.application(definition.application().name()));
        all.add(named);
        bySource.computeIfAbsent(definition.source().handle(), handle -> new HashSet<>())
                .add(named);
    }

    /** Reports a problem of an application, also to the sources of its endpoints. */
    void add(MergedApplication application, Problem problem) {
        application.members().forEach(member -> add(member.definition(), problem));
    }

    List<Problem> all() {
        return all.stream().sorted(ORDER).limit(MAX_PROBLEMS).toList();
    }

    List<Problem> of(String handle) {
        return bySource.getOrDefault(handle, Set.of()).stream().sorted(ORDER).toList();
    }

    /** Lists the first few values for a message, and says how many more there are. */
    static String listed(List<?> values) {
        return Problem.listed(values, MAX_LISTED);
    }
}
