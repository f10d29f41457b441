package io.scrimplb.app.platform.store.embedded;

import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.Revision;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The latest revisions of one document. The revision with the latest time is in force. Immutable.
 *
 * @param revisions at least one revision, newest first. Older revisions beyond {@link #MAX_REVISIONS} are dropped
 */
record DocumentHistory(List<Revision> revisions) {
    static final int MAX_REVISIONS = 10;

    /** Approximate length of an encoded revision, without its content and comment. */
    private static final int OVERHEAD_CHARS = 250;

    DocumentHistory {
        revisions = revisions.stream()
                .distinct()
                .sorted(Revision.PRECEDENCE.reversed())
                .limit(MAX_REVISIONS)
                .toList();
    }

    static DocumentHistory of(Revision revision) {
        return new DocumentHistory(List.of(revision));
    }

    DocumentHistory merge(DocumentHistory other) {
        return new DocumentHistory(
                Stream.concat(revisions.stream(), other.revisions.stream()).toList());
    }

    Revision current() {
        return revisions.get(0);
    }

    boolean isDeleted() {
        return current().content().isEmpty();
    }

    /** Returns whether the last two revisions both have this content. */
    boolean repeats(Optional<String> content) {
        return revisions.size() > 1
                && current().content().equals(content)
                && revisions.get(1).content().equals(content);
    }

    /** A revision has lost if it is not in force, although no other revision was based on it. */
    Document document() {
        Set<String> parents = new HashSet<>();
        revisions.forEach(revision -> parents.addAll(revision.parents()));
        return new Document(
                current(),
                revisions.stream()
                        .skip(1)
                        .filter(revision -> !parents.contains(revision.id()))
                        .toList());
    }

    /** Returns the approximate length of the encoded revisions. */
    int chars() {
        return revisions.stream()
                .mapToInt(revision -> OVERHEAD_CHARS
                        + revision.content().orElse("").length()
                        + revision.comment().length())
                .sum();
    }

    long digest() {
        return revisions.stream()
                .mapToLong(revision -> TableDefinition.hash(revision.id()))
                .sum();
    }
}
