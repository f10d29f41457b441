package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.deploy.DeployStatus;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.app.platform.cli.AdminClient.Reply;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.ProcessApi;
import io.scrimplb.app.platform.cli.Terminal;
import io.scrimplb.app.platform.cli.TextTable;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The CLI's side of a deploy: polls the server until the deploy has finished, prints its progress and runs the user's
 * restart command. The polls also tell the server that the CLI is still alive.
 */
final class DeploySession {
    private static final long POLL_MILLIS = 40;

    /**
     * How long to keep polling an unresponsive server. Waiting longer is pointless, because the server abandons a
     * deploy that gets no polls.
     */
    private static final Duration SILENCE = Duration.ofSeconds(15);

    /** Short, because the user has pressed Ctrl-C, and the deploy also ends without this request. */
    private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(2);

    /** The exit code that shells use for a command that cannot be started. */
    private static final int NOT_STARTED = 127;

    private static final String CLEAR_LINE = "\r\u001b[K";

    /** Maximum width of the progress line, chosen to fit most terminals. */
    private static final int DETAIL_COLUMNS = 70;

    private final CommandContext context;
    private final AdminClient process;
    private final String renewal;
    private final long startNanos = System.nanoTime();
    private DeployStatus status;
    private int shownLines;
    private String shownDetail = "";
    private volatile boolean ended;

    /** @param begun the response to the request that started the deploy */
    DeploySession(CommandContext context, AdminClient process, String resource, JsonNode begun) {
        this.context = context;
        this.process = process;
        this.status = ProcessApi.bind(begun, DeployStatus.class);
        this.renewal = resource + "/renew?id=" + status.id() + "&signal=";
    }

    /**
     * Tracks the deploy until it finishes. A deploy either restarts the application in place or switches it to another
     * target, such as a new port.
     *
     * @param command the command that restarts the application; empty when switching targets
     * @return the exit code
     */
    int follow(List<String> command) throws InterruptedException {
        Terminal.runAtExit(this::abort);
        try {
            awaitChange("alive");
            int code = is(DeployStatus.State.HOLDING) ? run(command) : ExitCode.OK;
            if (is(DeployStatus.State.HOLDING)) {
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
     * Runs the restart command and returns its exit code. Waits for the command even if the deploy fails, because the
     * command is using the terminal.
     */
    private int run(List<String> command) throws InterruptedException {
        context.out().println("running " + String.join(" ", command));
        context.out().flush();
        Process running;
        try {
            running = new ProcessBuilder(command).inheritIO().start();
        } catch (IOException e) {
            context.err()
                    .println("scrimp: " + command.get(0) + " cannot be started: "
                            + Objects.requireNonNullElse(e.getCause(), e).getMessage());
            if (Installation.CURRENT == Installation.IMAGE) {
                context.err()
                        .println(
                                "scrimp: the command runs inside the container of Scrimp LB; to restart the application's containers, leave it out");
            }
            return NOT_STARTED;
        }
        try {
            while (is(DeployStatus.State.HOLDING) && !running.waitFor(1, TimeUnit.SECONDS)) {
                renew("alive");
                show(false);
            }
        } finally {
            running.waitFor();
        }
        if (running.exitValue() != ExitCode.OK) {
            context.err().println("scrimp: " + command.get(0) + " exited with " + running.exitValue());
        } else if (is(DeployStatus.State.WORKING)) {
            // This CLI stopped polling, perhaps because of Ctrl-Z, and the server continued the deploy without us. Wait
            // for the result.
            awaitChange("alive");
        }
        return running.exitValue();
    }

    private void renew(String signal) throws InterruptedException {
        long start = System.nanoTime();
        while (true) {
            try {
                Reply reply = process.send("POST", renewal + signal, "", SILENCE);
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
