package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.deploy.DeployStatus;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.AdminClient.Reply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.Terminal;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.TimeLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The CLI's side of a deploy: polls the server until the deploy has finished, prints its progress and runs the user's
 * restart command. The polls also tell the server that the CLI is still alive.
 */
final class DeploySession {
    private static final long POLL_MILLIS = 40;

    private static final Duration COMMAND_POLL = Duration.ofSeconds(1);

    /**
     * How long to keep polling an unresponsive server. Waiting longer is pointless, because the server abandons a
     * deploy that gets no polls.
     */
    private static final Duration SILENCE = Duration.ofSeconds(15);

    /** Short, because the user has pressed Ctrl-C, and the deploy also ends without this request. */
    private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(2);

    private static final String CLEAR_LINE = "\r\u001b[K";

    /** Maximum width of the progress line, chosen to fit most terminals. */
    private static final int DETAIL_COLUMNS = 70;

    private final CommandContext context;
    private final CommandRunner runner;
    private final AdminClient process;
    private final String renewal;
    private final long startNanos = System.nanoTime();
    private volatile DeployStatus status;
    private int shownLines;
    private String shownDetail = "";
    private volatile boolean ended;

    /** @param begun the response to the request that started the deploy */
    DeploySession(CommandContext context, CommandRunner runner, AdminClient process, String resource, JsonNode begun) {
        this.runner = runner;
        this.context = context;
        this.process = process;
        this.status = ProcessApi.bind(begun, DeployStatus.class);
        this.renewal = resource + "/renew?id=" + status.id() + "&signal=";
    }

    /**
     * Tracks the deploy until it finishes. A deploy either restarts the application in place or switches it to another
     * target, such as a new port.
     *
     * @param commands restart the application, or create its new containers; empty when switching targets
     * @return the exit code
     */
    int follow(List<List<String>> commands) throws InterruptedException {
        Terminal.runAtExit(this::abort);
        try {
            awaitChange("alive");
            int code = ExitCode.OK;
            for (List<String> command : commands) {
                code = code == ExitCode.OK && awaitsCommand() ? run(command) : code;
            }
            if (awaitsCommand() || is(DeployStatus.State.WORKING)) {
                // The state is WORKING if this CLI has stopped polling, perhaps because of Ctrl-Z.
                awaitChange(code == ExitCode.OK ? "succeeded" : "failed");
            }
            if (is(DeployStatus.State.FAILED)) {
                List<String> lines = status.lines();
                throw new CommandFailure(code == ExitCode.OK ? ExitCode.FAILURE : code, lines.get(lines.size() - 1));
            }
            return code;
        } finally {
            ended = true;
            showDetail("");
        }
    }

    /**
     * Polls the deploy's status and prints its progress. Returns when the deploy has either ended or paused to let this
     * session run the user's restart command.
     */
    private void awaitChange(String signal) throws InterruptedException {
        while (true) {
            renew(signal);
            show(true);
            if (!is(DeployStatus.State.WORKING)) {
                return;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /**
     * Runs a command and returns its exit code. Waits for the command even if the deploy fails, because the command is
     * using the terminal.
     */
    private int run(List<String> command) throws InterruptedException {
        CompletableFuture<CommandRunner.Result> running = announceAndStart(context, runner, command);
        try {
            while (awaitsCommand() && TimeLimit.awaitOrElse(running.thenApply(result -> false), COMMAND_POLL, true)) {
                renew("alive");
                show(false);
            }
        } finally {
            running.join();
        }
        int code = running.join().code();
        if (code != ExitCode.OK) {
            context.err().println("scrimp: " + command.get(0) + " exited with " + code);
        }
        return code;
    }

    static CompletableFuture<CommandRunner.Result> announceAndStart(
            CommandContext context, CommandRunner runner, List<String> command) {
        context.out().println("running " + String.join(" ", command));
        context.out().flush();
        return runner.start(command, false);
    }

    private boolean awaitsCommand() {
        return is(DeployStatus.State.HOLDING) || is(DeployStatus.State.READY);
    }

    private void renew(String signal) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            try {
                Reply reply =
                        process.send("POST", renewal + (runner.isInterrupted() ? "aborted" : signal), "", SILENCE);
                if (!reply.ok()) {
                    throw lost(reply.text());
                }
                status = ProcessApi.bind(reply.json(), DeployStatus.class);
                return;
            } catch (IOException e) {
                if (System.nanoTime() - start > SILENCE.toNanos()) {
                    throw lost(process.address() + " does not respond (" + IoErrorText.text(e) + ")");
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
    }

    private static CommandFailure lost(String why) {
        return new CommandFailure("the result of the deploy is unknown: " + why
                + "; do not stop any version until 'scrimp status' shows which one is serving");
    }

    /**
     * Aborts an unfinished deploy when the CLI exits. Otherwise, the deploy would continue until the server notices
     * that the CLI has stopped polling.
     */
    private void abort() {
        if (!ended) {
            if (is(DeployStatus.State.READY)) {
                // The command could otherwise start a container after the deploy has stopped keeping it from visitors.
                ProcessHandle.current().descendants().forEach(ProcessHandle::destroy);
            }
            try {
                process.send("POST", renewal + "aborted", "", ABORT_TIMEOUT);
                context.err()
                        .println(
                                "\nscrimp: interrupted; any requests waiting for the restart will be forwarded as soon"
                                        + " as the application responds. If a move to a new target has begun, it will be completed");
            } catch (IOException e) {
                context.err().println("\nscrimp: interrupted; the deploy will end automatically in a moment");
            }
            context.err().flush();
        }
    }

    private boolean is(DeployStatus.State state) {
        return status.state() == state;
    }

    /**
     * Prints any new status lines.
     *
     * @param withDetail whether the last terminal line may be used to display progress
     */
    private void show(boolean withDetail) {
        List<String> lines = status.lines();
        // If the deploy failed, the last line is the error message. Skip it here; it goes to standard error instead.
        for (int end = lines.size() - (is(DeployStatus.State.FAILED) ? 1 : 0); shownLines < end; shownLines++) {
            showDetail("");
            context.out().println(lines.get(shownLines));
        }
        String detail = status.detail();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
        showDetail(
                withDetail && !detail.isEmpty() ? TextTable.cut("  " + seconds + " s  " + detail, DETAIL_COLUMNS) : "");
        context.out().flush();
    }

    private void showDetail(String text) {
        if (!text.equals(shownDetail) && context.interactive().getAsBoolean()) {
            context.out().print(CLEAR_LINE + text);
            context.out().flush();
            shownDetail = text;
        }
    }
}
