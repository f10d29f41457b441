package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.io.KebabCase;

/** The machine-readable incident kinds that alerts contain. */
enum IncidentKind {
    /** An application is down. */
    APPLICATION_LOST,
    /** A certificate has expired or will soon. */
    CERTIFICATE_NOT_RENEWED,
    /** A load balancer is not responding or has left the cluster unexpectedly, or a backend reaches none. */
    LOAD_BALANCER_LOST,
    /** Strangers can reach a route that was protected. No message tells of the end of such an incident. */
    PROTECTION_LOST,
    /** Any other problem. */
    PROBLEM,
    /** The operator tests the webhooks. Such an alert has no end, and is never saved. */
    TEST;

    static IncidentKind of(Problem problem) {
        return switch (problem.subject().kind() + ' ' + problem.state()) {
            case Subject.APPLICATION + ' ' + Problem.DOWN -> APPLICATION_LOST;
            case "certificate " + Problem.EXPIRY -> CERTIFICATE_NOT_RENEWED;
            case "load balancer " + Problem.AWAY -> LOAD_BALANCER_LOST;
            case "protection " + Problem.OPENED -> PROTECTION_LOST;
            default -> PROBLEM;
        };
    }

    String label() {
        return KebabCase.of(this);
    }
}
