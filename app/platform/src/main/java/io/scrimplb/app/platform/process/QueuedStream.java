package io.scrimplb.app.platform.process;

import io.scrimplb.io.TimeLimit;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A stream whose writers never wait for its reader. A pipe that nobody reads, or a terminal after Ctrl-S, would
 * otherwise stop each event loop at its next log line. A worker passes the lines on. Those that do not fit into the queue
 * are dropped, and a line in their place says how many. Thread-safe.
 */
public final class QueuedStream extends PrintStream {
    /** About 2,000 log lines. The line that fills the queue may take as much again. */
    static final int MAX_QUEUED_BYTES = 256 << 10;

    private final Lines lines;

    QueuedStream(PrintStream target, Worker worker) {
        this(new Lines(target, worker));
    }

    private QueuedStream(Lines lines) {
        super(lines, true, StandardCharsets.UTF_8);
        this.lines = lines;
    }

    /** Queues standard output and standard error from now on. A command that must print everything does not call this. */
    public static void install() {
        System.setOut(new QueuedStream(System.out, Worker.named("stdout")));
        System.setErr(new QueuedStream(System.err, Worker.named("stderr")));
    }

    /** Waits for the lines of the installed streams to be written, if there are any. Call this before the process exits. */
    public static void awaitInstalled(Duration limit) {
        for (PrintStream stream : List.of(System.err, System.out)) {
            if (stream instanceof QueuedStream queued) {
                var unused = queued.awaitWritten(limit);
            }
        }
    }

    /** Returns whether the lines so far were written in time. */
    boolean awaitWritten(Duration limit) {
        CompletableFuture<Boolean> written = lines.worker.submit(() -> {
            lines.pass();
            return true;
        });
        return TimeLimit.awaitOrElse(written, limit, false);
    }

    private static final class Lines extends OutputStream {
        private final PrintStream target;
        private final Worker worker;

        // Guarded by this.
        private ByteArrayOutputStream queue = new ByteArrayOutputStream();
        private long droppedLines;
        private boolean isAtLineStart = true;
        private boolean dropsLine;
        private boolean isScheduled;

        Lines(PrintStream target, Worker worker) {
            this.target = target;
            this.worker = worker;
        }

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
            int start = offset;
            for (int i = offset; i < offset + length; i++) {
                if (bytes[i] == '\n' || i == offset + length - 1) {
                    addPartOfLine(bytes, start, i + 1 - start);
                    start = i + 1;
                }
            }
            try {
                if (!isScheduled) {
                    worker.execute(this::pass);
                    isScheduled = true;
                }
            } catch (OutOfMemoryError noThread) {
                // The next line tries again.
            }
        }

        private void addPartOfLine(byte[] bytes, int offset, int length) {
            if (isAtLineStart) {
                dropsLine = queue.size() >= MAX_QUEUED_BYTES;
            }
            dropsLine |= queue.size() + length > 2 * MAX_QUEUED_BYTES;
            try {
                if (!dropsLine) {
                    queue.write(bytes, offset, length);
                }
            } catch (OutOfMemoryError e) {
                dropsLine = true;
            }
            isAtLineStart = bytes[offset + length - 1] == '\n';
            if (dropsLine && isAtLineStart) {
                droppedLines++;
            }
        }

        private void pass() {
            byte[] batch;
            long dropped;
            synchronized (this) {
                isScheduled = false;
                batch = queue.toByteArray();
                queue = new ByteArrayOutputStream();
                dropped = droppedLines;
                droppedLines = 0;
            }
            target.write(batch, 0, batch.length);
            if (dropped > 0) {
                target.println((batch.length > 0 && batch[batch.length - 1] != '\n' ? "\n" : "") + "scrimp: " + dropped
                        + " lines were dropped here, because this output was not read fast enough");
            }
            target.flush();
        }
    }
}
