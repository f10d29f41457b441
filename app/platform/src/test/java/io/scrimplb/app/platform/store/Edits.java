package io.scrimplb.app.platform.store;

import java.util.Optional;

/** The usual {@link Edit}s of tests. */
public final class Edits {
    private Edits() {}

    public static Edit put(DocumentKey key, String content, String author, String comment) {
        return new Edit(key, Optional.of(content), Optional.empty(), author, comment);
    }

    public static Edit delete(DocumentKey key, String author, String comment) {
        return new Edit(key, Optional.empty(), Optional.empty(), author, comment);
    }

    /** The same edit, but only if this revision is still the current one. */
    public static Edit ifCurrent(Edit edit, String revision) {
        return new Edit(edit.key(), edit.content(), Optional.of(revision), edit.author(), edit.comment());
    }
}
