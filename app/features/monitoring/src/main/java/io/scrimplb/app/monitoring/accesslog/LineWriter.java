package io.scrimplb.app.monitoring.accesslog;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes lines to a target that may be temporarily unavailable. During a failure, lines are dropped and the target is
 * retried every {@link #RETRY}. The failure and the recovery are each logged once. Not thread-safe.
 */
final class LineWriter {
    static final Duration RETRY = Duration.ofSeconds(5);

    /** The current write error, if any. May be read from any thread. */
    final Problems problems = new Problems();

    private final LogTarget target;
    private final LongSupplier nanoTime;
    private final Logger log;
    private final AtomicLong lost = new AtomicLong();
    private @Nullable OutputStream out;
    private boolean failed;
    private boolean cutLine;
    private long retryAt;
    private long lostBefore;

    LineWriter(LogTarget target, LongSupplier nanoTime, Logger log) {
        this.target = target;
        this.nanoTime = nanoTime;
        this.log = log;
    }

    /** Writes a batch of complete lines. Lines that cannot be written are counted as {@link #lost}. */
    void write(byte[] lines, int offset, int length) {
        if (!open()) {
            lose(lines, offset, length);
            return;
        }
        try {
            OutputStream stream = Objects.requireNonNull(out);
            if (cutLine) {
                // Start a new line, because the previous write failed and may have left a partial line, for example on
                // a full disk.
                stream.write('\n');
                cutLine = false;
            }
            stream.write(lines, offset, length);
            recordSuccess();
            if (target.isFull()) {
                close();
            }
        } catch (IOException e) {
            cutLine = true;
            lose(lines, offset, length);
            recordFailure(e);
        }
    }

    private void lose(byte[] lines, int offset, int length) {
        int count = 0;
        for (int i = offset; i < offset + length; i++) {
            count += lines[i] == '\n' ? 1 : 0;
        }
        lost.addAndGet(count);
    }

    /** Returns the number of lines that could not be written since startup. May be called from any thread. */
    long lost() {
        return lost.get();
    }

    /**
     * Opens the target if necessary, and returns whether it is open. Also called at startup, so that a wrong path is
     * logged immediately.
     */
    boolean open() {
        if (out != null) {
            return true;
        }
        if (failed && nanoTime.getAsLong() - retryAt < 0) {
            return false;
        }
        try {
            out = target.open();
            if (!cutLine) {
                // A successful open clears an earlier open error. Only a successful write can clear a write error.
                problems.set(List.of());
            }
            return true;
        } catch (IOException e) {
            recordFailure(e);
            return false;
        }
    }

    private void recordSuccess() {
        if (failed) {
            failed = false;
            problems.set(List.of());
            log.info("access log: {} can be written again; {} lines were lost", target.name(), lost() - lostBefore);
            lostBefore = lost();
        }
    }

    private void recordFailure(IOException cause) {
        close();
        retryAt = nanoTime.getAsLong() + RETRY.toNanos();
        problems.set(List.of(MonitoringProblem.ACCESS_LOG_NOT_WRITTEN.of(
                arg("file", target.name()), arg("error", IoErrorText.text(cause)))));
        if (!failed) {
            failed = true;
            log.warn(
                    "access log: {} cannot be written ({}); lines are dropped until it is writable again",
                    target.name(),
                    IoErrorText.text(cause));
        }
    }

    /** Closes the target and opens it again, after the file was rotated. */
    void reopen() {
        close();
        retryAt = nanoTime.getAsLong();
        open();
    }

    void close() {
        OutputStream stream = out;
        out = null;
        if (stream != null) {
            try {
                stream.close();
            } catch (IOException e) {
                log.debug("closing {}", target.name(), e);
            }
        }
    }
}
