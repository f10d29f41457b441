package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.core.store.ConfigurationRules;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.embedded.StoreFiles.DirectoryFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Provides direct access to the embedded store's files, for importing and exporting documents. Not thread-safe. */
public final class EmbeddedFiles implements AutoCloseable {
    /** Maximum number of documents in the embedded store, excluding deleted documents. */
    public static final int MAX_DOCUMENTS = DocumentTable.MAX_DOCUMENTS;

    /**
     * The number of revisions that the embedded store remembers per document. Recent revisions are kept in full, and
     * older revisions only as ids.
     */
    public static final int MAX_REMEMBERED = 1 + DocumentHistory.MAX_REVISIONS + DocumentHistory.MAX_FORGOTTEN;

    private final StateDirectory directory;
    private final DocumentTable table;

    /**
     * Reads the embedded store's files. Safe even while the load balancer is running.
     *
     * @param state the load balancer's state directory
     */
    public EmbeddedFiles(StateDirectory state) throws IOException {
        directory = EmbeddedStore.directory(state);
        table = new DocumentTable(new DirectoryFiles(directory), ConfigurationRules.NONE);
        table.load();
    }

    public Configuration current() {
        table.refresh();
        return table.current();
    }

    /** Returns the retained revisions of a document, oldest first. */
    public List<Revision> revisions(DocumentKey key) {
        List<Revision> all = new ArrayList<>(
                table.history(key).map(DocumentHistory::revisions).orElse(List.of()));
        all.sort(Revision.HISTORY);
        return all;
    }

    /** Returns whether a revision is or was part of a document's history. */
    public boolean knows(DocumentKey key, String revision) {
        return table.history(key).filter(history -> history.knows(revision)).isPresent();
    }

    /**
     * Adds revisions, as if another load balancer had sent them.
     *
     * @param replaced the ids of other revisions that are known to be superseded, oldest first
     * @throws IOException if the files are in use by a load balancer or cannot be written
     */
    public void merge(DocumentKey key, Collection<Revision> revisions, Collection<String> replaced) throws IOException {
        directory.hold();
        DocumentHistory.of(key, revisions, replaced).ifPresent(table::merge);
        Optional<String> problem = table.writeProblem(key);
        if (problem.isPresent()) {
            throw new IOException(problem.get());
        }
    }

    @Override
    public void close() {
        directory.close();
    }
}
