package io.scrimplb.app.platform.process.program;

import io.scrimplb.io.TimeLimit;
import io.scrimplb.io.UntrustedText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A running child process. The {@code SCRIMP_*} variables are removed from its environment, because they may hold
 * secrets.
 */
public final class Program {
    /** Maximum amount of output that is captured. */
    private static final int MAX_OUTPUT_BYTES = 2_000;

    private static final int MAX_QUOTED_CHARACTERS = 500;

    /** How often the output is read while we wait, so that a full pipe does not block the program. */
    private static final long READ_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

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
    private final ByteArrayOutputStream captured = new ByteArrayOutputStream();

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
            return new Program(String.join(" ", command), builder.start());
        } catch (IOException e) {
            throw new IOException(command.get(0) + " cannot be started: " + e.getMessage(), e);
        }
    }

    /** Starts a program and waits for it; see {@link #finish}. */
    public static String run(List<String> command, Duration limit) throws IOException {
        return start(command).finish(limit);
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
     * @return the beginning of the output, as a single line
     * @throws IOException unless the program exits with status 0 in time; the one-line message includes its output
     */
    public String finish(Duration limit) throws IOException {
        boolean ended = false;
        try {
            closeInput();
            ended = awaitExit(limit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("'" + call + "' was interrupted");
        } finally {
            if (!ended) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        }
        String output = UntrustedText.oneLine(captured.toString(StandardCharsets.UTF_8));
        if (ended && process.exitValue() == 0) {
            return output;
        }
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
            if (!awaitExit(limit)) {
                process.toHandle().destroy();
            }
            return process.waitFor(1, TimeUnit.SECONDS) ? process.exitValue() : 137;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("'" + call + "' was interrupted");
        } finally {
            process.destroyForcibly();
        }
    }

    private void closeInput() {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            // Closing the pipe fails if the program has already exited. Ignore this, because the exit status tells us
            // whether the program succeeded.
        }
    }

    /** Returns whether the program has exited in time. If so, all its output has been read. */
    private boolean awaitExit(Duration limit) throws InterruptedException {
        TimeLimit time = new TimeLimit(limit);
        boolean ended;
        do {
            ended = process.waitFor(Math.min(READ_PAUSE_NANOS, time.nextWait().toNanos()), TimeUnit.NANOSECONDS);
            readAvailable();
        } while (!ended && !time.isOver());
        return ended;
    }

    /** Does not wait for the end of the output, because a child of the program may keep the pipe open indefinitely. */
    private void readAvailable() {
        try {
            InputStream from = process.getInputStream();
            byte[] bytes = from.readNBytes(from.available());
            captured.write(bytes, 0, Math.min(bytes.length, MAX_OUTPUT_BYTES - captured.size()));
        } catch (IOException e) {
            // The program was killed. Keep the output captured so far.
        }
    }
}
