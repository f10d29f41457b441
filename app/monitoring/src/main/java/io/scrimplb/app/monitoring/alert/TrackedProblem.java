package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;

/**
 * A problem that is being watched for alerting. Together, {@code kind} and {@code subject} identify its incident on all
 * load balancers.
 *
 * @param subject what the incident is about, such as the name of an application that is down
 * @param problem the problem. Its message is empty if only another load balancer has seen it. Its reporter is named as
 *     in {@link Reporters}
 */
record TrackedProblem(IncidentKind kind, String subject, Problem problem) {

    /** Returns the id of the incident. */
    String key() {
        return kind.label() + ' ' + subject;
    }

    /** Returns a copy with another message and hint, such as the combined texts of all problems that share the incident. */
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
