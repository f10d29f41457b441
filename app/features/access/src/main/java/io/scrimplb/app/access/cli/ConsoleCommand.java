package io.scrimplb.app.access.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.access.api.SessionResources;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import java.util.Map;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Implements {@code scrimp console}, which prints a login link for the console. */
public final class ConsoleCommand {
    private final CommandContext context;

    public ConsoleCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "console",
                "Prints a link that opens the console and logs in.",
                "",
                "Examples:  scrimp console",
                "           scrimp console --role viewer",
                "",
                "The link works once and expires in ten minutes. The session lasts a week;",
                "'scrimp token list' shows it, and 'scrimp revoke' ends it.");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        OptionSpec role = CommandSpecs.text(
                spec, "--role", "ROLE", "operator or viewer. Default: operator", ConsoleCommand::role);
        BooleanSupplier json = CommandSpecs.flag(spec, "Prints JSON", "--json");
        return CommandSpecs.setAction(spec, () -> {
            var request = new SessionResources.LinkRequest(CommandSpecs.value(role));
            JsonNode link = context.loadBalancer(flags).post(SessionResources.TICKETS, request);
            if (json.getAsBoolean()) {
                context.out().println(link.toPrettyString());
            } else {
                print(ProcessApi.bind(link, SessionResources.Link.class));
            }
            return ExitCode.OK;
        });
    }

    private static String role(String text) {
        if (!text.equals(Access.OPERATE.role()) && !text.equals(Access.READ.role())) {
            throw new IllegalArgumentException("use operator or viewer");
        }
        return text;
    }

    /**
     * Prints the link to standard output, and notes on how to use it to standard error. The notes are printed even
     * without a terminal, because a user who runs {@code ssh HOST scrimp console} needs them too.
     */
    private void print(SessionResources.Link link) {
        context.out().println(link.url());
        context.out().flush();
        link.note().ifPresent(note -> context.err().println("Note: " + note));
        if (link.ticket().isPresent()) {
            context.printHint("\nThe link works once and expires in ten minutes.");
        }
        link.sshForward()
                .ifPresent(ports -> context.err()
                        .println("To open the link on another computer, first start an SSH tunnel there:  ssh -L "
                                + QuotedText.forShell(ports) + " " + QuotedText.forShell(sshTarget())));
    }

    /**
     * Guesses the {@code user@host} for reaching this machine over SSH. The host is a placeholder if {@code
     * SSH_CONNECTION} is not set, for example because sudo removed it.
     */
    private static String sshTarget() {
        Map<String, String> environment = System.getenv();
        String[] connection = environment.getOrDefault("SSH_CONNECTION", "").split(" ", -1);
        // The image's user does not exist on the host.
        String user = Installation.CURRENT == Installation.IMAGE ? "USER" : System.getProperty("user.name");
        return environment.getOrDefault("SUDO_USER", user) + "@"
                + (connection.length == 4 ? connection[2] : "THIS-MACHINE");
    }
}
