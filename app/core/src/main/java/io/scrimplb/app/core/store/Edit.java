package io.scrimplb.app.core.store;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A request to change one document.
 *
 * @param content the new content, a JSON object; empty to delete the document
 * @param expected id of the revision that must be the current one, or {@link #NO_DOCUMENT}. Empty to accept any
 * @param decides ids of conflicts that this edit decides, so that they are no longer shown
 * @param author who makes the change: the name of a token or of a program
 * @param comment why; may be empty
 * @param patched the keys that the request has named, as JSON pointers; empty if it has sent the whole document
 */
public record Edit(
        DocumentKey key,
        Optional<String> content,
        Optional<String> expected,
        Set<String> decides,
        String author,
        String comment,
        List<String> patched) {
    /** Expected if the document must not exist. */
    public static final String NO_DOCUMENT = "none";

    public static final int MAX_COMMENT_CHARS = 500;
    private static final int MAX_AUTHOR_CHARS = 100;

    public Edit {
        decides = Set.copyOf(decides);
        patched = List.copyOf(patched);
    }

    /**
     * Checks what every store checks, and returns the content without white space.
     *
     * @param current the current revision of the document; empty if there is none
     * @throws StoreException if another revision is expected, or the content or the comment is not allowed
     */
    public Optional<String> checkedContent(Optional<Revision> current) throws StoreException {
        if (expected.isPresent()) {
            checkExpected(expected.get(), current);
        }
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

    private void checkExpected(String id, Optional<Revision> current) throws StoreException {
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
