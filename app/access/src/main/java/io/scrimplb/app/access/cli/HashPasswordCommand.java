package io.scrimplb.app.access.cli;

import io.scrimplb.app.access.auth.Bcrypt;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** {@code scrimp hash-password}. It takes no password as an argument, which other users and the shell's history would see. */
public record HashPasswordCommand(CommandContext context) {

    public CommandSpec spec() {
        CommandSpec spec = CommandSpecs.create(
                "hash-password",
                "Prints the hash of a password, for the filter auth.",
                "",
                "Without a terminal, it reads the first line of its standard input.",
                "",
                "Example:  scrimp hash-password",
                "          \"filters\": [ { \"auth\": { \"users\": { \"anna\": \"HASH\" } } } ]");
        // This takes whatever arguments somebody writes anyway, so that no error message repeats them.
        PositionalParamSpec arguments = PositionalParamSpec.builder()
                .arity("0..*")
                .type(String[].class)
                .hidden(true)
                .build();
        spec.addPositional(arguments);
        return CommandSpecs.runs(spec, () -> {
            if (arguments.getValue() != null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "other users could see a password among the arguments; run the command without it");
            }
            byte[] password = password();
            if (password.length == 0 || password.length > Bcrypt.MAX_PASSWORD_BYTES) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "the password is " + (password.length == 0 ? "empty" : "too long") + "; use 1 to "
                                + Bcrypt.MAX_PASSWORD_BYTES + " bytes");
            }
            context.out().println(Bcrypt.hash(password));
            return ExitCode.OK;
        });
    }

    private byte[] password() throws IOException {
        Optional<Terminal.Modes> hidden = Terminal.hideInput();
        if (hidden.isEmpty()) {
            return line();
        }
        try (Terminal.Modes restored = hidden.get()) {
            byte[] first = ask("Password: ");
            if (!Arrays.equals(first, ask("Once more: "))) {
                throw new CommandFailure("the two passwords differ; try again");
            }
            return first;
        }
    }

    private byte[] ask(String prompt) throws IOException {
        context.err().print(prompt);
        context.err().flush();
        byte[] typed = line();
        context.err().println();
        return typed;
    }

    /** Bytes, so that the locale of this process changes nothing. Reads little more than a password can have. */
    private static byte[] line() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = System.in.read(); next >= 0 && next != '\n' && line.size() < 1024; next = System.in.read()) {
            if (next != '\r') {
                line.write(next);
            }
        }
        return line.toByteArray();
    }
}
