package io.scrimplb.app.hosting.cli;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IoErrorText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Runs commands on the host of the container in which this process runs. The script {@code on-host} has started this
 * process with {@code docker exec}, and is at the other end of its standard input and output.
 *
 * <p>A request is a line of the marker, {@code run} or {@code capture}, and the command for a shell in Base64. The reply is
 * any captured output, and then a line of the marker and the exit code. The script chooses the marker at random, so
 * that a container's output cannot look like a request.
 */
final class HostRelay implements CommandRunner {
    private static final String MARKER = "SCRIMPLB_RELAY";

    private final CommandContext context;
    private final String marker;
    private volatile CompletableFuture<Result> pending = new CompletableFuture<>();
    private volatile boolean interrupted;

    private HostRelay(CommandContext context, String marker) {
        this.context = context;
        this.marker = marker;
    }

    static Optional<CommandRunner> find(CommandContext context) {
        return Optional.ofNullable(System.getenv(MARKER)).map(marker -> {
            HostRelay relay = new HostRelay(context, marker);
            Worker.named("host-relay").execute(relay::readReplies);
            return relay;
        });
    }

    /** Returns whether a command that needs the host's Docker would be run inside the container. */
    static boolean isMissing() {
        return Installation.CURRENT == Installation.IMAGE && System.getenv(MARKER) == null;
    }

    static String advice() {
        return "the command would run inside the container of Scrimp LB. Install 'scrimp' on the host, remove any alias of that name, and try again:"
                + " sudo docker cp CONTAINER:/usr/share/scrimplb/on-host /usr/local/bin/scrimp, where CONTAINER is scrimp-lb-1 with our Compose file";
    }

    @Override
    public CompletableFuture<Result> start(List<String> command, boolean captured) {
        CompletableFuture<Result> reply = new CompletableFuture<>();
        pending = reply;
        // QuotedText.forShell is for display, and would change a line break.
        String script = command.stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        context.out()
                .println(marker
                        + (captured ? " capture " : " run ")
                        + Base64.getEncoder().encodeToString(script.getBytes(StandardCharsets.UTF_8)));
        context.out().flush();
        if (interrupted) {
            reply.complete(new Result(ExitCode.FAILURE, ""));
        }
        return reply;
    }

    @Override
    public boolean runsAnyCommand() {
        return "yes".equals(System.getenv(MARKER + "_TRUSTED"));
    }

    @Override
    public boolean isInterrupted() {
        return interrupted;
    }

    private void readReplies() {
        StringBuilder output = new StringBuilder();
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.startsWith(marker + " ")) {
                    pending.complete(
                            new Result(Integer.parseInt(line.substring(marker.length() + 1)), output.toString()));
                    output.setLength(0);
                } else {
                    output.append(line).append('\n');
                }
            }
        } catch (IOException gone) {
            context.err().println("scrimp: the connection to the host has ended: " + IoErrorText.text(gone));
        } finally {
            interrupted = true;
            pending.complete(new Result(ExitCode.FAILURE, ""));
        }
    }
}
