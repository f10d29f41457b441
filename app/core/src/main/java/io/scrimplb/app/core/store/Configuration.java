package io.scrimplb.app.core.store;

import io.scrimplb.app.core.process.Difference;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All documents at one moment. Immutable.
 *
 * @param documents sorted. Deleted documents are included, so use {@link #contents} to apply the configuration
 */
public record Configuration(SortedMap<DocumentKey, Document> documents) {
    public static final Configuration EMPTY = new Configuration(new TreeMap<>());

    public Configuration {
        documents = Collections.unmodifiableSortedMap(new TreeMap<>(documents));
    }

    /** The JSON object of a document; empty if there is none. */
    public Optional<String> content(DocumentKey key) {
        return Optional.ofNullable(documents.get(key)).flatMap(Document::content);
    }

    /** The JSON objects of all documents of a kind, by name. */
    public SortedMap<String, String> contents(String kind) {
        SortedMap<String, String> contents = new TreeMap<>();
        documents.forEach((key, document) -> {
            if (key.kind().equals(kind)) {
                document.content().ifPresent(content -> contents.put(key.name(), content));
            }
        });
        return contents;
    }

    /** The documents that differ from those of another configuration. */
    public Difference<Document> since(Configuration before) {
        return Difference.by(document -> document.current().key(), before.documents.values(), documents.values());
    }

    /** The documents with conflicts that an operator has to decide. */
    public List<DocumentKey> conflicting() {
        return documents.values().stream()
                .filter(document -> !document.conflicts().isEmpty())
                .map(document -> document.current().key())
                .toList();
    }

    /** A copy in which one document has another revision, without conflicts. */
    public Configuration with(Revision revision) {
        SortedMap<DocumentKey, Document> changed = new TreeMap<>(documents);
        changed.put(revision.key(), new Document(revision, List.of()));
        return new Configuration(changed);
    }
}
