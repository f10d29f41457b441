package io.scrimplb.app.core.process.state;

import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One file that helps after a restart; see {@link SavedStates#file}. Its own worker writes it, so a disk that hangs holds up nobody.
 * The latest text wins. A failed write is repeated, and logged once until one succeeds. Thread-safe.
 *
 * <p>What has to be on disk before the next step, such as an order for a machine, belongs in a {@link StateDirectory} directly.
 */
public final class SavedState {
    private static final Duration RETRY = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(SavedState.class);

    private final StateDirectory directory;
    private final String name;
    private final String consequence;
    private final Worker worker;

    /** The files of the same state, this one included. Their failures count as one. */
    private final List<SavedState> parts;

    // Guarded by this.
    private @Nullable Supplier<String> latest;
    private Worker.Scheduled planned = Worker.Scheduled.NONE;
    private Duration plannedDelay = Duration.ZERO;
    private boolean closed;

    /** The result of the next write; null if none is needed. */
    private @Nullable CompletableFuture<Optional<String>> next;

    /** The result of the most recent call of {@link #save}. */
    private CompletableFuture<Optional<String>> lastResult = CompletableFuture.completedFuture(Optional.empty());

    private final Problems problems = new Problems();
    private volatile boolean unavailable;
    private volatile boolean writing;

    SavedState(StateDirectory directory, String name, String consequence, Worker worker, List<SavedState> parts) {
        this.directory = directory;
        this.name = name;
        this.consequence = consequence;
        this.worker = worker;
        this.parts = parts;
    }

    /** Reads the text of a file. Any exception means that it is damaged. */
    @FunctionalInterface
    public interface Parser<T> {
        T parse(String text) throws IOException;
    }

    /** What an earlier run has saved. Empty if there is no file, or if it cannot be used, which is logged. Blocks. */
    public <T> Optional<T> read(Parser<T> parser) {
        String text = null;
        try {
            text = directory.read(name).orElse(null);
            if (text == null) {
                return Optional.empty();
            }
            remember(text);
            return Optional.of(parser.parse(text));
        } catch (IOException | RuntimeException e) {
            if (!unavailable) {
                log.warn(
                        "{} {}",
                        path(),
                        text == null ? "cannot be read: " + IoErrorText.text(e) : "is damaged and is ignored");
            }
            return Optional.empty();
        }
    }

    private synchronized void remember(String text) {
        if (latest == null) {
            latest = () -> text;
        }
    }

    /** Says how to make the text that was read, so that a long one need not stay in memory. Writes nothing. */
    public synchronized void holds(Supplier<String> text) {
        latest = text;
    }

    /** As {@link #save(Duration, Supplier)}, without delay. */
    public CompletableFuture<Optional<String>> save(Supplier<String> text) {
        return save(Duration.ZERO, text);
    }

    /**
     * Replaces the file. Returns at once.
     *
     * @param delay how long the write may wait, so that many changes cause one
     * @param text at most 4 MB. Called on the file's worker, perhaps several times or never
     * @return why neither this text nor a later one is on disk; empty if one is. Not completed while the disk hangs. Shared with other
     *     callers
     */
    public synchronized CompletableFuture<Optional<String>> save(Duration delay, Supplier<String> text) {
        if (closed) {
            lastResult = CompletableFuture.completedFuture(Optional.of("this process is shutting down"));
            return lastResult;
        }
        latest = text;
        if (next == null || delay.compareTo(plannedDelay) < 0) {
            planned.cancel();
            planned = worker.after(delay, this::writeNext);
            plannedDelay = delay;
        }
        if (next == null) {
            next = new CompletableFuture<>();
        }
        lastResult = next;
        return next;
    }

    /** Returns the result of saving the latest text. A write that is delayed, or waiting for a retry, starts at once. */
    public synchronized CompletableFuture<Optional<String>> saved() {
        if (next != null && !closed) {
            saveAgain(Duration.ZERO);
        }
        return lastResult;
    }

    /** Writes the latest text regularly, for a file that says when it was written. */
    public void refreshEvery(Duration pause) {
        worker.every(pause, () -> saveAgain(Duration.ZERO));
    }

    private synchronized void saveAgain(Duration delay) {
        if (latest != null) {
            var unused = save(delay, latest);
        }
    }

    private synchronized @Nullable CompletableFuture<Optional<String>> takeNext() {
        var taken = next;
        next = null;
        return taken;
    }

    private void writeNext() {
        CompletableFuture<Optional<String>> result = takeNext();
        if (result != null) {
            writing = true;
            Optional<String> failure = write();
            writing = false;
            failure.ifPresent(why -> saveAgain(RETRY));
            result.complete(failure);
        }
    }

    /** Writes the latest text on this thread. Returns why that has failed. */
    Optional<String> write() {
        Supplier<String> text;
        synchronized (this) {
            text = latest;
        }
        try {
            if (text != null) {
                directory.write(name, text.get());
            }
            problems.set(List.of());
            return Optional.empty();
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            String error = e instanceof IOException io ? IoErrorText.text(io) : e.toString();
            String why = path() + " cannot be written: " + error;
            if (problems().isEmpty()) {
                log.warn("{}; {}", why, consequence);
            }
            problems.set(List.of(CoreProblem.STATE_NOT_SAVED.of(path(), error, consequence)));
            return Optional.of(why);
        }
    }

    /** The directory cannot be used, which was logged. */
    void unavailable() {
        unavailable = true;
    }

    List<Problem> problems() {
        return parts.stream()
                .flatMap(part -> part.problems.get().stream())
                .limit(1)
                .toList();
    }

    /** Accepts no more texts, and begins the last write. */
    synchronized void flush() {
        closed = true;
        if (next != null) {
            worker.execute(this::writeNext);
        }
    }

    void close(Duration limit) {
        if (!worker.close(limit) && writing) {
            log.warn("{} may not be saved, because the disk does not respond", path());
        }
        CompletableFuture<Optional<String>> unwritten = takeNext();
        if (unwritten != null) {
            unwritten.complete(Optional.of("the disk does not respond"));
        }
    }

    private Path path() {
        return directory.path().resolve(name);
    }
}
