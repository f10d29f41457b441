package io.scrimplb.app.platform.config.file;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Dates the files that define applications and their protection, so that each state of a file is later than the state
 * before it. Thread-safe.
 *
 * <p>The time of a file is normally its modification time. But {@code mv} and {@code cp -p} bring back an old
 * modification time, and a file may have been dated in the future. A state that would not be later than its predecessor
 * therefore gets the time at which it was put in place.
 *
 * <p>The first state that is seen at a path always has its modification time. A backup leaves out this record, so the
 * files of a restore are as old as they were, and replace no later protection.
 */
public final class FileTimes {

    /** Maximum number of paths. Deleted files count too, because they may be put back. The oldest are forgotten. */
    private static final int MAX_PATHS = 2_000;

    /**
     * The last state of one file. All times are in milliseconds since 1970.
     *
     * @param modifiedMillis the modification time, by which the state is recognized
     * @param timeMillis the time that the state was given
     * @param placedMillis when the state was put in place
     */
    private record State(long modifiedMillis, long timeMillis, long placedMillis) {}

    private record Document(@JsonProperty(required = true) Map<String, State> files) {}

    private final Optional<SavedStates> directory;
    private final Optional<SavedState> record;
    private final Map<String, State> states = new TreeMap<>();
    private boolean unsaved;

    /**
     * Reads the record of the previous process. Blocks.
     *
     * @param directory empty if the process has no state directory, so that the record ends with it
     * @param subject names the record in that directory
     */
    public FileTimes(Optional<SavedStates> directory, String subject) {
        this.directory = directory;
        this.record = directory.map(files -> files.file(
                subject + SavedStates.NOT_BACKED_UP,
                "after a restart, a file that is put back with an old modification time may close its routes"));
        record.flatMap(file -> file.read(text -> Json.read(text, Document.class)))
                .ifPresent(document -> states.putAll(document.files()));
    }

    /**
     * Returns the time of a file's present state, and remembers it. Blocks.
     *
     * @param modifiedMillis the modification time that the file had when it was read
     */
    public synchronized long timeOf(Path file, long modifiedMillis) {
        String path = file.toAbsolutePath().normalize().toString();
        State last = states.get(path);
        if (last != null && last.modifiedMillis() == modifiedMillis) {
            return last.timeMillis();
        }
        long placed = statusChangeMillis(file);
        long earliest = last == null ? 0 : Math.max(last.timeMillis() + 1, last.placedMillis());
        long time = modifiedMillis >= earliest ? modifiedMillis : Math.max(placed, earliest);
        if (last == null && states.size() >= MAX_PATHS) {
            states.remove(Collections.min(states.keySet(), Comparator.comparingLong(this::placedMillis)));
        }
        states.put(path, new State(modifiedMillis, time, placed));
        unsaved = true;
        return time;
    }

    private long placedMillis(String path) {
        return Objects.requireNonNull(states.get(path)).placedMillis();
    }

    /** Unlike the clock, this gives two processes that read the same file the same time. */
    private static long statusChangeMillis(Path file) {
        try {
            return ((FileTime) Files.getAttribute(file, "unix:ctime")).toMillis();
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return System.currentTimeMillis();
        }
    }

    /**
     * Saves the record in the background if it has changed. Call this periodically, because nothing is saved while the
     * state directory belongs to a process that this one replaces.
     */
    public synchronized void save() {
        if (!unsaved || directory.isEmpty()) {
            return;
        }
        try {
            directory.get().hold();
        } catch (IOException notOurs) {
            return;
        }
        unsaved = false;
        var document = new Document(new TreeMap<>(states));
        var unused = record.orElseThrow().save(() -> Json.text(document));
    }
}
