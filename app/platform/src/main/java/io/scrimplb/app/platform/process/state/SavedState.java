package io.scrimplb.app.platform.process.state;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file that preserves state across restarts; see {@link SavedStates#file}. Thread-safe.
 *
 * <p>The file is written in the background, so a hung disk never blocks callers. If several updates are waiting, only
 * the latest is written. A failed write is retried, and repeated failures are logged only once.
 *
 * <p>If data must be on disk before the caller continues, write it directly to a {@link StateDirectory} instead.
 */
public final class SavedState {
    private static final Duration RETRY = Duration.ofSeconds(2);

    /** A write that takes this long is reported as a problem. */
    private static final Duration HUNG = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(SavedState.class);

    private final StateDirectory directory;
    private final String name;
    private final String consequence;
    private final Worker worker;

    /**
     * A large state can be split into several files. This list holds all of them, so that their write failures are
     * reported as a single problem.
     */
    private final List<SavedState> parts;

    // Guarded by this.
    private @Nullable Supplier<String> latest;
    private Worker.Scheduled planned = Worker.Scheduled.NONE;
    private Duration plannedDelay = Duration.ZERO;
    private boolean closed;

    /** The result of the pending write, or null if no write is pending. */
    private @Nullable CompletableFuture<Optional<String>> next;

    /** The result of the most recent call of {@link #save}. */
    private CompletableFuture<Optional<String>> lastResult = CompletableFuture.completedFuture(Optional.empty());

    private final Problems problems = new Problems();
    private volatile boolean unavailable;

    /** Whether the file could not be read. It may still hold acknowledged changes, so it is renamed, not overwritten. */
    private volatile boolean unread;

    private volatile boolean writing;
    private volatile long writeStartNanos;

    SavedState(StateDirectory directory, String name, String consequence, Worker worker, List<SavedState> parts) {
        this.directory = directory;
        this.name = name;
        this.consequence = consequence;
        this.worker = worker;
        this.parts = parts;
    }

    /** Parses the text of a file. Any exception marks the file as corrupt. */
    @FunctionalInterface
    public interface Parser<T> {
        T parse(String text) throws IOException;
    }

    /**
     * Reads the state saved by an earlier run. Returns empty if the file is missing or unusable; the latter is logged.
     * This method blocks.
     */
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
            unread = text == null;
            if (!unavailable) {
                log.warn(
                        "{} {}",
                        path(),
                        text == null ? "cannot be read: " + IoErrorText.text(e) : "is damaged and is ignored");
            }
            return Optional.empty();
        }
    }

    /**
     * Like {@link #read}, but parses each line by itself and skips the damaged lines. A damaged file is copied to
     * {@code NAME.damaged}, because the next change overwrites it.
     */
    public <T> List<T> readLines(Parser<T> parser) {
        String text = read(content -> content).orElse("");
        List<T> parsed = new ArrayList<>();
        int damaged = 0;
        for (String line : text.lines().toList()) {
            try {
                parsed.add(parser.parse(line));
            } catch (IOException | RuntimeException e) {
                damaged++;
            }
        }
        if (damaged > 0) {
            log.error("{} is damaged, so {} of its lines are ignored; {}", path(), damaged, keepDamaged(text));
        }
        return parsed;
    }

    /**
     * Like {@link #readLines}, for a file of which no line may be lost. A missing file has no lines.
     *
     * @param remedy what the operator can do about an unusable file
     * @throws StartException if the file cannot be read or has a damaged line
     */
    public <T> List<T> readIntactLines(Parser<T> parser, String remedy) throws StartException {
        if (!Files.isDirectory(directory.path())) {
            return List.of();
        }
        String text;
        try {
            text = directory.read(name).orElse("");
        } catch (IOException e) {
            throw unusable("cannot be read: " + IoErrorText.text(e), remedy);
        }
        List<T> parsed = new ArrayList<>();
        for (String line : text.lines().toList()) {
            try {
                parsed.add(parser.parse(line));
            } catch (IOException | RuntimeException e) {
                throw unusable("is damaged in line " + (parsed.size() + 1), remedy);
            }
        }
        return parsed;
    }

    private StartException unusable(String reason, String remedy) {
        return new StartException(StartException.Kind.CONFIGURATION, path() + " " + reason + "; " + remedy);
    }

    private String keepDamaged(String text) {
        String copy = name + ".damaged";
        try {
            directory.write(copy, text);
            return "a copy is kept as " + copy;
        } catch (IOException e) {
            return "no copy can be kept: " + IoErrorText.text(e);
        }
    }

    private synchronized void remember(String text) {
        if (latest == null) {
            latest = () -> text;
        }
    }

    /**
     * Drops the in-memory copy of the file to save memory. From now on, {@code text} supplies the content when needed.
     * This call does not write the file.
     */
    public synchronized void setContentSource(Supplier<String> text) {
        latest = text;
    }

    /** Like {@link #save(Duration, Supplier)}, with no delay. */
    public CompletableFuture<Optional<String>> save(Supplier<String> text) {
        return save(Duration.ZERO, text);
    }

    /**
     * Schedules a write of the file and returns immediately. Several saves may be combined into one write of the latest
     * text.
     *
     * @param delay the maximum time to wait for further changes
     * @param text supplies at most 16 MB of text. It is called on the file's worker, possibly several times or not at
     *     all
     * @return a future that completes when the write ends, which may be never if the disk hangs. The result is an error
     *     message, or empty on success. Other callers may get the same future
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

    /**
     * Starts any postponed write at once, and returns a future for the outcome of the latest save. Its result is empty
     * on success, and an error message on failure.
     */
    public synchronized CompletableFuture<Optional<String>> saved() {
        if (next != null && !closed) {
            saveAgain(Duration.ZERO);
        }
        return lastResult;
    }

    /** Rewrites the file periodically. This is for files that contain their own timestamp. */
    public void refreshEvery(Duration pause) {
        worker.repeat(pause, () -> saveAgain(Duration.ZERO));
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
            writeStartNanos = worker.nanoTime();
            writing = true;
            Optional<String> failure = write();
            writing = false;
            failure.ifPresent(why -> saveAgain(RETRY));
            result.complete(failure);
        }
    }

    /** Writes the latest text on the calling thread. Returns an error message on failure. */
    Optional<String> write() {
        Supplier<String> text;
        synchronized (this) {
            text = latest;
        }
        try {
            if (text != null) {
                if (unread && Files.exists(path())) {
                    log.warn("the file that could not be read is kept as {}", directory.setAside(name));
                }
                unread = false;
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
            problems.set(List.of(PlatformProblem.STATE_NOT_SAVED.of(
                    arg("file", path()), arg("error", error), arg("consequence", consequence))));
            return Optional.of(why);
        }
    }

    /**
     * Turns off warnings about failures to read this file. Call this after logging that the whole state directory is
     * unusable.
     */
    void muteReadWarnings() {
        unavailable = true;
    }

    List<Problem> problems() {
        return parts.stream()
                .flatMap(part -> part.ownProblems().stream())
                .limit(1)
                .toList();
    }

    private List<Problem> ownProblems() {
        return writing && worker.nanoTime() - writeStartNanos >= HUNG.toNanos()
                ? List.of(PlatformProblem.STATE_NOT_SAVED.of(
                        arg("file", path()),
                        arg("error", "the disk does not respond"),
                        arg("consequence", consequence)))
                : problems.get();
    }

    /** Stops accepting new text and starts the final write. */
    synchronized void flush() {
        closed = true;
        if (next != null) {
            worker.execute(this::writeNext);
        }
    }

    /** Returns whether the last write has ended within the limit. */
    boolean close(Duration limit) {
        boolean ended = worker.close(limit);
        if (!ended && writing) {
            log.warn("the latest changes to {} might be lost, because the disk does not respond", path());
        }
        CompletableFuture<Optional<String>> unwritten = takeNext();
        if (unwritten != null) {
            unwritten.complete(Optional.of("the disk does not respond"));
        }
        return ended;
    }

    private Path path() {
        return directory.path().resolve(name);
    }
}
