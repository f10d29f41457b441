package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.CommandContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Runs the commands of a deploy where the user has typed them. */
interface CommandRunner {
    /** The exit code that shells use for a command that cannot be started. */
    int NOT_STARTED = 127;

    /** @param output the standard output, if it was asked for */
    record Result(int code, String output) {}

    /** Starts a command, whose output goes to the user unless it is {@code captured}. The future never fails. */
    CompletableFuture<Result> start(List<String> command, boolean captured);

    /** Returns whether the user has interrupted the deploy in a way that did not end this process. */
    default boolean isInterrupted() {
        return false;
    }

    /** Returns false if it runs the user's own command whatever it is given. */
    default boolean runsAnyCommand() {
        return true;
    }

    static CommandRunner of(CommandContext context) {
        return HostRelay.find(context).orElseGet(() -> (command, captured) -> startHere(context, command, captured));
    }

    private static CompletableFuture<Result> startHere(CommandContext context, List<String> command, boolean captured) {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        try {
            Process process = (captured
                            ? builder.redirectOutput(ProcessBuilder.Redirect.PIPE)
                                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                            : builder)
                    .start();
            String output = captured ? new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8) : "";
            return process.onExit().thenApply(ended -> new Result(ended.exitValue(), output));
        } catch (IOException e) {
            if (!captured) {
                context.err()
                        .println("scrimp: " + command.get(0) + " cannot be started: "
                                + Objects.requireNonNullElse(e.getCause(), e).getMessage());
                if (Installation.CURRENT == Installation.IMAGE) {
                    context.err().println("scrimp: " + HostRelay.advice());
                }
            }
            return CompletableFuture.completedFuture(new Result(NOT_STARTED, ""));
        }
    }
}
