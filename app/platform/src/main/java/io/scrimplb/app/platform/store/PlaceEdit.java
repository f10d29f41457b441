package io.scrimplb.app.platform.store;

import java.util.Optional;

/** The text of an application file or a document before and after an edit. It is empty if the place does not exist. */
public interface PlaceEdit {

    /** Returns the name of the file without its directory, or the key of the document, which has a slash. */
    String place();

    Optional<String> textBefore();

    Optional<String> textAfter();
}
