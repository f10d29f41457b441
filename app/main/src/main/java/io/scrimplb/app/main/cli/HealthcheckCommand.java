package io.scrimplb.app.main.cli;

import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessSearch;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp healthcheck}, which checks whether the local process is ready. */
final class HealthcheckCommand {
    /** Short, because a container's health check must finish within a few seconds. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final CommandContext context;

    HealthcheckCommand(CommandContext context) {
        this.context = context;
    }

    CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "healthcheck",
                "Asks the process on this machine whether it is ready.\nExits with 0 if it is ready, and with 1"
                        + " otherwise.",
                "",
                "Example:  HEALTHCHECK CMD java -jar scrimp-proxy.jar healthcheck");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(spec, () -> check(ProcessSearch.of(context.locate(flags))));
    }

    private int check(ProcessSearch search) {
        List<Answer> answers =
                search.ofFirstRole().stream().map(HealthcheckCommand::ask).toList();
        if (answers.isEmpty()) {
            answers = List.of(new Answer(false, "not ready: no process responds at " + search.places()));
        }
        answers.forEach(answer -> (answer.ready() ? context.out() : context.err()).println(answer.line()));
        return answers.stream().allMatch(Answer::ready) ? ExitCode.OK : ExitCode.FAILURE;
    }

    /**
     * The result of asking one process whether it is ready.
     *
     * @param line the message to print
     */
    private record Answer(boolean ready, String line) {}

    /**
     * Returns the reason that a process gave in its 503 response, formatted for appending to a message. Returns an
     * empty string for any other status.
     */
    private static String reason(AdminClient.Reply reply) {
        return reply.status() == HttpURLConnection.HTTP_UNAVAILABLE
                ? reply.body()
                        .lines()
                        .findFirst()
                        .map(line -> ": " + UntrustedText.printable(line))
                        .orElse("")
                : "";
    }

    /** Requests {@code /readyz}. */
    private static Answer ask(AdminClient process) {
        try {
            AdminClient.Reply reply = process.get("/readyz", TIMEOUT);
            return reply.ok()
                    ? new Answer(true, "ready: " + process.address())
                    : new Answer(
                            false, "not ready: " + process.address() + " answers " + reply.status() + reason(reply));
        } catch (IOException failed) {
            return new Answer(
                    false, "not ready: " + process.address() + " does not respond (" + IoErrorText.text(failed) + ")");
        }
    }
}
