package io.scrimplb.app.platform.store;

import java.util.Optional;

/**
 * A request to change one document.
 *
 * @param content the new content as a JSON object, or empty to delete the document
 * @param expected if present, the edit fails unless the current revision has this id. Use {@link #NO_DOCUMENT} to
 *     require that the document does not exist
 * @param author the name of the token or program making the change
 * @param comment the reason for the change; may be empty
 */
public record Edit(
        DocumentKey key, Optional<String> content, Optional<String> expected, String author, String comment) {
    /** The value of {@code expected} that requires the document not to exist. */
    public static final String NO_DOCUMENT = "none";

    public static final int MAX_COMMENT_CHARS = 500;
    private static final int MAX_AUTHOR_CHARS = 100;

    /**
     * Performs the checks common to all stores and returns the content in compact form.
     *
     * @param current the document's current revision, if any
     * @throws StoreException if a different revision was expected, or the content or comment is invalid
     */
    public Optional<String> checkedContent(Optional<Revision> current) throws StoreException {
        checkExpected(key, expected, current);
        if (comment.length() > MAX_COMMENT_CHARS || author.length() > MAX_AUTHOR_CHARS) {
            throw new StoreException(
                    StoreException.Kind.INVALID,
                    "the comment is too long; the limit is " + MAX_COMMENT_CHARS + " characters");
        }
        try {
            return content.map(DocumentContent::compact);
        } catch (IllegalArgumentException e) {
            throw new StoreException(StoreException.Kind.INVALID, String.valueOf(e.getMessage()));
        }
    }

    /** Fails unless a document has the expected revision. Passes if none is expected. */
    public static void checkExpected(DocumentKey key, Optional<String> expected, Optional<Revision> current)
            throws StoreException {
        if (expected.isEmpty()) {
            return;
        }
        String id = expected.get();
        if (id.equals(NO_DOCUMENT)) {
            if (current.isPresent() && current.get().content().isPresent()) {
                throw StoreException.changed(current.get());
            }
        } else if (current.isEmpty()) {
            throw new StoreException(StoreException.Kind.CHANGED, "there is no document " + key);
        } else if (!current.get().id().equals(id)) {
            throw StoreException.changed(current.get());
        }
    }
}
