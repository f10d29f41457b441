package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.monitoring.report.StatusView;
import io.scrimplb.app.monitoring.report.StatusView.App;
import io.scrimplb.app.monitoring.report.StatusView.Endpoint;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Puts the list of problems into a word for each application, and into one sentence. Stateless. */
final class StatusSummary {
    /** Conditions of problems, the worst first. */
    private static final List<String> WORST = List.of(Problem.DOWN, Problem.FAILING, Problem.DEGRADED);

    /** The worst first, then those with most errors, then by name. */
    static final Comparator<App> BY_TROUBLE = Comparator.comparingInt(StatusSummary::rank)
            .thenComparing(application -> -application.figures().errors())
            .thenComparing(App::name);

    private StatusSummary() {}

    private static int rank(App application) {
        return application.problems().stream()
                .mapToInt(problem ->
                        WORST.contains(problem.condition()) ? WORST.indexOf(problem.condition()) : WORST.size())
                .min()
                .orElse(WORST.size() + 1);
    }

    /** Whether clients get the message of a maintenance. */
    private static boolean isClosed(App application) {
        return application.causes().getOrDefault("maintenance", 0.0) > 0;
    }

    /** The state of an application in a few words. */
    static String state(App application) {
        String out = application.endpoints().isEmpty()
                ? "no endpoint"
                : application.endpoints().stream()
                        .filter(Endpoint::troubled)
                        .map(Endpoint::state)
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(", "));
        String detail = out.isEmpty() ? "" : ": " + out;
        if (!application.problems().isEmpty()) {
            return (rank(application) < WORST.size() ? WORST.get(rank(application)) : "needs attention") + detail;
        }
        if (isClosed(application)) {
            return "maintenance";
        }
        List<Endpoint> fit =
                application.endpoints().stream().filter(Endpoint::fit).toList();
        return fit.isEmpty()
                ? out
                : (fit.stream().allMatch(Endpoint::isHeld) ? fit.get(0).state() : "ok") + detail;
    }

    /** One sentence about the cluster, with cause and cure if something is wrong. */
    static String sentence(StatusView fleet) {
        return trouble(fleet)
                .orElseGet(() -> "No known problem: "
                        + count(fleet.applications().size(), "application")
                        + (fleet.members().stream()
                                        .anyMatch(member -> member.role().equals("backend"))
                                ? " on " + count(fleet, "backend", "backend")
                                : "")
                        + ", served by " + count(fleet, "load-balancer", "load balancer"));
    }

    /** The first problem, or else what keeps clients from being served. */
    static Optional<String> trouble(StatusView fleet) {
        int more = fleet.problems().size() - 1;
        if (more >= 0) {
            return Optional.of(fleet.problems().get(0).sentence()
                    + (more == 0 ? "" : " (and " + count(more, "more problem") + ")"));
        }
        if (fleet.applications().isEmpty()) {
            return Optional.of(
                    "There is no application yet. Add one: scrimp add NAME=PORT,DOMAIN; 'scrimp invite' prints the command for another machine");
        }
        List<String> closed = fleet.applications().stream()
                .filter(StatusSummary::isClosed)
                .map(App::name)
                .toList();
        return closed.isEmpty()
                ? Optional.empty()
                : Optional.of((closed.size() == 1 ? closed.get(0) + " is" : closed.size() + " applications are")
                        + " closed for maintenance");
    }

    /** Number and name of the members with a role. */
    static String count(StatusView fleet, String role, String name) {
        return count(
                fleet.members().stream()
                        .filter(member -> member.role().equals(role))
                        .count(),
                name);
    }

    private static String count(long count, String name) {
        return count + " " + name + (count == 1 ? "" : "s");
    }
}
