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

/** The files of an embedded store, for moving its documents to and from another store. Not thread-safe. */
public final class EmbeddedFiles implements AutoCloseable {
    /** Documents that the embedded store takes, without deleted ones. */
    public static final int MAX_DOCUMENTS = DocumentTable.MAX_DOCUMENTS;

    /** Revisions of a document that it keeps or remembers. */
    public static final int MAX_REMEMBERED = 1 + DocumentHistory.MAX_REVISIONS + DocumentHistory.MAX_FORGOTTEN;

    private final StateDirectory directory;
    private final DocumentTable table;

    /**
     * Reads the files. A load balancer may be using them.
     *
     * @param state directory for all state of a load balancer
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

    /** The revisions that are kept, the oldest first. */
    public List<Revision> revisions(DocumentKey key) {
        List<Revision> all = new ArrayList<>(
                table.history(key).map(DocumentHistory::revisions).orElse(List.of()));
        all.sort(Revision.HISTORY);
        return all;
    }

    /** Whether a revision is or was part of a document's history. */
    public boolean knows(DocumentKey key, String revision) {
        return table.history(key).filter(history -> history.knows(revision)).isPresent();
    }

    /**
     * Adds revisions, as if another load balancer had sent them.
     *
     * @param replaced ids of further revisions that have a successor, the oldest first
     * @throws IOException if a load balancer is using the files, or they cannot be written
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
