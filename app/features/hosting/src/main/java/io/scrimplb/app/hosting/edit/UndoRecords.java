package io.scrimplb.app.hosting.edit;

import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.store.ConfigStore;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentPast;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Keeps the record of the last edit of each application at this load balancer. An edit of a single document needs none,
 * because every load balancer has that document's history. Thread-safe.
 */
public final class UndoRecords {

    /**
     * The total length of the records: several of the largest application files, or thousands of usual ones. Beyond
     * that, the oldest are forgotten.
     */
    static final int MAX_CHARS = 1_000_000;

    /** Timeout for the disk. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final ConfigStore store;
    private final SavedState saved;

    /** The oldest first. */
    private volatile List<UndoRecord> records;

    /** Reads the records of earlier runs, and so blocks. */
    public UndoRecords(ConfigStore store, SavedStates files) {
        this.store = store;
        this.saved =
                files.file("last-changes.json", "after a restart, the last changes to applications cannot be undone");
        this.records = saved.readLines(line -> Json.read(line, UndoRecord.class));
    }

    /** Saves the record of an edit that has yet to write, so that a restart can take back what a crash leaves of it. */
    void begin(UndoRecord record) throws RefusedException {
        Optional<String> failure = TimeLimit.awaitOrElse(put(record), LIMIT, Optional.of("the disk does not respond"));
        if (failure.isPresent()) {
            forget(record);
            throw new RefusedException(
                    "nothing was changed, because the state directory cannot be written: " + failure.get());
        }
    }

    /** Once it is finished, a record takes the place of the application's previous one. */
    synchronized CompletableFuture<Optional<String>> put(UndoRecord record) {
        List<UndoRecord> kept = new ArrayList<>(records);
        kept.removeIf(earlier -> earlier.id().equals(record.id())
                || (!record.unfinished() && earlier.application().equals(record.application())));
        kept.add(record);
        for (int chars = kept.stream().mapToInt(UndoRecords::chars).sum(); chars > MAX_CHARS && kept.size() > 1; ) {
            chars -= chars(kept.remove(0));
        }
        return save(kept);
    }

    synchronized void forget(UndoRecord record) {
        if (records.contains(record)) {
            var unused =
                    save(records.stream().filter(other -> !other.equals(record)).toList());
        }
    }

    private static int chars(UndoRecord record) {
        return Json.text(record).length();
    }

    private CompletableFuture<Optional<String>> save(List<UndoRecord> kept) {
        records = List.copyOf(kept);
        return saved.save(() -> kept.stream().map(Json::text).collect(Collectors.joining("\n")));
    }

    public boolean hasUnfinished() {
        return !unfinished().isEmpty();
    }

    List<UndoRecord> unfinished() {
        return records.stream().filter(UndoRecord::unfinished).toList();
    }

    /**
     * Returns whether the change that an event's revision names may still be undone. Reads no file, so the undo may be
     * refused all the same.
     *
     * @param mayEditFiles whether the caller administers this process
     */
    public boolean isUndoable(String id, boolean mayEditFiles) {
        return stored(id)
                .map(record -> mayEditFiles || !record.hasFile())
                .orElseGet(() -> currentRevision(id).isPresent());
    }

    /** May block. */
    UndoRecord find(String id) throws RefusedException {
        return stored(id)
                .or(() -> currentRevision(id).map(this::of))
                .orElseThrow(() -> new RefusedException("this is no longer the last change, so it cannot be undone"));
    }

    private Optional<UndoRecord> stored(String id) {
        return records.stream()
                .filter(record -> record.id().equals(id) && !record.unfinished())
                .filter(record -> record.places().stream()
                        .allMatch(place -> place.document()
                                .map(key -> UndoRecord.Place.hash(
                                                store.current().content(key))
                                        .equals(place.after()))
                                .orElse(true)))
                .findFirst();
    }

    private Optional<Revision> currentRevision(String id) {
        return store.current().documents().values().stream()
                .map(Document::current)
                .filter(revision ->
                        revision.id().equals(id) && !revision.comment().startsWith(Revision.PART))
                .findFirst();
    }

    private UndoRecord of(Revision current) {
        var edit = new DocumentEdit(
                current.key(),
                new DocumentPast(store, current.key()).beforeLastChange(current),
                current.content(),
                Optional.empty(),
                Consent.NONE);
        return UndoRecord.begin(ChangeSet.of(edit, ChangeSet.Scrutiny.VALID), List.of(edit));
    }
}
