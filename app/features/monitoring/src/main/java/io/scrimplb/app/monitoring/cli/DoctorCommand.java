package io.scrimplb.app.monitoring.cli;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.api.DoctorResource.Entry;
import io.scrimplb.app.monitoring.api.DoctorResource.Findings;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.monitoring.doctor.OfflineChecks;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp doctor}, which diagnoses the local processes and their environment. */
public final class DoctorCommand {
    private final CommandContext context;

    public DoctorCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "doctor",
                "Diagnoses problems and suggests how to fix them.\nChecks the local load balancer or"
                        + " backend, including ports, seeds, DNS, certificates,"
                        + " applications, clocks and limits. If no process is running, checks whether one could"
                        + " start.",
                "",
                "Example:  scrimp doctor",
                "          scrimp doctor -c scrimp.json || echo 'something is wrong'",
                "",
                "Prints one line per check: ok, ? (could not be checked), warning or FAULT.",
                "Exits with 1 if it finds a fault, and otherwise with 0. Takes up to 8 seconds.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> examine(context.loader().load(flags.request(Optional.empty()))));
    }

    private int examine(LoadedConfig loaded) {
        ProcessSearch search = ProcessSearch.of(loaded);
        Map<String, List<Entry>> findings = new LinkedHashMap<>();
        // Query every local process, because a machine may run both a load balancer and a backend.
        search.all().forEach(process -> findings.put(process.address(), ask(process)));
        if (findings.isEmpty()) {
            findings.put("", offline(loaded, search.places()));
        }
        findings.forEach((address, found) -> {
            if (findings.size() > 1) {
                context.out().println(address);
            }
            print(found);
        });
        return findings.values().stream()
                        .flatMap(List::stream)
                        .anyMatch(finding -> finding.level().equals(Entry.FAULT))
                ? ExitCode.FAILURE
                : ExitCode.OK;
    }

    private static List<Entry> ask(AdminClient process) {
        try {
            AdminClient.Reply reply = process.requireOk(process.get("/api/v1/doctor"));
            return Json.read(reply.json(), Findings.class).checks();
        } catch (JsonProcessingException | IllegalArgumentException e) {
            throw new CommandFailure(process.address() + " is not a load balancer or backend");
        } catch (IOException e) {
            throw new CommandFailure(process.address() + " does not respond; check its log");
        }
    }

    private static List<Entry> offline(LoadedConfig loaded, String places) {
        Role role = role(loaded.config());
        String command = role == Role.BACKEND ? "scrimp backend" : "scrimp lb";
        List<Problem> findings = new ArrayList<>();
        findings.add(DoctorFinding.PROCESS_NOT_RUNNING.of(arg("addresses", places), arg("command", command)));
        findings.addAll(OfflineChecks.of(loaded, role).run());
        return findings.stream().map(Entry::of).toList();
    }

    private static Role role(ScrimpConfig config) {
        boolean offers = !config.backend().applications().isEmpty()
                || config.backend().applicationConfigDir().isPresent();
        return config.role().orElse(offers ? Role.BACKEND : Role.LOAD_BALANCER);
    }

    private void print(List<Entry> findings) {
        PrintWriter out = context.out();
        int width = findings.stream()
                .mapToInt(finding -> finding.check().length())
                .max()
                .orElse(0);
        for (Entry finding : findings) {
            out.println(String.format(
                    Locale.ROOT,
                    "%-7s  %-" + width + "s  %s",
                    label(finding.level()),
                    finding.check(),
                    Problem.sentence("", finding.message(), finding.hint())));
        }
    }

    private static String label(String level) {
        return switch (level) {
            case "ok", "warning" -> level;
            case Entry.FAULT -> "FAULT";
            default -> "?";
        };
    }
}
