package io.scrimplb.app.core.store;

import io.scrimplb.app.core.certificates.JdkCrypto;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One revision of a document. Immutable.
 *
 * @param id a hash of the other fields, as 32 hexadecimal digits
 * @param number the revision's position in the history, starting at 1. It is always greater than the parents' numbers.
 *     Concurrent revisions can share a number
 * @param parents the IDs of the revisions that this revision replaces. A merge or conflict resolution has several
 *     parents
 * @param content a JSON object, or empty if the document was deleted
 * @param author the name of the token or program that made the change
 * @param time the time of the change, to the millisecond. It is later than the time of the parents
 * @param comment the reason for the change; may be empty
 */
public record Revision(
        String id,
        DocumentKey key,
        long number,
        List<String> parents,
        Optional<String> content,
        String author,
        Instant time,
        String comment,
        Provenance provenance) {
    /**
     * Orders revisions from oldest to newest. The revision number is compared before the timestamp, so a revision
     * follows its parents even if its author's clock was wrong.
     */
    public static final Comparator<Revision> HISTORY = Comparator.comparingLong(Revision::number)
            .thenComparing(Revision::time)
            .thenComparing(Revision::id);

    /**
     * Resolves conflicts between concurrent revisions. The most recent revision sorts last and wins. Ties are broken by
     * number and ID, so that all load balancers agree.
     */
    public static final Comparator<Revision> PRECEDENCE =
            Comparator.comparing(Revision::time).thenComparing(HISTORY);

    /** An id has 128 bits, enough to rule out accidental collisions. */
    private static final int ID_DIGITS = 32;

    public Revision {
        parents = List.copyOf(parents);
    }

    /** Creates a revision for an ordinary edit, as opposed to a merge or a conflict. */
    public Revision(
            String id,
            DocumentKey key,
            long number,
            List<String> parents,
            Optional<String> content,
            String author,
            Instant time,
            String comment) {
        this(id, key, number, parents, content, author, time, comment, Provenance.EDIT);
    }

    /** Creates a revision, computing its id and number. */
    public static Revision of(
            DocumentKey key,
            List<Revision> parents,
            Optional<String> content,
            String author,
            Instant time,
            String comment) {
        long number = 1 + parents.stream().mapToLong(Revision::number).max().orElse(0);
        List<String> ids = parents.stream().map(Revision::id).toList();
        return new Revision("", key, number, ids, content, author, time.truncatedTo(ChronoUnit.MILLIS), comment)
                .withId();
    }

    /** Returns a copy whose id is computed from the other fields. */
    public Revision withId() {
        return new Revision(expectedId(), key, number, parents, content, author, time, comment, provenance);
    }

    /** Returns a copy with the given provenance and a recomputed id. */
    public Revision with(Provenance other) {
        return new Revision("", key, number, parents, content, author, time, comment, other).withId();
    }

    /** Returns whether the id matches the other fields. */
    public boolean intact() {
        return id.equals(expectedId());
    }

    private String expectedId() {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        add(all, key.toString());
        add(all, Long.toString(number));
        add(all, String.join(",", parents));
        add(all, content.isPresent() ? "content" : "deleted");
        add(all, content.orElse(""));
        add(all, author);
        add(all, Long.toString(time.toEpochMilli()));
        add(all, comment);
        // IDs must survive a migration to the database, which does not store the provenance field. So hash this field
        // only for conflict revisions, which are never migrated.
        if (provenance.kind() == Provenance.Kind.CONFLICT) {
            provenance.keys().forEach(lost -> add(all, lost));
        }
        return JdkCrypto.hex(JdkCrypto.sha256(all.toByteArray())).substring(0, ID_DIGITS);
    }

    /** Appends a string with a length prefix, so that field boundaries are unambiguous. */
    private static void add(ByteArrayOutputStream all, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        all.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
        all.writeBytes(bytes);
    }
}
