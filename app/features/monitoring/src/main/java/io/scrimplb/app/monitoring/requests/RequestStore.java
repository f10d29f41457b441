package io.scrimplb.app.monitoring.requests;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.monitoring.requests.RequestFiles.Span;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores this load balancer's requests, and answers queries about them. Thread-safe. */
public final class RequestStore {
    /** The name of the directory in the state directory. Its ending keeps it out of backups. */
    public static final String DIRECTORY = "requests" + SavedStates.NOT_BACKED_UP;

    /** The space for all files. They exceed it by at most {@link #CHECK_BYTES}. */
    static final long MAX_BYTES = 96_000_000;

    /** The space is checked whenever this much has been written. */
    private static final long CHECK_BYTES = 4_000_000;

    /** How long a request stays in memory only, and so what a process loses when it is killed. */
    private static final Duration WRITE_DELAY = Duration.ofSeconds(1);

    /** How often expired files are deleted, and a failed write is repeated even without new requests. */
    private static final Duration TIDY_PERIOD = Duration.ofMinutes(1);

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(RequestStore.class);

    private final RequestFiles files;
    private final Retention retention;
    private final Supplier<Duration> keep;
    private final Worker worker;
    private final InstantSource clock;
    private final RecentBlocks recent = new RecentBlocks(this::wake);
    private final RequestSampler sampler;
    private final Problems problems = new Problems();
    private final AtomicBoolean isWoken = new AtomicBoolean();
    private final AtomicBoolean isFlushPlanned = new AtomicBoolean();
    private volatile boolean isReleased;

    // Only the worker uses the fields below.
    private @Nullable Duration tidiedFor;

    private long uncheckedBytes;

    /**
     * @param keep supplies how long requests are kept on disk; zero to keep only the last ones, in memory
     * @param labels maps the address of an endpoint to its display name
     * @param worker does all the writing
     */
    public RequestStore(
            Path directory, Supplier<Duration> keep, UnaryOperator<String> labels, Worker worker, InstantSource clock) {
        this(
                new RequestFiles(directory, path -> path.toFile().getUsableSpace()),
                MAX_BYTES,
                keep,
                labels,
                worker,
                clock);
    }

    RequestStore(
            RequestFiles files,
            long maxBytes,
            Supplier<Duration> keep,
            UnaryOperator<String> labels,
            Worker worker,
            InstantSource clock) {
        this.files = files;
        this.retention = new Retention(files, maxBytes);
        this.keep = keep;
        this.worker = worker;
        this.clock = clock;
        this.sampler = new RequestSampler(recent::add, this::planFlush, labels, worker::nanoTime);
    }

    RequestSampler sampler() {
        return sampler;
    }

    /**
     * Sets whether to list what has no {@code log-requests} of its own: raw connections, and requests that no application
     * gets. Otherwise they are only counted.
     */
    public void setLogsByDefault(boolean logs) {
        sampler.setLogsByDefault(logs);
    }

    List<Problem> problems() {
        return problems.get();
    }

    void start() {
        worker.repeat(WRITE_DELAY, TIDY_PERIOD, () -> write(true));
    }

    /** Leaves expiry and thinning to the process that replaces this one. */
    void release() {
        isReleased = true;
    }

    /** Writes the remaining requests, and waits for that for up to two seconds. */
    void close() {
        isReleased = true;
        worker.execute(this::flush);
        worker.close(CLOSE_WAIT);
    }

    /** Writes what is in memory, and applies a changed setting, without delay. Does not block. */
    void wake() {
        if (!isWoken.getAndSet(true)) {
            worker.execute(() -> write(false));
        }
    }

    private void planFlush() {
        if (!isFlushPlanned.getAndSet(true)) {
            var unused = worker.after(WRITE_DELAY, this::flush);
        }
    }

    private void flush() {
        isFlushPlanned.set(false);
        sampler.flush();
        write(false);
    }

    private void write(boolean isTidyDue) {
        isWoken.set(false);
        Duration time = keep.get();
        if (Duration.ZERO.equals(tidiedFor) && !time.isZero()) {
            // These requests came while nothing was to be written.
            recent.clear();
        }
        try {
            if (!isReleased && (isTidyDue || !time.equals(tidiedFor) || uncheckedBytes >= CHECK_BYTES)) {
                tidy(time);
            }
            if (!time.isZero()) {
                append();
            }
            problems.set(List.of()).ended().forEach(ended -> log.info("the request log is being written again"));
        } catch (IOException e) {
            Problem problem = MonitoringProblem.REQUEST_LOG_NOT_WRITTEN.of(
                    arg("directory", files.directory()), arg("error", IoErrorText.text(e)));
            if (problems.get().isEmpty()) {
                log.warn("the request log cannot be written to {}: {}", files.directory(), IoErrorText.text(e));
            }
            problems.set(List.of(problem));
        }
    }

    private void append() throws IOException {
        for (RecentBlocks.Content content : recent.contents()) {
            if (!content.isWritten()) {
                files.append(content);
                recent.markWritten(content);
                uncheckedBytes += content.length() - content.written();
            }
        }
    }

    private void tidy(Duration time) throws IOException {
        tidiedFor = time;

        uncheckedBytes = 0;
        retention.deleteBefore(time.isZero() ? Long.MAX_VALUE : clock.millis() - time.toMillis());
        if (retention.isExceeded()) {
            // A block that is partly on disk could not be continued in a thinned file.
            recent.endBlock();
            append();
            retention.makeRoom(clock.millis());
        }
    }

    /**
     * Returns the selected requests that ended last, newest first. Blocks.
     *
     * @throws UncheckedIOException if a file cannot be read
     */
    public List<Listing.Listed> list(LogQuery query) {
        Listing listing = new Listing(query);
        read(query, listing);
        return listing.requests();
    }

    /** Like {@link #list}, but looks only at the last few hundred requests, and so never waits for the disk. */
    public List<Listing.Listed> listRecent(LogQuery query) {
        sampler.flush();
        Listing listing = new Listing(query);
        Selection selection = new Selection(query, 0, clock.millis());
        recent.contents().forEach(content -> listing.add(content.read(), selection));
        return listing.requests();
    }

    /**
     * Adds up the selected requests. Blocks.
     *
     * @param query its period must be at most a few weeks long
     * @throws UncheckedIOException if a file cannot be read
     */
    public Tally tally(LogQuery query) {
        Tally tally = new Tally(query);
        read(query, tally);
        return tally;
    }

    /** Returns the time of the oldest request that is kept, if there is one. Blocks. */
    public Optional<Instant> begin() {
        return Stream.concat(
                        files.list().stream().map(Span::startMillis),
                        recent.contents().stream().map(content -> content.read().baseMillis()))
                .min(Comparator.naturalOrder())
                .map(millis -> Instant.ofEpochMilli(Math.max(millis, oldestMillis())));
    }

    private long oldestMillis() {
        Duration time = keep.get();
        return time.isZero() ? 0 : clock.millis() - time.toMillis();
    }

    private void read(LogQuery query, Collector collector) {
        sampler.flush();
        Selection selection = new Selection(query, oldestMillis(), clock.millis());
        // A block that is in memory may be on disk too, in part or by the time that its file is read.
        Set<Long> inMemory = new HashSet<>();
        for (RecentBlocks.Content content : newestFirst(recent.contents())) {
            if (!content.isWritten()) {
                Block block = content.read();
                inMemory.add(block.id());
                collector.add(block, selection);
            }
        }
        byte[] buffer = new byte[Block.BYTES];
        LongSupplier cutoff = () -> Math.max(selection.sinceMillis(), collector.cutoffMillis());
        try {
            for (Span file : newestFirst(files.list())) {
                if (file.overlaps(cutoff.getAsLong(), selection.untilMillis())) {
                    files.read(file, true, buffer, block -> {
                        if (!inMemory.contains(block.id())) {
                            collector.add(block, selection);
                        }
                        return block.baseMillis() >= cutoff.getAsLong();
                    });
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static <T> List<T> newestFirst(List<T> oldestFirst) {
        List<T> reversed = new ArrayList<>(oldestFirst);
        Collections.reverse(reversed);
        return reversed;
    }
}
