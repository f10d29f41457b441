package io.scrimplb.app.monitoring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.core.process.TestProblems;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Condition;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.monitoring.report.Status;
import io.scrimplb.app.routing.registry.RegistryProblem;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.membership.Role;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The sentence of {@code scrimp status}, and the table of {@code scrimp top}. */
class StatusSummaryTest {
    private static final ProblemEntry REFUSED = problem("shop", "web1:8082 accepts no connections: start it", "down");

    @Test
    void theSentenceHasTheFirstProblemWithItsOwnCause() {
        ProblemEntry other = problem("blog", "its machine is away", "down");

        assertThat(StatusSummary.sentence(fleet(List.of(app("shop", 5, "ejected")), REFUSED, other)))
                .isEqualTo("shop is down: " + REFUSED.message() + " (and 1 more problem)");
        assertThat(StatusSummary.sentence(fleet(List.of(), REFUSED))).startsWith("shop is down");
    }

    @Test
    void theStateOfAnApplicationFollowsFromItsProblems() {
        Status fleet = fleet(
                List.of(
                        app("blog", 0, "", "waiting"),
                        app("half", 0, "", "draining"),
                        app("site", 0, ""),
                        app("wiki", 0, "ejected")),
                problem("site", "has a note", ""),
                problem("wiki", "has no endpoint", "down"));

        assertThat(fleet.applications().stream().sorted(StatusSummary.byTrouble(fleet)))
                .map(application -> application.name() + " " + StatusSummary.state(fleet, application))
                .containsExactly("wiki down: ejected", "site needs attention", "blog ok", "half ok: draining");
    }

    @Test
    void theSentenceDoesNotClaimMoreThanIsKnown() {
        ApplicationEntry blog = app("blog", 100, "");
        MemberEntry alone = new MemberEntry("vps", "vps", "vps", Role.LOAD_BALANCER, "10.0.0.1:9999", "present");

        assertThat(StatusSummary.sentence(fleet(List.of(blog))))
                .isEqualTo("No known problem: 1 application on 1 backend, served by 2 load balancers");
        assertThat(StatusSummary.sentence(fleet(List.of())))
                .startsWith("There is no application yet. Add one: scrimp add");
        assertThat(StatusSummary.sentence(new Status(false, List.of(blog), List.of(alone), List.of(), List.of())))
                .isEqualTo("No known problem: 1 application, served by 1 load balancer");
    }

    @Test
    void aBackendOnTheMachineOfALoadBalancerIsShownWithItWhileItWorks() {
        MemberEntry balancer = new MemberEntry("a", "vps-a", "vps", Role.LOAD_BALANCER, "10.0.0.1:9999", "present");
        MemberEntry beside = new MemberEntry("b", "vps-b", "vps", Role.BACKEND, "10.0.0.1:10000", "confirmed");
        MemberEntry away = new MemberEntry("b", "vps-b", "vps", Role.BACKEND, "10.0.0.1:10000", "away");
        MemberEntry namesake = new MemberEntry("b", "vps-b", "vps", Role.BACKEND, "10.0.0.2:10000", "confirmed");

        assertThat(viewOf(beside, balancer).machines()).containsExactly(balancer);
        assertThat(StatusSummary.sentence(viewOf(beside, balancer))).doesNotContain("backend");
        assertThat(viewOf(away, balancer).machines()).containsExactly(away, balancer);
        assertThat(viewOf(namesake, balancer).machines()).containsExactly(namesake, balancer);
    }

    @Test
    void theBackendThatThePackageInvitesIsShownWithItsLoadBalancer() {
        MemberEntry balancer =
                new MemberEntry("a", "a", "vps.example.com", Role.LOAD_BALANCER, "10.0.0.1:9999", "present");
        MemberEntry beside = new MemberEntry("b", "b", "vps-backend-3c4b", Role.BACKEND, "10.0.0.1:10000", "confirmed");

        assertThat(viewOf(beside, balancer).machines()).containsExactly(balancer);
    }

    private static Status viewOf(MemberEntry... members) {
        return new Status(false, List.of(app("blog", 100, "")), List.of(members), List.of(), List.of());
    }

    @Test
    void aMaintenanceIsNamedAndIsNoFailure() {
        ApplicationEntry shop = app("shop", figures(10, 10), Map.of("maintenance", 10.0), "");

        assertThat(StatusSummary.state(fleet(List.of(shop)), shop)).isEqualTo("maintenance");
        assertThat(StatusSummary.sentence(fleet(List.of(shop)))).isEqualTo("shop is closed for maintenance");
    }

    @Test
    void rowsOfTopChangePlacesOnlyForAClearDifference() {
        TopTable top = new TopTable();
        assertThat(names(top, app("a", 100, ""), app("b", 90, ""), app("c", 10, "")))
                .containsExactly("a", "b", "c");
        assertThat(names(top, app("a", 95, ""), app("b", 105, ""), app("c", 10, "")))
                .as("much the same")
                .containsExactly("a", "b", "c");
        assertThat(names(top, app("a", 95, ""), app("b", 105, ""), app("c", 500, ""), app("d", 200, "")))
                .containsExactly("c", "d", "a", "b");
    }

    @Test
    void topFitsIntoAnyTerminal() {
        Status fleet = fleet(
                IntStream.range(0, 50)
                        .mapToObj(i -> app("application-" + i, i, "", "unhealthy"))
                        .toList(),
                REFUSED);
        for (int rows : List.of(1, 5, 24, 100)) {
            for (int columns : List.of(1, 20, 80, 300)) {
                TopTable top = new TopTable();
                assertThat(top.lines(fleet, "", rows, columns))
                        .hasSizeLessThanOrEqualTo(Math.max(6, rows))
                        .allMatch(line -> line.length() <= columns);
                top.press('n');
                assertThat(top.lines(fleet, "", rows, columns)).allMatch(line -> line.length() <= columns);
            }
        }
    }

    private static List<String> names(TopTable top, ApplicationEntry... applications) {
        return top.lines(fleet(List.of(applications)), "", 24, 80).stream()
                .skip(3)
                .limit(applications.length)
                .map(line -> line.split(" ")[0])
                .toList();
    }

    private static Status fleet(List<ApplicationEntry> applications, ProblemEntry... problems) {
        return new Status(
                false,
                applications,
                List.of(
                        new MemberEntry("lb-a", "lb-a", "lb-a", Role.LOAD_BALANCER, "10.0.0.1:9999", "present"),
                        new MemberEntry("lb-b", "lb-b", "lb-b", Role.LOAD_BALANCER, "10.0.0.2:9999", "present"),
                        new MemberEntry("host", "host", "host", Role.BACKEND, "10.0.0.7:10000", "confirmed")),
                List.of(problems),
                List.of());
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
                        "10.0.0.7:80", "host", "host:80", "host", "", 100, null, condition, figures, List.of()))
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

    private static ProblemEntry problem(String application, String message, String condition) {
        return ProblemEntry.of(TestProblems.inCondition(
                Subject.application(application), condition, application + " is down", message));
    }

    @Test
    void machinesAreShownByTheirNamesUnlessThatIsAmbiguous() {
        MemberEntry backend = new MemberEntry(
                "a", "vps-backend-471e-4b138b3e", "vps-backend-471e", Role.BACKEND, "10.0.0.1:10000", "away");
        MemberEntry namesake = new MemberEntry("b", "vps-0a1b2c3d", "vps", Role.BACKEND, "10.0.0.2:10000", "confirmed");

        assertThat(viewOf(backend).displayName(backend)).isEqualTo("vps");
        assertThat(viewOf(backend, namesake).displayName(namesake)).isEqualTo("vps-0a1b2c3d");
    }

    @Test
    void aWarningIsNotShownAsAnOutage() {
        Problem warning = RegistryProblem.PORT_OPEN_TO_ALL.about("git", 2222, "vps");
        Status fleet = fleet(List.of(app("git", 1, "")), ProblemEntry.of(warning));

        assertThat(StatusSummary.sentence(fleet)).startsWith("Warning: git").doesNotContain("database");
        assertThat(StatusSummary.state(fleet, fleet.applications().get(0))).isEqualTo("needs attention");
    }
}
