package io.scrimplb.app.platform.store;

import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/** Looks up the earlier revisions of a document. Methods may block; see {@link ConfigStore#history}. */
public final class DocumentPast {

    private final DocumentKey key;
    private final List<Revision> history;

    public DocumentPast(ConfigStore store, DocumentKey key) {
        this.key = key;
        this.history = store.history(key);
    }

    public Optional<Revision> known(String id) {
        return history.stream().filter(revision -> revision.id().equals(id)).findFirst();
    }

    /** @throws NoSuchElementException with a message for the user if the history lacks the revision */
    public Revision find(String id) {
        return known(id)
                .orElseThrow(() -> new NoSuchElementException(key + " has no revision " + id + "; GET /api/v1/config/"
                        + key + "/revisions lists the available revisions"));
    }

    /** Returns the content of a revision with today's keys, or empty if it deleted the document. */
    public Optional<String> contentOf(String id) {
        return find(id).content().map(text -> FormerKeys.renamed(key, text));
    }

    /** Returns the content of the nearest ancestor that differs, or empty if the document did not exist then. */
    public Optional<String> beforeLastChange(Revision current) {
        return current.parents().stream()
                .findFirst()
                .map(this::find)
                .flatMap(parent ->
                        parent.content().equals(current.content()) ? beforeLastChange(parent) : contentOf(parent.id()));
    }
}
