package io.scrimplb.app.monitoring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.monitoring.report.StatusView;
import io.scrimplb.app.monitoring.report.StatusView.App;
import io.scrimplb.app.monitoring.report.StatusView.Endpoint;
import io.scrimplb.app.monitoring.report.StatusView.Figures;
import io.scrimplb.app.monitoring.report.StatusView.Member;
import io.scrimplb.app.monitoring.report.StatusView.ReportedProblem;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The sentence of {@code scrimp status}, and the table of {@code scrimp top}. */
class StatusSummaryTest {
    private static final ReportedProblem REFUSED = new ReportedProblem(
            "application shop", true, "shop is down", "web1:8082 accepts no connections: start it", "down");

    @Test
    void theSentenceHasTheFirstProblemWithItsOwnCause() {
        ReportedProblem other =
                new ReportedProblem("application blog", true, "blog is down", "its machine is away", "down");

        assertThat(StatusSummary.sentence(fleet(List.of(app("shop", 5, "ejected")), REFUSED, other)))
                .isEqualTo("shop is down: " + REFUSED.message() + " (and 1 more problem)");
        assertThat(StatusSummary.sentence(fleet(List.of(), REFUSED))).startsWith("shop is down");
    }

    @Test
    void theStateOfAnApplicationFollowsFromItsProblems() throws IOException {
        StatusView fleet = StatusView.read(false, new ObjectMapper().readTree("""
        { "applications": [
            { "name": "blog", "endpoints": [{}, { "state": "waiting" }] },
            { "name": "half", "endpoints": [{}, { "state": "draining" }] },
            { "name": "site", "endpoints": [{}] },
            { "name": "wiki", "endpoints": [{ "state": "ejected" }] } ],
          "problems": [ { "object": "application site" }, { "object": "application wiki", "condition": "down" } ] }
        """));

        assertThat(fleet.applications().stream().sorted(StatusSummary.BY_TROUBLE))
                .map(application -> application.name() + " " + StatusSummary.state(application))
                .containsExactly("wiki down: ejected", "site needs attention", "blog ok", "half ok: draining");
    }

    @Test
    void theSentenceDoesNotClaimMoreThanIsKnown() {
        App blog = app("blog", 100, "");
        Member alone = new Member("vps", "load-balancer", "10.0.0.1:9999", "present");

        assertThat(StatusSummary.sentence(fleet(List.of(blog))))
                .isEqualTo("No known problem: 1 application on 1 backend, served by 2 load balancers");
        assertThat(StatusSummary.sentence(fleet(List.of())))
                .startsWith("There is no application yet. Add one: scrimp add");
        assertThat(StatusSummary.sentence(new StatusView(false, List.of(blog), List.of(alone), List.of(), List.of())))
                .isEqualTo("No known problem: 1 application, served by 1 load balancer");
    }

    @Test
    void aMaintenanceIsNamedAndIsNoFailure() {
        App shop = shop(10, Map.of("maintenance", 10.0), endpoint("a:80", "fit", 0, 0));

        assertThat(StatusSummary.state(shop)).isEqualTo("maintenance");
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
        StatusView fleet = fleet(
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

    private static List<String> names(TopTable top, App... applications) {
        return top.lines(fleet(List.of(applications)), "", 24, 80).stream()
                .skip(3)
                .limit(applications.length)
                .map(line -> line.split(" ")[0])
                .toList();
    }

    private static StatusView fleet(List<App> applications, ReportedProblem... problems) {
        return new StatusView(
                false,
                applications,
                List.of(
                        new Member("lb-a", "load-balancer", "10.0.0.1:9999", "present"),
                        new Member("lb-b", "load-balancer", "10.0.0.2:9999", "present"),
                        new Member("host", "backend", "10.0.0.7:10000", "confirmed")),
                List.of(problems),
                List.of());
    }

    /** @param endpoints what speaks against each; empty for nothing */
    private static App app(String name, double requests, String... endpoints) {
        Figures figures = new Figures(requests, 0, 0.004, 0.02, 3);
        return new App(
                name,
                List.of(name + ".test"),
                Arrays.stream(endpoints)
                        .map(reason ->
                                new Endpoint("host", "10.0.0.7:80", reason.isEmpty() ? "fit" : reason, "", figures))
                        .toList(),
                figures,
                Map.of());
    }

    private static Endpoint endpoint(String address, String state, double requests, double errors) {
        return new Endpoint("web-" + address, address, state, "", new Figures(requests, errors, 0.004, 0.02, 0));
    }

    private static App shop(double errors, Map<String, Double> causes, Endpoint... endpoints) {
        return new App("shop", List.of(), List.of(endpoints), new Figures(10, errors, 0.004, 0.02, 0), causes);
    }
}
