package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.status.ProblemEntry;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The list of problems as findings, in its own words. The checks add only what the list does not have. Stateless. */
final class KnownProblems {
    static final String CLUSTER = "cluster";
    static final String ALERTS = "alerts";
    static final String REQUESTS = "requests";

    private KnownProblems() {}

    static List<Diagnosis> of(List<ProblemEntry> problems) {
        return problems.stream()
                .map(problem -> new Diagnosis(
                        check(problem),
                        problem.isError() ? Diagnosis.Level.FAULT : Diagnosis.Level.WARNING,
                        problem.sentence()))
                .toList();
    }

    /** The names of the applications that have a problem. */
    static Set<String> applications(List<Problem> problems) {
        return problems.stream()
                .map(Problem::subject)
                .filter(subject -> subject.kind().equals(Subject.APPLICATION))
                .map(Subject::name)
                .collect(Collectors.toSet());
    }

    private static String check(ProblemEntry problem) {
        return switch (problem.object().split(" ", 2)[0]) {
            case "listener", "standard", "http3" -> "ports";
            case Subject.APPLICATION -> problem.condition().equals(Problem.FAILING) ? REQUESTS : EndpointCheck.NAME;
            case "drain", "application-config-dir", "docker" -> EndpointCheck.NAME;
            case "certificates", "certificate", "acme" -> CertificateCheck.NAME;
            case "login" -> AuthCheck.NAME;
            case "webhook" -> ALERTS;
            case "configuration", "restart", "shared" -> "configuration";
            default -> CLUSTER;
        };
    }
}
