package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import java.util.Locale;

/** The kinds of incidents, for programs that get alerts. */
enum IncidentKind {
    /** An application serves nobody. */
    APPLICATION_LOST,
    /** A certificate has expired or will soon. */
    CERTIFICATE_NOT_RENEWED,
    /** A load balancer does not answer, or has left the cluster without a word. */
    LOAD_BALANCER_LOST,
    /** Any other problem. */
    PROBLEM;

    private final String label = name().toLowerCase(Locale.ROOT).replace('_', '-');

    static IncidentKind of(Problem problem) {
        return switch (problem.subject().kind() + ' ' + problem.state()) {
            case Subject.APPLICATION + ' ' + Problem.DOWN -> APPLICATION_LOST;
            case "certificate " + Problem.EXPIRY -> CERTIFICATE_NOT_RENEWED;
            case "load balancer " + Problem.AWAY -> LOAD_BALANCER_LOST;
            default -> PROBLEM;
        };
    }

    String label() {
        return label;
    }
}
