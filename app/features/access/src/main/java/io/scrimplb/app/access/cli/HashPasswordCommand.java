package io.scrimplb.app.access.cli;

import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.PasswordPrompt;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Implements {@code scrimp hash-password}. The password is not accepted as an argument, because it would be visible to
 * other users and in the shell history.
 */
public final class HashPasswordCommand {
    private final CommandContext context;

    public HashPasswordCommand(CommandContext context) {
        this.context = context;
    }

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "hash-password",
                "Prints the hash of a password, for the auth filter.",
                "",
                "If there is no terminal, the password is the first line of standard input.",
                "",
                "Example:  scrimp hash-password",
                "          password: anna:HASH");
        // Reject arguments ourselves instead of leaving that to picocli. Its error message would echo the argument,
        // which is probably a password.
        PositionalParamSpec arguments = PositionalParamSpec.builder()
                .arity("0..*")
                .type(String[].class)
                .hidden(true)
                .build();
        spec.addPositional(arguments);
        return CommandSpecs.setAction(spec, () -> {
            if (arguments.getValue() != null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "a password on the command line is visible to other users; omit the password, and"
                                + " the command will prompt for it");
            }
            context.out().println(new PasswordPrompt(context).hash("Password: "));
            return ExitCode.OK;
        });
    }
}
