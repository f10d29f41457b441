package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.seed.io.IoErrorText;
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
 * Writes lines to a target that may fail for a while. Lines are dropped then, and the target is tried again every
 * {@link #RETRY}. Logs one message when it fails and one when it works again. Not thread-safe.
 */
final class LineWriter {
    static final Duration RETRY = Duration.ofSeconds(5);

    /** Any thread may read it. */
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

    /** Writes whole lines at once. Those that cannot be written are {@link #lost}. */
    void write(byte[] lines, int offset, int length) {
        if (!open()) {
            lose(lines, offset, length);
            return;
        }
        try {
            OutputStream stream = Objects.requireNonNull(out);
            if (cutLine) {
                // The last write may have ended in the middle of a line, for example on a full disk.
                stream.write('\n');
                cutLine = false;
            }
            stream.write(lines, offset, length);
            works();
            if (target.isFull()) {
                close();
            }
        } catch (IOException e) {
            cutLine = true;
            lose(lines, offset, length);
            fails(e);
        }
    }

    private void lose(byte[] lines, int offset, int length) {
        int count = 0;
        for (int i = offset; i < offset + length; i++) {
            count += lines[i] == '\n' ? 1 : 0;
        }
        lost.addAndGet(count);
    }

    /** Lines that could not be written, since the start. Any thread may call this. */
    long lost() {
        return lost.get();
    }

    /** Opens the target unless it is open. Called at the start too, so that a wrong path is logged at once. */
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
                // After a write that has failed, only a write shows that it works again.
                problems.set(List.of());
            }
            return true;
        } catch (IOException e) {
            fails(e);
            return false;
        }
    }

    private void works() {
        if (failed) {
            failed = false;
            problems.set(List.of());
            log.info("access log: {} can be written again; {} lines were lost", target.name(), lost() - lostBefore);
            lostBefore = lost();
        }
    }

    private void fails(IOException cause) {
        close();
        retryAt = nanoTime.getAsLong() + RETRY.toNanos();
        problems.set(List.of(MonitoringProblem.ACCESS_LOG_NOT_WRITTEN.of(target.name(), IoErrorText.text(cause))));
        if (!failed) {
            failed = true;
            log.warn(
                    "access log: {} cannot be written: {}; lines are dropped until it is writable again",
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
