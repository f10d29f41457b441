package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.monitoring.report.LocalReport;
import io.scrimplb.app.monitoring.report.RequestEntry;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.FigureText;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.io.Json;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/** Produces the output of {@code scrimp status APP}. */
final class ApplicationDetails {
    private static final int MAX_FAILURES = 5;

    private record Lists(List<LocalReport.RouteEntry> routes, List<RequestEntry> requests) {}

    /**
     * The {@code applications}, {@code problems}, {@code routes} and {@code requests} lists, filtered to this
     * application.
     */
    private final ObjectNode all;

    private final Status view;
    private final ApplicationEntry application;

    /** @throws CommandFailure if there is no such application */
    ApplicationDetails(ProcessApi process, StatusReader reader, String name) {
        ObjectNode fleet = reader.read();
        this.all = Json.object();
        copy(fleet, "applications", entry -> entry.path("name").asText().equals(name));
        String subject = Subject.application(name).toString();
        copy(fleet, "problems", entry -> entry.path("object").asText().equals(subject));
        List<ApplicationEntry> applications = reader.applications(all);
        if (applications.isEmpty()) {
            Status selected = reader.status(all);
            // No application of this name is being served. If a problem mentions the name, show it as the reason.
            // Otherwise report the name as unknown.
            throw selected.problems().isEmpty()
                    ? ProcessApi.unknown(name, fleet.path("applications"))
                    : new CommandFailure(
                            ExitCode.FAILURE,
                            name + " is not served: "
                                    + selected.problems().get(0).details());
        }
        if (!reader.ofBackend()) {
            String only = "?application=" + ProcessApi.encoded(name);
            copy(process.get("/api/v1/routes" + only), "routes", route -> true);
            copy(
                    process.get("/api/v1/requests" + only),
                    "requests",
                    request -> !request.path("slow").asBoolean());
            all.set("unanswered", fleet.path("unanswered"));
        }
        this.view = reader.status(all);
        this.application = applications.get(0);
    }

    private void copy(JsonNode from, String list, Predicate<JsonNode> wanted) {
        from.path(list).valueStream().filter(wanted).forEach(all.putArray(list)::add);
    }

    JsonNode json() {
        return all.deepCopy().put("summary", sentence());
    }

    private String sentence() {
        return view.isBackend()
                ? "This backend offers " + StatusSummary.nameAtBackend(application)
                        + ". Run this command on a load balancer to see the application's traffic and other endpoints."
                : StatusSummary.trouble(view, List.of(application))
                        .orElse(application.name() + ": " + StatusSummary.state(view, application));
    }

    void print(PrintWriter out) {
        out.println(sentence());
        List<String> routes = new ArrayList<>(view.isBackend() ? application.domains() : List.of());
        Lists lists = ProcessApi.bind(all, Lists.class);
        lists.routes()
                .forEach(route -> routes.add((route.host() + route.path() + " at port " + route.listener()).strip()));
        printSection(out, "ROUTES", routes);
        if (!application.endpoints().isEmpty()) {
            out.println();
            endpoints().forEach(out::println);
        }
        printSection(out, "VERSIONS", StatusSummary.versions(application));
        // At a load balancer, the first line has the first problem.
        printSection(
                out,
                view.isBackend() ? "PROBLEMS" : "OTHER PROBLEMS",
                view.problems().stream()
                        .skip(view.isBackend() ? 0 : 1)
                        .map(Problem::sentence)
                        .toList());

        printSection(
                out,
                "LAST FAILURES",
                lists.requests().stream()
                        .limit(MAX_FAILURES)
                        .map(LogsCommand::line)
                        .toList());
        printSection(out, "LOAD BALANCERS THAT DO NOT ANSWER", view.unanswered());
    }

    private List<String> endpoints() {
        TextTable table =
                new TextTable("ENDPOINT", "MACHINE", "VERSION", " REQ/S", " ERRORS/S", " P50", " IN FLIGHT", "STATE");
        for (Endpoint endpoint : application.endpoints()) {
            String version = Objects.requireNonNullElse(endpoint.version(), "");
            table.addRow(
                    endpoint.displayName(),
                    endpoint.machine().isEmpty() ? endpoint.member() : endpoint.machine(),
                    version.isEmpty() ? "-" : version,
                    FigureText.rate(endpoint.figures().requestsPerSecond()),
                    FigureText.rate(endpoint.figures().errorsPerSecond()),
                    FigureText.time(endpoint.figures().p50Seconds().orElse(Double.NaN)),
                    Long.toString(endpoint.figures().inFlight()),
                    endpoint.condition().serves() ? "ok" : endpoint.condition().text());
        }
        return table.lines();
    }

    private static void printSection(PrintWriter out, String title, List<String> lines) {
        if (!lines.isEmpty()) {
            out.println();
            out.println(title);
            lines.forEach(line -> out.println("- " + line));
        }
    }
}
