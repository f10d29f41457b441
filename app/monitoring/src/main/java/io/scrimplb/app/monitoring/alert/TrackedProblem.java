package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.ProblemCode;

/**
 * A problem together with the key of its incident.
 *
 * @param subject distinguishes the incident from others of the same kind; identical on every load balancer
 * @param problem the problem. If it was seen only by another load balancer, its message is empty. See {@link Reporters}
 *     for how the reporting member is named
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

    /** Returns a copy with this reporter, unless the problem already has one. */
    TrackedProblem from(String member) {
        return problem.reporter().isEmpty() ? new TrackedProblem(kind, subject, problem.withReporter(member)) : this;
    }
}
