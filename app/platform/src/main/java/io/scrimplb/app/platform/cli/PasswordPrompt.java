package io.scrimplb.app.platform.cli;

import io.scrimplb.app.platform.config.settings.PasswordHashes;
import io.scrimplb.io.Utf8Text;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * Prompts for a new password. Passwords are never accepted as arguments, because arguments are visible to other users
 * and in the shell history.
 */
public final class PasswordPrompt {
    private final CommandContext context;

    public PasswordPrompt(CommandContext context) {
        this.context = context;
    }

    /**
     * Reads a password and returns its bcrypt hash. At a terminal, the user must type the password twice. Otherwise,
     * one line is read from standard input.
     *
     * @throws CommandFailure if the password is empty or too long, or if the confirmation does not match
     */
    public String hash(String prompt) throws IOException {
        byte[] password = password(prompt);
        if (password.length == 0 || password.length > PasswordHashes.MAX_PASSWORD_BYTES) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the password is " + (password.length == 0 ? "empty" : "too long") + "; use 1 to "
                            + PasswordHashes.MAX_PASSWORD_BYTES + " bytes");
        }
        return PasswordHashes.hash(password);
    }

    private byte[] password(String prompt) throws IOException {
        Optional<Terminal.Modes> hidden = Terminal.hideInput();
        if (hidden.isEmpty()) {
            return line();
        }
        try (Terminal.Modes restored = hidden.get()) {
            byte[] first = ask(prompt);
            if (!Arrays.equals(first, ask("Once more: "))) {
                throw new CommandFailure("the passwords do not match; try again");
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

    /**
     * Reads a line of limited length from standard input. It is read as bytes, so that the result does not depend on
     * the locale.
     */
    private static byte[] line() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = System.in.read(); next >= 0 && next != '\n' && line.size() < 1024; next = System.in.read()) {
            if (next != '\r') {
                line.write(next);
            }
        }
        try {
            return Utf8Text.decode(line.toByteArray()).getBytes(StandardCharsets.UTF_8);
        } catch (Utf8Text.NotUtf8Exception e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the password is not in UTF-8, which browsers send; set the terminal or the file to UTF-8");
        }
    }
}
