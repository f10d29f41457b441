package io.scrimplb.app.monitoring.cli;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Condition;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.membership.Role;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Summarizes the problem list as a short state for each application and one sentence for the cluster. Stateless. */
final class StatusSummary {
    /** Problem conditions, from most to least severe. */
    private static final List<String> WORST = List.of(Problem.DOWN, Problem.SLOW, Problem.FAILING, Problem.DEGRADED);

    private StatusSummary() {}

    /** Returns a comparator that orders applications by severity, then by error rate, then by name. */
    static Comparator<ApplicationEntry> bySeverity(Status fleet) {
        Map<String, List<Problem>> problems = fleet.problems().stream()
                .filter(problem -> problem.subject().isApplication())
                .collect(Collectors.groupingBy(problem -> problem.subject().name()));
        return Comparator.comparingInt(
                        (ApplicationEntry application) -> rank(problems.getOrDefault(application.name(), List.of())))
                .thenComparing(application -> -application.figures().errorsPerSecond())
                .thenComparing(ApplicationEntry::name);
    }

    private static int rank(List<Problem> problems) {
        return problems.stream()
                .mapToInt(problem -> WORST.contains(problem.state()) ? WORST.indexOf(problem.state()) : WORST.size())
                .min()
                .orElse(WORST.size() + 1);
    }

    /** Returns whether clients are receiving the maintenance page. */
    private static boolean isClosed(ApplicationEntry application) {
        return application.errors().getOrDefault("maintenance", 0.0) > 0;
    }

    /** Returns a short description of an application's state. */
    static String state(Status fleet, ApplicationEntry application) {
        List<Condition> conditions =
                application.endpoints().stream().map(Endpoint::condition).toList();
        String out = conditions.isEmpty()
                ? "no endpoint"
                : conditions.stream()
                        .filter(Condition::isTroubled)
                        .map(Condition::state)
                        .distinct()
                        .sorted()
                        .collect(Collectors.joining(", "));
        String detail = out.isEmpty() ? "" : ": " + out;
        List<Problem> problems = fleet.problemsOf(application.name());
        if (!problems.isEmpty()) {
            return (rank(problems) < WORST.size() ? WORST.get(rank(problems)) : "needs attention") + detail;
        }
        if (isClosed(application)) {
            return "maintenance";
        }
        List<Condition> serving = conditions.stream().filter(Condition::serves).toList();
        return serving.isEmpty()
                ? out
                : (serving.stream().allMatch(Condition::isHeld) ? serving.get(0).state() : "ok") + detail;
    }

    /**
     * Describes the application's rollout, with one sentence for each version in a special state, such as a canary or a
     * version that was rolled back.
     */
    static List<String> versions(ApplicationEntry application) {
        return application.versions().stream()
                .filter(version -> version.state() != RolloutPlan.Role.SERVING)
                .map(version -> ApplicationVersion.of(version.version()) + " " + version.why()
                        + version.progress().map(progress -> "; " + progress).orElse(""))
                .toList();
    }

    /**
     * Formats an application's name for {@code scrimp status} on a backend: "blog" or "blog (sleeping)". A backend's
     * status normally lists no endpoints. It lists a placeholder endpoint only to mark an application as sleeping.
     */
    static String nameAtBackend(ApplicationEntry application) {
        return application.name() + (application.endpoints().isEmpty() ? "" : " (sleeping)");
    }

    /** Returns a one-sentence summary of the cluster, including the cause and fix if there is a problem. */
    static String sentence(Status fleet, List<ApplicationEntry> applications) {
        return trouble(fleet, applications)
                .orElseGet(() -> "No known problem: "
                        + count(applications.size(), "application")
                        + ", served by " + count(fleet, Role.LOAD_BALANCER)
                        + (fleet.machines().stream().anyMatch(member -> member.role() == Role.BACKEND)
                                ? " and " + count(fleet, Role.BACKEND)
                                : ""));
    }

    /**
     * Returns a message about what most needs the user's attention, or empty if all is well. Reported problems take
     * priority over notices such as "shop is closed for maintenance".
     */
    static Optional<String> trouble(Status fleet, List<ApplicationEntry> applications) {
        int more = fleet.problems().size() - 1;
        if (more >= 0) {
            return Optional.of((fleet.problems().get(0).isError() ? "" : "Warning: ")
                    + fleet.problems().get(0).sentence()
                    + (more == 0 ? "" : " (and " + count(more, "more problem") + ")"));
        }
        if (applications.isEmpty()) {
            return Optional.of(
                    "There is no application yet. Add one: scrimp add NAME=PORT,DOMAIN. To add another machine,"
                            + " run 'scrimp invite'");
        }
        List<String> closed = applications.stream()
                .filter(StatusSummary::isClosed)
                .map(ApplicationEntry::name)
                .toList();
        return closed.isEmpty()
                ? Optional.empty()
                : Optional.of((closed.size() == 1 ? closed.get(0) + " is" : closed.size() + " applications are")
                        + " closed for maintenance. To end it, run 'scrimp maintenance "
                        + QuotedText.forShell(closed.get(0)) + " off'");
    }

    /** Formats the number of members with a role, such as "2 backends". */
    static String count(Status fleet, Role role) {
        return count(
                fleet.members().stream()
                        .filter(member ->
                                role == Role.LOAD_BALANCER ? member.isJoinedLoadBalancer() : member.role() == role)
                        .count(),
                name(role));
    }

    static String name(Role role) {
        return role == Role.LOAD_BALANCER ? "load balancer" : "backend";
    }

    private static String count(long count, String name) {
        return count + " " + name + (count == 1 ? "" : "s");
    }
}
