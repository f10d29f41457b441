package io.scrimplb.app.platform.process.state;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a process's {@link SavedState} files. Their directory is locked against writes by other processes.
 * Thread-safe.
 */
public final class SavedStates implements AutoCloseable {
    /** The subdirectory of the state directory that every running load balancer uses and locks. */
    public static final String DIRECTORY = "cluster";

    /**
     * The subdirectory for a backend's state. A separate subdirectory lets a backend and a load balancer share one
     * state directory.
     */
    public static final String BACKEND_DIRECTORY = "backend";

    /** The ending of the files that describe only this disk's past, and that a backup therefore leaves out. */
    public static final String NOT_BACKED_UP = ".this-disk";

    /** The ending of the {@linkplain #withCopy second copy} of a file. */
    public static final String COPY = ".copy";

    /** The file with the settings that the load balancers have in their configuration files. */
    public static final String SETTINGS = "settings.jsonl";

    /** The file that marks a load balancer which had peers before those settings were shared. */
    public static final String SETTINGS_BEFORE_UPGRADE = "settings-before-format-5";

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(SavedStates.class);

    private final StateDirectory directory;
    private final UnreadableFiles unreadable;
    private final Function<String, Worker> workers;
    private final List<SavedState> files = new CopyOnWriteArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Creates the state files of a load balancer.
     *
     * @param state this process's state directory
     * @param workers creates a worker for each file, like {@link Worker#named}
     */
    public SavedStates(StateDirectory state, Function<String, Worker> workers) {
        this(state, DIRECTORY, workers);
    }

    /**
     * Creates the state files in a given subdirectory.
     *
     * @param name the name of the subdirectory of {@code state}
     */
    public SavedStates(StateDirectory state, String name, Function<String, Worker> workers) {
        this.directory = state.below(name).forThisProcessAlone();
        this.unreadable = new UnreadableFiles(directory);
        this.workers = workers;
    }

    /**
     * Registers a file. This does not access the disk, so it is safe to call from a constructor.
     *
     * @param consequence the impact to log if the file cannot be written, such as {@code after a restart, all bans are
     *     forgotten}
     */
    public SavedState file(String name, String consequence) {
        return files(List.of(name), consequence).get(0);
    }

    /**
     * Registers several files that together hold one large state. To save memory, the files are written one at a time.
     * See {@link #file} for details.
     */
    public List<SavedState> files(List<String> names, String consequence) {
        Worker worker = workers.apply("save-" + names.get(0));
        List<SavedState> added = new ArrayList<>();
        names.forEach(name -> added.add(new SavedState(directory, unreadable, name, consequence, worker, added)));
        files.addAll(added);
        return added;
    }

    /**
     * Tries to lock the state directory, and logs a message instead of throwing if that fails. The failure may be
     * temporary, for example if the previous process has not exited yet, so each later write tries to take the lock
     * again.
     */
    public void open() {
        try {
            directory.hold();
        } catch (IOException e) {
            log.info(
                    "cannot save state in {}: {}. A restart will lose the progress of roll-outs and the"
                            + " applications announced through the API. After a restart, clients will also have to"
                            + " wait until the backends reconnect",
                    directory.path(),
                    IoErrorText.text(e));
        }
    }

    /**
     * Locks the directory unless this process already holds the lock.
     *
     * @throws IOException if another process holds the lock or the directory is not writable
     */
    public void hold() throws IOException {
        if (closed.get()) {
            throw new IOException("this process is shutting down");
        }
        directory.hold();
    }

    /** Returns the path of the named file. */
    public Path path(String name) {
        return directory.path().resolve(name);
    }

    /** Returns the problems of the files that cannot be read, and of those whose last write failed or does not finish. */
    public List<Problem> problems() {
        return Stream.concat(unreadable.problems().stream(), files.stream().flatMap(file -> file.problems().stream()))
                .distinct()
                .toList();
    }

    /** Waits for pending writes until one takes over two seconds, then unlocks the directory. Idempotent. */
    @Override
    public void close() {
        if (!closed.getAndSet(true)) {
            files.forEach(SavedState::flush);
            Duration limit = CLOSE_LIMIT;
            for (SavedState file : files) {
                // The files are written at the same time, so after one has timed out, the others have had their time.
                limit = file.close(limit) ? limit : Duration.ZERO;
            }
            directory.close();
        }
    }

    /**
     * Rewrites all state files after a failed handover to a new process. The new process may have overwritten the files
     * before it failed. This method blocks.
     */
    public void restore() {
        files.forEach(SavedState::write);
        directory.close();
    }

    /** Returns a file, followed by a second copy from which damage to the first can be repaired. */
    public List<SavedState> withCopy(String name, String consequence) {
        return files(List.of(name, name + COPY), consequence);
    }
}
