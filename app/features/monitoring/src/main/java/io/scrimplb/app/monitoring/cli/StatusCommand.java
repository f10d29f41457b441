package io.scrimplb.app.monitoring.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.report.ApplicationEntry;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.FigureText;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.app.routing.api.ClosedRouteResource;
import io.scrimplb.app.routing.planner.ClosedRoute;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.io.Json;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Role;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp status}, which shows the state of the applications and machines. */
public final class StatusCommand {
    /** Maximum number of rows per table, so that the output fits on one screen. */
    private static final int MAX_ROWS = 12;

    /**
     * Maximum number of problems shown. The limit is high, because problems should be listed even if the output then no
     * longer fits on one screen.
     */
    private static final int MAX_PROBLEMS = 100;

    private record BanCounts(long operator, long automatic) {}

    private final CommandContext context;

    public StatusCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "status",
                "Shows the status of applications and machines.\nApplications with problems are listed"
                        + " first, and each problem comes with a hint. On a backend, shows only that backend's view.",
                "",
                "Example:  scrimp status",
                "          scrimp status blog",
                "          scrimp status --json | jq .summary",
                "",
                "'slow' means that visitors wait, and the application answers too late or never.",
                "'failing' means that clients get errors although endpoints pass their checks.",
                "'needs attention' means that one of the listed problems affects the application.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints the complete status as JSON", "--json");
        Supplier<Optional<String>> application = CommandSpecs.optionalArgument(
                spec, "APP", "Shows the routes, endpoints and last failures of this application");
        return CommandSpecs.setAction(
                spec, () -> show(ProcessApi.find(context.locate(flags)), application.get(), json.getAsBoolean()));
    }

    private int show(ProcessApi process, Optional<String> name, boolean json) {
        StatusReader reader = new StatusReader(process);

        if (name.isPresent()) {
            ApplicationDetails report = new ApplicationDetails(process, reader, name.get());
            if (!json) {
                report.print(context.out());
            } else {
                context.out().println(report.json().toPrettyString());
            }
            return ExitCode.OK;
        }
        ObjectNode all = reader.read();

        Status fleet = reader.status(all);
        List<ApplicationEntry> applications = reader.applications(all);
        String sentence =
                fleet.isBackend() ? backendSentence(fleet, applications) : StatusSummary.sentence(fleet, applications);
        Optional<BanCounts> bans = process.find("/api/v1/bans?limit=0", BanCounts.class);
        bans.ifPresent(counts -> all.set("bans", Json.tree(counts)));
        List<ClosedRoute> closed = process.find(ClosedRouteResource.PATH, ClosedRouteResource.Listing.class)
                .map(ClosedRouteResource.Listing::routes)
                .orElse(List.of());
        closed.stream().map(Json::tree).forEach(all.putArray("closed-routes")::add);
        if (!json) {
            print(fleet, applications, sentence);
            printSection(
                    "CLOSED ROUTES",
                    closed.stream()
                            .filter(ClosedRoute::holdsBack)
                            .map(ClosedRoute::description)
                            .toList(),
                    MAX_ROWS);
            ClosedRoute.summarizeUnused(closed).ifPresent(line -> context.out().printf("%n%s%n", line));
            bans.ifPresent(this::printBans);

        } else {
            context.out().println(all.put("summary", sentence).toPrettyString());
        }
        return ExitCode.OK;
    }

    private void print(Status fleet, List<ApplicationEntry> applications, String sentence) {
        PrintWriter out = context.out();
        out.println(sentence);
        if (!applications.isEmpty()) {
            out.println();
            (fleet.isBackend() ? offered(applications) : applications(fleet, applications)).forEach(out::println);
            printOmitted(applications, out);
        }
        out.println();
        TextTable members = new TextTable("MACHINE", "ROLE", "ADDRESS", "STATE");
        for (MemberStatus member : first(fleet.machines())) {
            boolean silent = fleet.unanswered().contains(member.handle());
            members.addRow(
                    fleet.displayName(member),
                    StatusSummary.name(member.role())
                            + (fleet.backendBeside(member).isPresent() ? ", backend" : ""),
                    AddressText.of(member.address()),
                    silent ? "does not answer" : member.condition().label());
        }
        members.lines().forEach(out::println);
        printOmitted(fleet.machines(), out);
        List<String> versions = applications.stream()
                .flatMap(application ->
                        StatusSummary.versions(application).stream().map(text -> application.name() + " " + text))
                .toList();
        printSection("VERSIONS", versions, MAX_ROWS);
        // The first line has the first problem.
        List<String> problems = fleet.problems().stream()
                .skip(1)
                .map(problem -> (problem.isError() ? "error: " : "warning: ") + problem.sentence())
                .toList();
        printSection("OTHER PROBLEMS", problems, MAX_PROBLEMS - 1);
        if (fleet.isBackend()) {
            out.println();
            out.println("Run this command on a load balancer to see traffic and the applications of other backends.");
        }
    }

    private void printSection(String title, List<String> items, int limit) {
        if (!items.isEmpty()) {
            context.out().println();
            context.out().println(title);
            items.stream().limit(limit).forEach(item -> context.out().println("- " + item));
            if (items.size() > limit) {
                context.out().println(omitted(items.size() - limit));
            }
        }
    }

    private void printBans(BanCounts counts) {
        if (counts.operator() + counts.automatic() > 0) {
            context.out().println();
            context.out()
                    .println("Bans: " + counts.operator() + " by operators, " + counts.automatic()
                            + " after failed logins. 'scrimp ban --list' lists them.");
        }
    }

    private static List<String> applications(Status fleet, List<ApplicationEntry> applications) {
        TextTable table =
                new TextTable("APPLICATION", "STATE", " ENDPOINTS", " REQ/S", " ERRORS/S", " P50", " P99", "DOMAINS");
        List<ApplicationEntry> sorted =
                applications.stream().sorted(StatusSummary.bySeverity(fleet)).toList();
        for (ApplicationEntry application : first(sorted)) {
            table.addRow(
                    application.name(),
                    StatusSummary.state(fleet, application),
                    application.servingEndpoints() + "/"
                            + application.endpoints().size(),
                    FigureText.rate(application.figures().requestsPerSecond()),
                    FigureText.rate(application.figures().errorsPerSecond()),
                    FigureText.time(application.figures().p50Seconds().orElse(Double.NaN)),
                    FigureText.time(application.figures().p99Seconds().orElse(Double.NaN)),
                    Problem.listed(application.domains(), 1));
        }
        return table.lines();
    }

    private static List<String> offered(List<ApplicationEntry> applications) {
        TextTable table = new TextTable("OFFERS", "ROUTES");
        first(applications)
                .forEach(application -> table.addRow(
                        StatusSummary.nameAtBackend(application), Problem.listed(application.domains(), 1)));
        return table.lines();
    }

    private static String backendSentence(Status fleet, List<ApplicationEntry> applications) {
        String offered = applications.size() == 1 ? applications.get(0).name() : applications.size() + " applications";
        boolean joined = fleet.members().stream().anyMatch(member -> member.role() == Role.LOAD_BALANCER);
        return joined
                ? "This backend offers " + offered + " to "
                        + StatusSummary.count(fleet, Role.LOAD_BALANCER)
                        + (fleet.problems().isEmpty()
                                ? "."
                                : ": " + fleet.problems().get(0).sentence())
                : "This backend has found no load balancer"
                        + (fleet.problems().isEmpty()
                                ? "."
                                : ": " + fleet.problems().get(0).details());
    }

    private static String omitted(int count) {
        return "… and " + count + " more; 'scrimp status --json' lists all";
    }

    private static <T> List<T> first(List<T> all) {
        return all.subList(0, Math.min(MAX_ROWS, all.size()));
    }

    private static void printOmitted(List<?> all, PrintWriter out) {
        if (all.size() > MAX_ROWS) {
            out.println(omitted(all.size() - MAX_ROWS));
        }
    }
}
