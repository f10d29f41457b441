package io.scrimplb.app.platform.store;

import io.scrimplb.app.platform.process.Difference;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable snapshot of the configuration that the load balancers share.
 *
 * @param documents all documents, sorted by key. This includes deleted documents; {@link #contents} leaves them out
 */
public record Configuration(SortedMap<DocumentKey, Document> documents) {
    public static final Configuration EMPTY = new Configuration(new TreeMap<>());

    public Configuration {
        documents = Collections.unmodifiableSortedMap(new TreeMap<>(documents));
    }

    /** Returns a document's JSON content, or empty if the document does not exist. */
    public Optional<String> content(DocumentKey key) {
        return Optional.ofNullable(documents.get(key)).flatMap(Document::content);
    }

    /** Returns the current revision of a document, which may be its deletion. */
    public Optional<Revision> revision(DocumentKey key) {
        return Optional.ofNullable(documents.get(key)).map(Document::current);
    }

    /** Returns when a document was last written or deleted, in epoch milliseconds, or 0 if there is no record of it. */
    public long stampMillis(DocumentKey key) {
        return revision(key).map(current -> current.time().toEpochMilli()).orElse(0L);
    }

    /** Returns the JSON content of all documents of a kind, keyed by name. */
    public SortedMap<String, String> contents(String kind) {
        SortedMap<String, String> contents = new TreeMap<>();
        documents.forEach((key, document) -> {
            if (key.kind().equals(kind)) {
                document.content().ifPresent(content -> contents.put(key.name(), content));
            }
        });
        return contents;
    }

    /** Returns the documents that have changed since an earlier configuration. */
    public Difference<Document> since(Configuration before) {
        return Difference.by(document -> document.current().key(), before.documents.values(), documents.values());
    }

    /** Returns a copy with one document updated to the given revision.  */
    public Configuration with(Revision revision) {
        SortedMap<DocumentKey, Document> changed = new TreeMap<>(documents);
        changed.put(revision.key(), new Document(revision));
        return new Configuration(changed);
    }
}
