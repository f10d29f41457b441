package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.core.process.Problem;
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
 * The access log, with a thread that writes. {@link #write} formats a line and puts it into a queue of its own thread, so event loops
 * neither wait for each other nor for the disk. The writer collects the lines of {@link #PERIOD}, or less if a chunk is full:
 * to wake it for each line would cost more than the line. Lines that do not fit are dropped and counted. Thread-safe.
 */
public final class QueuedAccessLog implements AccessLog, AutoCloseable {
    /** Bytes that wait at most, besides one chunk for each event loop. Clients choose how long paths and user agents are. */
    static final long MAX_WAITING_BYTES = 8L << 20;

    /** How long a line waits at most, unless the disk is slow. */
    private static final Duration PERIOD = Duration.ofMillis(200);

    private static final Logger LOG = LoggerFactory.getLogger(QueuedAccessLog.class);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);

    /** How often the thread checks whether lines were dropped. */
    private static final Duration OVERFLOW_CHECK_PERIOD = Duration.ofSeconds(1);

    /** What a thread needs to log. */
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

    /** @param formats makes one for each thread that logs */
    QueuedAccessLog(Supplier<LineFormat> formats, LineWriter writer) {
        this.formats = formats;
        this.writer = writer;
        this.thread = new Thread(this::run, "scrimp-access-log");
        this.thread.setDaemon(true);
    }

    /** The configured log, not yet started; empty if it is off. {@code labels} says what people call the endpoint at an address. */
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
        return new LineWriter(target, System::nanoTime, LOG);
    }

    /** Opens the log and starts its thread. If the file cannot be opened, this logs a warning, and it is tried again later. */
    QueuedAccessLog start() {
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

    /** Never blocks. */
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
            LOG.debug("a record could not be formatted", e);
        }
    }

    /** That the log cannot be written, if so. */
    List<Problem> problems() {
        return writer.problems.get();
    }

    /** Records that were not written, since the start. */
    public long dropped() {
        return overflowed.sum() + writer.lost();
    }

    /** Opens the file again after it was renamed by log rotation. Returns at once. */
    public void reopen() {
        reopen = true;
        wake();
    }

    /** Writes the lines that wait, for 2 s at most, and closes the file. Later records are dropped. Idempotent. */
    @Override
    public void close() {
        closed = true;
        wake();
        try {
            thread.join(CLOSE_WAIT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (true) {
            // Read before the queues, so that lines from before the end are still found in them.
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
                // Without this thread, there would be no access log until the next start.
                LOG.debug("not enough memory", e);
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

    /** Returns whether more lines may wait. */
    private boolean writeSome() {
        boolean more = false;
        for (LineQueue queue : queues) {
            more |= queue.writeTo(writer);
        }
        return more;
    }

    /** Logs one message when records begin to be dropped, and one after a whole period without. */
    private void logOverflow() {
        long now = System.nanoTime();
        if (now - checkedAt < OVERFLOW_CHECK_PERIOD.toNanos()) {
            return;
        }
        checkedAt = now;
        long sum = overflowed.sum();
        boolean more = sum > overflowedBefore;
        if (more && !overflowing) {
            LOG.warn(
                    "access log: dropping records because the log cannot be written fast enough; {} dropped so far",
                    sum);
        } else if (!more && overflowing) {
            LOG.info("access log: no longer dropping records; {} were dropped since startup", sum);
        }
        overflowing = more;
        overflowedBefore = sum;
    }
}
