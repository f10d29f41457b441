package io.scrimplb.app.core.process.state;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link SavedState} files of a process, in a directory that only one process writes. Thread-safe. */
public final class SavedStates implements AutoCloseable {
    /** Below the state directory. Locked by every running load balancer. */
    public static final String DIRECTORY = "cluster";

    /** The directory of a backend, which may share its state directory with a load balancer. */
    public static final String BACKEND_DIRECTORY = "backend";

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(SavedStates.class);

    private final StateDirectory directory;
    private final Function<String, Worker> workers;
    private final List<SavedState> files = new CopyOnWriteArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * @param state directory for all state of this process
     * @param workers creates the worker of each file, as {@link Worker#named} does
     */
    public SavedStates(StateDirectory state, Function<String, Worker> workers) {
        this(state, DIRECTORY, workers);
    }

    /** @param name of the directory below {@code state} */
    public SavedStates(StateDirectory state, String name, Function<String, Worker> workers) {
        this.directory = state.below(name).forThisProcessAlone();
        this.workers = workers;
    }

    /**
     * Adds a file. Does not touch the disk, so a constructor may call it.
     *
     * @param consequence for the log, if it cannot be written, such as {@code after a restart, all bans are forgotten}
     */
    public SavedState file(String name, String consequence) {
        return files(List.of(name), consequence).get(0);
    }

    /** As {@link #file}, for the parts of a large state. They are written one after the other, so only one text is in memory. */
    public List<SavedState> files(List<String> names, String consequence) {
        Worker worker = workers.apply("save-" + names.get(0));
        List<SavedState> added = new ArrayList<>();
        names.forEach(name -> added.add(new SavedState(directory, name, consequence, worker, added)));
        files.addAll(added);
        return added;
    }

    /** Locks the directory. If that fails, each write tries again, since the previous process may be about to end. */
    public void open() {
        try {
            directory.hold();
        } catch (IOException e) {
            log.info(
                    "cannot save state in {}: {}; after a restart, leases and roll-outs will be lost, and"
                            + " clients will have to wait until the backends respond",
                    directory.path(),
                    IoErrorText.text(e));
            files.forEach(SavedState::unavailable);
        }
    }

    /**
     * Locks the directory unless this process has it already.
     *
     * @throws IOException if another process has it, or if it cannot be written
     */
    public void hold() throws IOException {
        if (closed.get()) {
            throw new IOException("this process is shutting down");
        }
        directory.hold();
    }

    /** Where the file of a name is. */
    public Path path(String name) {
        return directory.path().resolve(name);
    }

    /** The files whose last write has failed. */
    public List<Problem> problems() {
        return files.stream()
                .flatMap(file -> file.problems().stream())
                .distinct()
                .toList();
    }

    /** Finishes the writes, which takes two seconds at most, and unlocks the directory. Idempotent. */
    @Override
    public void close() {
        if (!closed.getAndSet(true)) {
            long end = System.nanoTime() + CLOSE_LIMIT.toNanos();
            files.forEach(SavedState::flush);
            files.forEach(file -> file.close(Duration.ofNanos(end - System.nanoTime())));
            directory.close();
        }
    }

    /** Writes every file again after {@link #close}, because a process that failed to replace this one has written there. Blocks. */
    public void restore() {
        files.forEach(SavedState::write);
        directory.close();
    }
}
