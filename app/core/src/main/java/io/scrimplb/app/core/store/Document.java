package io.scrimplb.app.core.store;

import java.util.List;
import java.util.Optional;

/**
 * The current state of a document. Immutable.
 *
 * @param current the revision that counts. Without content if the document was deleted
 * @param conflicts values that have lost against a concurrent change of the same keys, until a person {@linkplain Edit#decides
 *     decides}. The content of each is the document with those values. Usually empty
 */
public record Document(Revision current, List<Revision> conflicts) {
    public Document {
        conflicts = List.copyOf(conflicts);
    }

    /** A JSON object; empty if the document was deleted. */
    public Optional<String> content() {
        return current.content();
    }
}
