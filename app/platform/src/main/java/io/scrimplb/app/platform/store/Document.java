package io.scrimplb.app.platform.store;

import io.scrimplb.app.platform.config.settings.Lineage;
import java.util.List;
import java.util.Optional;

/**
 * The current state of a configuration document. Immutable.
 *
 * @param current the effective revision, which has no content if the document was deleted
 * @param lost the revisions in the history that were overruled by a concurrent, later edit; usually empty
 * @param lineage the revisions on which the effective revision is based
 */
public record Document(Revision current, List<Revision> lost, Lineage lineage) {
    public Document {
        lost = List.copyOf(lost);
    }

    /** Creates a document whose history cannot branch. */
    public Document(Revision current) {
        this(current, List.of(), Lineage.linear(current.time().toEpochMilli()));
    }

    /** Returns the content as a JSON object, or empty if the document was deleted. */
    public Optional<String> content() {
        return current.content();
    }
}
