package io.scrimplb.app.platform.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import java.util.Optional;

/**
 * An unsaved change to a document.
 *
 * @param expected see {@link Edit#expected}
 * @param consent which protection the change ends
 */
public record DocumentEdit(
        DocumentKey key,
        Optional<String> textBefore,
        Optional<String> textAfter,
        Optional<String> expected,
        Consent consent)
        implements PlaceEdit {

    /** Creates an edit that fails if somebody has changed the document since {@code seen}. */
    public static DocumentEdit of(Configuration seen, DocumentKey key, Optional<String> content, Consent consent) {
        String revision = seen.revision(key).map(Revision::id).orElse(Edit.NO_DOCUMENT);
        return new DocumentEdit(key, seen.content(key), content, Optional.of(revision), consent);
    }

    @Override
    public String place() {
        return key.toString();
    }

    /** Returns the keys before the edit, which are none if the document does not exist. */
    public ObjectNode keysBefore() {
        return DocumentContent.read(textBefore.orElse("{}"));
    }

    public ObjectNode keysAfter() {
        return DocumentContent.read(textAfter.orElse("{}"));
    }

    /** Returns whether the document defines an application, as opposed to holding settings for it. */
    public boolean isDefinition() {
        return key.kind().equals(DocumentSchema.STATIC_BACKENDS);
    }

    public Edit toEdit(String author, String comment) {
        return new Edit(key, textAfter, expected, author, comment);
    }
}
