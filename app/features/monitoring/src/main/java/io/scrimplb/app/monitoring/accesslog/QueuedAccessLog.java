package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.config.AccessLogConfig;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An asynchronous access log. Each event loop appends lines to its own queue, so it never waits for another loop or for
 * the disk. A background thread writes the lines in batches. If the queues are full, lines are dropped and counted.
 * Thread-safe.
 */
public final class QueuedAccessLog implements AccessLog, AutoCloseable {
    /**
     * Maximum number of queued bytes, not counting the buffer that each event loop is still filling. Limiting the
     * number of lines would not be enough, because clients can make lines long.
     */
    static final long MAX_WAITING_BYTES = 8L << 20;

    /** Maximum delay before a line is written, unless the disk is slow. */
    private static final Duration PERIOD = Duration.ofMillis(200);

    private static final Logger log = LoggerFactory.getLogger(QueuedAccessLog.class);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

    /** How often the thread checks whether lines were dropped. */
    private static final Duration OVERFLOW_CHECK_PERIOD = Duration.ofSeconds(1);

    /** The per-thread state needed for logging. */
    private record Producer(LineFormat format, LineBuffer line, LineQueue queue) {}

    private final Supplier<LineFormat> formats;
    private final LineWriter writer;
    private final Thread thread;
    private final ThreadLocal<Producer> producers = ThreadLocal.withInitial(this::producer);
    private final List<LineQueue> queues = new CopyOnWriteArrayList<>();
    private final AtomicLong waiting = new AtomicLong();
    private final LongAdder overflowed = new LongAdder();
    private volatile boolean reopen;
    private volatile boolean closed;
    private boolean overflowing;
    private long overflowedBefore;
    private long checkedAt = System.nanoTime();

    /** @param formats creates a formatter for each thread that logs */
    QueuedAccessLog(Supplier<LineFormat> formats, LineWriter writer) {
        this.formats = formats;
        this.writer = writer;
        this.thread = new Thread(this::run, "scrimp-access-log");
        this.thread.setDaemon(true);
    }

    /**
     * Creates the configured log without starting it, or returns empty if logging is off. {@code labels} maps an
     * endpoint address to its display name.
     */
    public static Optional<QueuedAccessLog> of(AccessLogConfig config, UnaryOperator<String> labels) {
        return switch (config.format()) {
            case OFF -> Optional.empty();
            case JSON -> Optional.of(new QueuedAccessLog(() -> new JsonLineFormat(labels), writer(config)));
            case COMBINED -> Optional.of(new QueuedAccessLog(CombinedLineFormat::new, writer(config)));
        };
    }

    private static LineWriter writer(AccessLogConfig config) {
        LogTarget target = config.file()
                .<LogTarget>map(file -> new RotatedFile(file, config.maxBytes(), config.keep()))
                .orElseGet(LogTarget::stdout);
        return new LineWriter(target, System::nanoTime, log);
    }

    /**
     * Opens the log file and starts the writer thread. If opening fails, the writer logs a warning and retries later.
     */
    public QueuedAccessLog start() {
        writer.open();
        thread.start();
        return this;
    }

    private Producer producer() {
        LineQueue queue = new LineQueue(waiting, MAX_WAITING_BYTES, this::wake);
        queues.add(queue);
        return new Producer(formats.get(), new LineBuffer(), queue);
    }

    private void wake() {
        LockSupport.unpark(thread);
    }

    @Override
    public boolean enabled() {
        return true;
    }

    /** Formats and queues a record. Never blocks. */
    @Override
    public void write(AccessRecord accessRecord) {
        if (closed) {
            overflowed.increment();
            return;
        }
        try {
            Producer producer = producers.get();
            LineBuffer line = producer.line();
            line.clear();
            producer.format().write(accessRecord, line);
            if (!producer.queue().add(line.bytes(), line.length())) {
                overflowed.increment();
            }
        } catch (OutOfMemoryError e) {
            overflowed.increment();
        } catch (RuntimeException e) {
            overflowed.increment();
            log.debug("a record could not be formatted", e);
        }
    }

    /** Returns a problem if the log cannot currently be written. */
    public List<Problem> problems() {
        return writer.problems.get();
    }

    /** Returns the number of records dropped since startup. */
    public long dropped() {
        return overflowed.sum() + writer.lost();
    }

    /** Asks the writer to reopen the file after log rotation. Does not block. */
    public void reopen() {
        reopen = true;
        wake();
    }

    /** Flushes queued lines for up to 2 s and closes the file. Later records are dropped. Idempotent. */
    @Override
    public void close() {
        close(CLOSE_WAIT);
    }

    void close(Duration limit) {
        closed = true;
        wake();
        try {
            thread.join(limit.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (true) {
            // Read the flag before draining the queues, so that lines added before the close are not missed.
            boolean last = closed;
            boolean more = true;
            try {
                if (reopen) {
                    reopen = false;
                    writer.reopen();
                }
                more = writeSome();
                logOverflow();
            } catch (OutOfMemoryError e) {
                // Carry on despite the error. If this thread died, access logging would stop until the process is
                // restarted.
                log.debug("not enough memory", e);
            }
            if (!more) {
                if (last) {
                    break;
                }
                LockSupport.parkNanos(this, PERIOD.toNanos());
            }
        }
        writer.close();
    }

    /** Writes one chunk from each queue, and returns whether more lines may be pending. */
    private boolean writeSome() {
        boolean more = false;
        for (LineQueue queue : queues) {
            more |= queue.writeTo(writer);
        }
        return more;
    }

    /** Logs when the access log starts dropping records, and again when it recovers. */
    private void logOverflow() {
        long now = System.nanoTime();
        if (now - checkedAt < OVERFLOW_CHECK_PERIOD.toNanos()) {
            return;
        }
        checkedAt = now;
        long sum = overflowed.sum();
        boolean more = sum > overflowedBefore;
        if (more && !overflowing) {
            log.warn(
                    "access log: dropping records because the log cannot be written fast enough; {} dropped so far",
                    sum);
        } else if (!more && overflowing) {
            log.info("access log: no longer dropping records; {} were dropped since startup", sum);
        }
        overflowing = more;
        overflowedBefore = sum;
    }
}
