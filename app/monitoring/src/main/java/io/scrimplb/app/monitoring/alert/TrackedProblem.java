package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;

/**
 * A problem that may trigger an alert. Across the cluster, problems with the same kind and subject form one incident.
 *
 * @param subject the affected object, such as an application's name
 * @param problem the details, including who reported the problem (see {@link Reporters}). The message text is empty if
 *     this load balancer knows of the problem only from other load balancers
 */
record TrackedProblem(IncidentKind kind, String subject, Problem problem) {

    /** Returns the id of the incident. */
    String key() {
        return kind.label() + ' ' + subject;
    }

    /** Returns a copy with the given message and hint. */
    TrackedProblem withTexts(String message, String hint) {
        var code = new ProblemCode.Received(problem.code().id(), problem.severity(), problem.object(), "");
        return new TrackedProblem(
                kind, subject, code.of(problem.summary(), message, hint).withReporter(problem.reporter()));
    }

    /** Returns a copy that names {@code member} as the problem's reporter. An existing reporter is kept. */
    TrackedProblem from(String member) {
        return problem.reporter().isEmpty() ? new TrackedProblem(kind, subject, problem.withReporter(member)) : this;
    }
}
