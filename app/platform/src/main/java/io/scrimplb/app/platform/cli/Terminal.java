package io.scrimplb.app.platform.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Changes the modes of the terminal on standard input, with the standard Unix program {@code stty}. Stateless. */
public final class Terminal {

    private Terminal() {}

    /** Restores the previous terminal modes when closed. */
    public interface Modes extends AutoCloseable {
        @Override
        void close() throws IOException;
    }

    /**
     * Disables echo until the returned object is closed or the process exits. Returns empty if standard input is not a
     * terminal.
     */
    public static Optional<Modes> hideInput() throws IOException {
        String saved;
        try {
            saved = stty("-g").strip();
        } catch (IOException noTerminal) {
            return Optional.empty();
        }
        Modes modes = () -> stty(saved);
        runAtExit(() -> {
            try {
                modes.close();
            } catch (IOException e) {
                // The terminal is gone.
                return;
            }
        });
        stty("-echo");
        return Optional.of(modes);
    }

    /** Registers a task to run when the process exits, including on Ctrl-C or a terminal hangup. */
    public static void runAtExit(Runnable task) {
        Runtime.getRuntime().addShutdownHook(new Thread(task, "scrimp-terminal-exit"));
    }

    private static String stty(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("stty"));
        command.addAll(Arrays.asList(arguments));
        Process process = new ProcessBuilder(command)
                .redirectInput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        try {
            if (process.waitFor() != 0) {
                throw new IOException("stty " + String.join(" ", arguments) + " failed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
        return output;
    }
}
