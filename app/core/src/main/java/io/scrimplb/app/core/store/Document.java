package io.scrimplb.app.core.store;

import java.util.List;
import java.util.Optional;

/**
 * The current state of a configuration document. Immutable.
 *
 * <p>If two concurrent changes set the same key, one change wins. The losing change is kept in a separate revision,
 * called a conflict.
 *
 * @param current the effective revision, which has no content if the document was deleted
 * @param conflicts the conflicts that no operator has {@linkplain Edit#decides resolved} yet; usually empty
 */
public record Document(Revision current, List<Revision> conflicts) {
    public Document {
        conflicts = List.copyOf(conflicts);
    }

    /** Returns the content as a JSON object, or empty if the document was deleted. */
    public Optional<String> content() {
        return current.content();
    }
}
