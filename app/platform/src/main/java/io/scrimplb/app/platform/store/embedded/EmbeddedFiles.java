package io.scrimplb.app.platform.store.embedded;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The local copy of the documents. The {@link EmbeddedStore} replicates it, and commands import and export it. One
 * thread may change it, and any thread may read it.
 */
public final class EmbeddedFiles implements AutoCloseable {
    /** The number of revisions that are kept of each document. */
    public static final int MAX_REVISIONS = DocumentHistory.MAX_REVISIONS;

    /** Maximum number of documents, excluding deleted documents. */
    static final int MAX_DOCUMENTS = 1_000;

    /** Maximum length of those documents with their histories. Ten revisions of a typical document take 4,000. */
    static final int MAX_CHARS = 4_000_000;

    /** Maximum length of the histories of deleted documents. The oldest deletions are forgotten first. */
    private static final int MAX_DELETED_CHARS = 1_000_000;

    /** Escaping can double the length of a revision's content, and its other fields take less than a third share. */
    static final TableDefinition<DocumentHistory> DEFINITION = TableDefinition.of(
                    "config",
                    RevisionCodec.HISTORIES,
                    history -> history.current().key().toString(),
                    DocumentHistory::digest)
            .withMaxEntryChars(DocumentHistory.MAX_REVISIONS * 3 * DocumentContent.MAX_CHARS);

    private final SavedStates files;
    private final MapStorage<DocumentHistory> storage;

    /**
     * Reads the documents. Safe even while the load balancer is running.
     *
     * @param state the load balancer's state directory
     * @throws IOException if any of them cannot be read
     */
    public EmbeddedFiles(StateDirectory state) throws IOException {
        this(state, Worker::named);
        try {
            storage.loadEveryLine(history -> true, "repair it, or restore a backup");
        } catch (StartException e) {
            files.close();
            throw new IOException(e.getMessage(), e);
        }
    }

    EmbeddedFiles(StateDirectory state, Function<String, Worker> workers) {
        files = new SavedStates(state, StateDirectory.SHARED_CONFIGURATION, workers);
        SavedState file = files.file("documents.jsonl", "a restart may undo changes to the shared configuration");
        storage = new MapStorage<>(DEFINITION, DocumentHistory::merge, file, Integer.MAX_VALUE);
        storage.keepNewest(
                DocumentHistory::isDeleted,
                history -> history.current().time().toEpochMilli(),
                DocumentHistory::chars,
                MAX_DELETED_CHARS);
    }

    void load() {
        storage.load();
    }

    MapStorage<DocumentHistory> storage() {
        return storage;
    }

    List<Problem> problems() {
        return files.problems();
    }

    public Configuration current() {
        SortedMap<DocumentKey, Document> documents = new TreeMap<>();
        storage.values().forEach(history -> documents.put(history.current().key(), history.document()));
        return new Configuration(documents);
    }

    Optional<DocumentHistory> history(DocumentKey key) {
        return storage.get(key.toString());
    }

    /** Returns the retained revisions of a document, newest first. */
    public List<Revision> revisions(DocumentKey key) {
        return history(key).map(DocumentHistory::revisions).orElse(List.of());
    }

    /** @throws StoreException if the documents would exceed a limit with these additions */
    void checkRoom(List<DocumentHistory> added) throws StoreException {
        Map<DocumentKey, DocumentHistory> all = new HashMap<>();
        Stream.concat(storage.values().stream(), added.stream())
                .forEach(history -> all.merge(history.current().key(), history, DocumentHistory::merge));
        all.values().removeIf(DocumentHistory::isDeleted);
        if (all.size() > MAX_DOCUMENTS
                || all.values().stream().mapToLong(DocumentHistory::chars).sum() > MAX_CHARS) {
            throw new StoreException(
                    StoreException.Kind.LIMIT,
                    "the embedded store holds at most " + MAX_DOCUMENTS + " documents, with " + MAX_CHARS
                            + " characters in all their revisions; delete some documents first");
        }
    }

    /**
     * Adds revisions, as if another load balancer had sent them, and blocks until they are on disk.
     *
     * @throws IOException if the files are in use by a load balancer or cannot be written
     * @throws StoreException if a limit would be exceeded; nothing has changed then
     */
    public void merge(Collection<Revision> revisions) throws IOException, StoreException {
        List<DocumentHistory> added =
                revisions.stream().map(DocumentHistory::of).toList();
        checkRoom(added);
        files.hold();
        storage.merge(added);
        Optional<String> failure = storage.saved().join();
        if (failure.isPresent()) {
            throw new IOException(failure.get());
        }
    }

    @Override
    public void close() {
        files.close();
    }
}
