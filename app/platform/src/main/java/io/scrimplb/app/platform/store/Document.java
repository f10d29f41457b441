package io.scrimplb.app.platform.store;

import java.util.List;
import java.util.Optional;

/**
 * The current state of a configuration document. Immutable.
 *
 * @param current the effective revision, which has no content if the document was deleted
 * @param lost the revisions in the history that were overruled by a concurrent, later edit; usually empty
 *
 */
public record Document(Revision current, List<Revision> lost) {
    public Document {
        lost = List.copyOf(lost);
    }

    /** Creates a document whose history cannot branch. */
    public Document(Revision current) {
        this(current, List.of());
    }

    /** Returns the content as a JSON object, or empty if the document was deleted. */
    public Optional<String> content() {
        return current.content();
    }
}
