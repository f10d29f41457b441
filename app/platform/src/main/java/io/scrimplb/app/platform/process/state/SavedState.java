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
import java.util.function.Function;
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

    private static final int MAX_LISTED_LINES = 5;

    private static final Logger log = LoggerFactory.getLogger(SavedState.class);

    private final StateDirectory directory;
    private final UnreadableFiles unreadable;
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
    private volatile boolean writing;
    private volatile long writeStartNanos;

    SavedState(
            StateDirectory directory,
            UnreadableFiles unreadable,
            String name,
            String consequence,
            Worker worker,
            List<SavedState> parts) {
        this.directory = directory;
        this.unreadable = unreadable;
        this.name = name;
        this.consequence = consequence;
        this.worker = worker;
        this.parts = parts;
    }

    /** Parses a file or one of its lines. Any exception marks the text as unreadable. */
    @FunctionalInterface
    public interface Parser<T> {
        T parse(String text) throws IOException;
    }

    /**
     * Reads the state saved by an earlier run. Returns empty if the file is missing or {@linkplain UnreadableFiles
     * unreadable}. This method blocks.
     */
    public <T> Optional<T> read(Parser<T> parser) {
        Optional<String> text;
        try {
            text = readText();
        } catch (IOException e) {
            unreadable.report(name, IoErrorText.text(e));
            return Optional.empty();
        }
        Optional<T> parsed = text.flatMap(content -> parse(parser, content));
        if (parsed.isPresent()) {
            remember(text.orElseThrow());
        } else if (text.isPresent()) {
            unreadable.report(name, "it is damaged");
        }
        return parsed;
    }

    /** Like {@link #read}, but parses each line by itself, so that an unreadable line does not affect the others. */
    public <T> List<T> readLines(Parser<T> parser) {
        return readLines(parser, line -> Optional.empty());
    }

    /**
     * Like {@link #readLines(Parser)}, for records whose absence could let somebody in.
     *
     * @param salvage returns what must hold in place of an unreadable line, if it can tell
     */
    public <T> List<T> readLines(Parser<T> parser, Function<String, Optional<T>> salvage) {
        return parseLines(read(content -> content).orElse(""), parser, salvage);
    }

    /**
     * Like {@link #readLines(Parser, Function)}, for a file in which every line must be read or salvaged.
     *
     * @param remedy what the operator can do otherwise
     * @throws StartException if the file cannot be opened, or has a line that cannot be salvaged
     */
    public <T> List<T> readEveryLine(Parser<T> parser, Function<String, Optional<T>> salvage, String remedy)
            throws StartException {
        String text;
        try {
            text = readText().orElse("");
        } catch (IOException e) {
            throw unusable("cannot be read: " + IoErrorText.text(e), remedy);
        }
        List<String> lines = text.lines().toList();
        for (int index = 0; index < lines.size(); index++) {
            String line = lines.get(index);
            if (!line.isBlank()
                    && parse(parser, line).or(() -> salvage.apply(line)).isEmpty()) {
                throw unusable("is damaged in line " + (index + 1), remedy);
            }
        }
        return parseLines(text, parser, salvage);
    }

    /** Like {@link #readLines(Parser)}, for a file that has at least a line break unless it is damaged. */
    public <T> List<T> readTable(Parser<T> parser) {
        Optional<String> text = read(content -> content);
        if (text.filter(String::isEmpty).isPresent()) {
            unreadable.report(name, "it is empty");
        }
        return parseLines(text.orElse(""), parser, line -> Optional.empty());
    }

    /** Returns whether reading this file has failed, in whole or in part. */
    public boolean isUnreadable() {
        return unreadable.isReported(name);
    }

    /** A process may run without a usable state directory, which {@link SavedStates#open} reports. */
    private Optional<String> readText() throws IOException {
        if (!Files.isDirectory(directory.path())) {
            return Optional.empty();
        }
        unreadable.findKept();
        return directory.read(name);
    }

    private <T> List<T> parseLines(String text, Parser<T> parser, Function<String, Optional<T>> salvage) {
        List<String> lines = text.lines().toList();
        List<T> parsed = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        for (int index = 0; index < lines.size(); index++) {
            String line = lines.get(index);
            Optional<T> record = parse(parser, line);
            if (record.isEmpty() && !line.isBlank()) {
                damaged.add(Integer.toString(index + 1));
                record = salvage.apply(line);
            }
            record.ifPresent(parsed::add);
        }
        if (!damaged.isEmpty()) {
            unreadable.report(name, "it is damaged in line " + Problem.listed(damaged, MAX_LISTED_LINES));
        }
        return parsed;
    }

    private static <T> Optional<T> parse(Parser<T> parser, String text) {
        try {
            return Optional.of(parser.parse(text));
        } catch (IOException | RuntimeException e) {
            return Optional.empty();
        }
    }

    private StartException unusable(String reason, String remedy) {
        return new StartException(StartException.Kind.CONFIGURATION, path() + " " + reason + "; " + remedy);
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
                unreadable.keep(name);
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
