package io.scrimplb.app.platform.process.program;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A running child process. The {@code SCRIMP_*} variables are removed from its environment, because they may hold
 * secrets.
 */
public final class Program {
    /** Maximum amount of output that is captured. */
    private static final int MAX_OUTPUT_BYTES = 2_000;

    private static final int MAX_QUOTED_CHARACTERS = 500;

    /** Thrown if a program exits with a status other than 0. */
    public static final class ExitException extends IOException {
        private static final long serialVersionUID = 1;

        private final int status;

        private ExitException(String message, int status) {
            super(message);
            this.status = status;
        }

        public int status() {
            return status;
        }
    }

    private final String call;
    private final Process process;
    private final StringBuffer captured = new StringBuffer();
    private final CompletableFuture<Boolean> outputEnded = new CompletableFuture<>();

    private Program(String call, Process process) {
        this.call = call;
        this.process = process;
    }

    /**
     * Starts a program.
     *
     * @throws IOException with a one-line message if the program cannot be started
     */
    public static Program start(List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(key -> key.startsWith("SCRIMP_"));
        try {
            Program program = new Program(String.join(" ", command), builder.start());
            var unused = Worker.runOnce("program", program::read).thenRun(() -> program.outputEnded.complete(true));
            return program;
        } catch (IOException e) {
            throw new IOException(command.get(0) + " cannot be started: " + e.getMessage(), e);
        }
    }

    /** Starts a program and waits for it; see {@link #finish}. */
    public static void run(List<String> command, Duration limit) throws IOException {
        start(command).finish(limit);
    }

    /**
     * Like {@link #run}, but also waits for the end of the output, which a background job of the program would keep open.
     *
     * @return the beginning of the output, as a single line
     */
    public static String outputOf(List<String> command, Duration limit) throws IOException {
        Program program = start(command);
        program.finish(limit);
        return program.awaitOutput(limit);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Writes a line to the program's standard input. */
    public void say(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    /**
     * Closes the program's input and waits for it to exit. On timeout, the program and its descendants are killed.
     *
     * @throws IOException unless the program exits with status 0 in time; the one-line message includes its output
     */
    public void finish(Duration limit) throws IOException {
        TimeLimit time = new TimeLimit(limit);
        boolean ended = false;
        try {
            closeInput();
            do {
                ended = process.waitFor(time.nextWait().toNanos(), TimeUnit.NANOSECONDS);
            } while (!ended && !time.isOver());
        } catch (InterruptedException e) {
            throw interrupted();
        } finally {
            if (!ended) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        }
        if (ended && process.exitValue() == 0) {
            return;
        }
        String output = awaitOutput(time.left());
        String message = "'" + call + "' "
                + (ended
                        ? "exited with status " + process.exitValue()
                        : "did not finish within " + limit.toSeconds() + " s")
                + (output.isEmpty()
                        ? ""
                        : ": " + output.substring(0, Math.min(output.length(), MAX_QUOTED_CHARACTERS)));
        throw ended ? new ExitException(message, process.exitValue()) : new IOException(message);
    }

    /**
     * Waits for the program to exit, sending SIGTERM on timeout. Returns the exit status, or 137 if the program had to
     * be killed.
     */
    public int stopAfter(Duration limit) throws IOException {
        closeInput();
        try {
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                process.toHandle().destroy();
            }
            return process.waitFor(1, TimeUnit.SECONDS) ? process.exitValue() : 137;
        } catch (InterruptedException e) {
            throw interrupted();
        } finally {
            process.destroyForcibly();
        }
    }

    private String awaitOutput(Duration limit) {
        TimeLimit.awaitOrElse(outputEnded, limit, false);
        return UntrustedText.oneLine(captured.toString());
    }

    private InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("'" + call + "' was interrupted");
    }

    private void closeInput() {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            // Closing the pipe fails if the program has already exited. Ignore this, because the exit status tells us
            // whether the program succeeded.
        }
    }

    /** Reads to the end, so that the program is never blocked by a full pipe. */
    private void read() {
        byte[] buffer = new byte[1024];
        try (InputStream from = process.getInputStream()) {
            for (int read = from.read(buffer); read >= 0; read = from.read(buffer)) {
                int kept = Math.min(read, MAX_OUTPUT_BYTES - captured.length());
                if (kept > 0) {
                    captured.append(new String(buffer, 0, kept, StandardCharsets.UTF_8));
                }
            }
        } catch (IOException e) {
            // The program was killed. Keep the output captured so far.
        }
    }
}
