package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.api.UserResource;
import io.scrimplb.app.hosting.edit.UserRemoval;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ConfigFlags;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Implements {@code scrimp remove-user}. */
public final class RemoveUserCommand {
    private final CommandContext context;

    public RemoveUserCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "remove-user",
                "Takes a user out of all applications, and ends their sessions.",
                "",
                "Examples:  scrimp remove-user anna",
                "           scrimp remove-user anna@example.com",
                "",
                "Run it on a load balancer. It lists the labels and files that it cannot edit.",
                "An application that loses its last user admits nobody.",
                "Exit code 1 means that the user may still get in; the message says where.");
        Supplier<String> named = CommandSpecs.argument(spec, "NAME|EMAIL", "The user");
        ConfigFlags flags = new ConfigFlags(spec).withProcessAddress();
        return CommandSpecs.setAction(
                spec,
                () -> run(
                        named.get().strip(),
                        ApplicationCommands.search(context, flags).all()));
    }

    private int run(String user, List<AdminClient> processes) {
        if (user.isEmpty()) {
            throw new CommandFailure(ExitCode.USAGE, "give the name or the e-mail address of the user");
        }
        String path = UserResource.PATH + "/" + ProcessApi.encoded(user);
        List<String> remaining = new ArrayList<>();
        boolean reachedBalancer = false;
        for (AdminClient client : processes) {
            ProcessApi process = new ProcessApi(client);
            JsonNode answer = process.deleteIfThere(path)
                    .orElseThrow(() -> new CommandFailure(process.address() + " runs an older version; restart it"));
            report(QuotedText.line(user), ProcessApi.bind(answer, UserRemoval.Result.class), remaining);

            Optional<JsonNode> ended = process.deleteIfThere(path + "/sessions");
            reachedBalancer |= ended.isPresent();
            ended.ifPresent(this::reportSessions);
        }
        if (!reachedBalancer) {
            remaining.add("other machines and the sessions are unchanged; run this command on a load balancer too");
        }
        if (!remaining.isEmpty()) {
            throw new CommandFailure(QuotedText.line(user) + " may still get in: " + String.join(". ", remaining));
        }
        return ExitCode.OK;
    }

    private void report(String user, UserRemoval.Result result, List<String> remaining) {
        result.changed().forEach(place -> context.out().println("removed " + user + " from " + place));
        if (result.changed().stream().anyMatch(ExportCommands::isOutsideFiles)) {
            context.noteSavedOutsideFiles();
        }
        if (result.changed().isEmpty()
                && result.stillNamed().isEmpty()
                && result.failures().isEmpty()) {
            context.out().println("no application names " + user);
        }
        result.stillNamed().forEach(place -> context.out().println("still named by " + place + "; edit that too"));
        remaining.addAll(result.failures());
        if (!result.unchecked().isEmpty()) {
            context.out()
                    .println("not checked, because they are away or removed: " + String.join(", ", result.unchecked())
                            + ". If one of them returns, run this again");
        }
        if (!result.stillAdmitted().isEmpty()) {
            remaining.add(
                    String.join(", ", result.stillAdmitted())
                            + " still admit the name or its domain; edit their lists, or remove the user at the login provider");
        }
    }

    private void reportSessions(JsonNode sessions) {
        context.out()
                .println("ended the login sessions (" + sessions.path("message").asText() + ")");
        context.printHint(
                "A login that admits a group or all accounts admits the user until its provider refuses them");
    }
}
