package io.scrimplb.app.monitoring.cli;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Condition;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The sentence of {@code scrimp status}. */
class StatusSummaryTest {
    private static final Problem REFUSED = problem("shop", "web1:8082 accepts no connections: start it", "down");

    @Test
    void theSentenceHasTheFirstProblemWithItsOwnCause() {
        Problem other = problem("blog", "its machine is away", "down");

        assertThat(StatusSummary.sentence(fleet(REFUSED, other), List.of(app("shop", 5, "ejected"))))
                .isEqualTo("shop is down: " + REFUSED.message() + " (and 1 more problem)");
        assertThat(StatusSummary.sentence(fleet(REFUSED), List.of())).startsWith("shop is down");
    }

    @Test
    void theStateOfAnApplicationFollowsFromItsProblems() {
        List<ApplicationEntry> applications = List.of(
                app("blog", 0, "", "waiting"),
                app("half", 0, "", "draining"),
                app("site", 0, ""),
                app("wiki", 0, "ejected"));
        Status fleet = fleet(problem("site", "has a note", ""), problem("wiki", "has no endpoint", "down"));

        assertThat(applications.stream().sorted(StatusSummary.bySeverity(fleet)))
                .map(application -> application.name() + " " + StatusSummary.state(fleet, application))
                .containsExactly("wiki down: ejected", "site needs attention", "blog ok", "half ok: draining");
    }

    @Test
    void theSentenceDoesNotClaimMoreThanIsKnown() {
        ApplicationEntry blog = app("blog", 100, "");
        MemberStatus alone = new MemberStatus(
                "vps",
                "vps",
                "vps",
                Role.LOAD_BALANCER,
                AddressText.parse("10.0.0.1:9999"),
                MemberStatus.Condition.PRESENT,
                false,
                null);

        assertThat(StatusSummary.sentence(fleet(), List.of(blog)))
                .isEqualTo("No known problem: 1 application, served by 2 load balancers and 1 backend");
        assertThat(StatusSummary.sentence(fleet(), List.of()))
                .startsWith("There is no application yet. Add one: scrimp add");
        assertThat(StatusSummary.sentence(viewOf(alone), List.of(blog)))
                .isEqualTo("No known problem: 1 application, served by 1 load balancer");
    }

    @Test
    void aBackendOnTheMachineOfALoadBalancerIsShownWithItWhileItWorks() {
        MemberStatus balancer = new MemberStatus(
                "a",
                "vps-a",
                "vps",
                Role.LOAD_BALANCER,
                AddressText.parse("10.0.0.1:9999"),
                MemberStatus.Condition.PRESENT,
                false,
                null);
        MemberStatus beside = new MemberStatus(
                "b",
                "vps-b",
                "vps",
                Role.BACKEND,
                AddressText.parse("10.0.0.1:10000"),
                MemberStatus.Condition.CONFIRMED,
                false,
                null);
        MemberStatus away = new MemberStatus(
                "b",
                "vps-b",
                "vps",
                Role.BACKEND,
                AddressText.parse("10.0.0.1:10000"),
                MemberStatus.Condition.AWAY,
                false,
                null);
        MemberStatus namesake = new MemberStatus(
                "b",
                "vps-b",
                "vps",
                Role.BACKEND,
                AddressText.parse("10.0.0.2:10000"),
                MemberStatus.Condition.CONFIRMED,
                false,
                null);

        assertThat(viewOf(beside, balancer).machines()).containsExactly(balancer);
        assertThat(StatusSummary.sentence(viewOf(beside, balancer), List.of(app("blog", 100, ""))))
                .doesNotContain("backend");
        assertThat(viewOf(away, balancer).machines()).containsExactly(away, balancer);
        assertThat(viewOf(namesake, balancer).machines()).containsExactly(namesake, balancer);
    }

    private static Status viewOf(MemberStatus... members) {
        return status(List.of(members), List.of());
    }

    private static Status status(List<MemberStatus> members, List<Problem> problems) {
        return new Status(
                "1", "lb", Duration.ZERO, true, 1, members, List.of(), List.of(), List.of(), problems, List.of());
    }

    @Test
    void aMaintenanceIsNamedAndIsNoFailure() {
        ApplicationEntry shop = app("shop", figures(10, 10), Map.of("maintenance", 10.0), "");

        assertThat(StatusSummary.state(fleet(), shop)).isEqualTo("maintenance");
        assertThat(StatusSummary.sentence(fleet(), List.of(shop)))
                .isEqualTo("shop is closed for maintenance. To end it, run 'scrimp maintenance shop off'");
    }

    private static Status fleet(Problem... problems) {
        return status(
                List.of(
                        new MemberStatus(
                                "lb-a",
                                "lb-a",
                                "lb-a",
                                Role.LOAD_BALANCER,
                                AddressText.parse("10.0.0.1:9999"),
                                MemberStatus.Condition.PRESENT,
                                false,
                                null),
                        new MemberStatus(
                                "lb-b",
                                "lb-b",
                                "lb-b",
                                Role.LOAD_BALANCER,
                                AddressText.parse("10.0.0.2:9999"),
                                MemberStatus.Condition.PRESENT,
                                false,
                                null),
                        new MemberStatus(
                                "host",
                                "host",
                                "host",
                                Role.BACKEND,
                                AddressText.parse("10.0.0.7:10000"),
                                MemberStatus.Condition.CONFIRMED,
                                false,
                                null)),
                List.of(problems));
    }

    /** @param endpoints what speaks against each; empty for nothing */
    private static ApplicationEntry app(String name, double requests, String... endpoints) {
        return app(name, figures(requests, 0), Map.of(), endpoints);
    }

    private static ApplicationEntry app(
            String name, TrafficFigures figures, Map<String, Double> errors, String... states) {
        List<Endpoint> endpoints = Arrays.stream(states)
                .map(state -> state.isEmpty() ? Condition.FIT : new Condition(state, Instant.EPOCH, null))
                .map(condition -> new Endpoint(
                        "10.0.0.7:80",
                        "host",
                        "host:80",
                        "host",
                        "",
                        100,
                        null,
                        condition,
                        figures,
                        Optional.empty(),
                        List.of()))
                .toList();
        return new ApplicationEntry(
                name,
                "http",
                List.of(name + ".test"),
                0,
                null,
                figures,
                errors,
                endpoints,
                List.of(),
                Optional.empty(),
                Map.of());
    }

    private static TrafficFigures figures(double requests, double errors) {
        return new TrafficFigures(requests, errors, 3, 0, "", Optional.of(0.004), Optional.of(0.01), Optional.of(0.02));
    }

    private static Problem problem(String application, String message, String condition) {
        return TestProblems.inCondition(Subject.application(application), condition, application + " is down", message);
    }

    @Test
    void machinesAreShownByTheirNamesUnlessThatIsAmbiguous() {
        MemberStatus backend = new MemberStatus(
                "a",
                "vps-4b138b3e",
                "vps",
                Role.BACKEND,
                AddressText.parse("10.0.0.1:10000"),
                MemberStatus.Condition.AWAY,
                false,
                null);
        MemberStatus namesake = new MemberStatus(
                "b",
                "vps-0a1b2c3d",
                "vps",
                Role.BACKEND,
                AddressText.parse("10.0.0.2:10000"),
                MemberStatus.Condition.CONFIRMED,
                false,
                null);

        assertThat(viewOf(backend).displayName(backend)).isEqualTo("vps");
        assertThat(viewOf(backend, namesake).displayName(namesake)).isEqualTo("vps-0a1b2c3d");
    }

    @Test
    void aWarningIsNotShownAsAnOutage() {
        Problem warning = RegistryProblem.UDP_PORT_MAY_AMPLIFY.about("git", arg("port", 53));
        ApplicationEntry git = app("git", 1, "");
        Status fleet = fleet(warning);

        assertThat(StatusSummary.sentence(fleet, List.of(git)))
                .startsWith("Warning: git")
                .doesNotContain("database");
        assertThat(StatusSummary.state(fleet, git)).isEqualTo("needs attention");
    }
}
