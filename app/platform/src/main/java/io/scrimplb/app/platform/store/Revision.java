package io.scrimplb.app.platform.store;

import io.scrimplb.io.Sha256;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One revision of a document. Immutable.
 *
 * @param id a hash of the other fields, as 32 hexadecimal digits
 * @param number the revision's position in the history, starting at 1. It is always greater than the parents' numbers.
 *     Concurrent revisions can share a number
 * @param parents the ID of the revision on which this revision is based, unless it is the first. Further IDs name
 *     a merged revision or earlier ancestors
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
        String comment) {
    /**
     *  The most recent revision sorts last and wins. Ties are broken by
     * number and ID, so that all load balancers agree.
     */
    public static final Comparator<Revision> PRECEDENCE = Comparator.comparing(Revision::time)
            .thenComparingLong(Revision::number)
            .thenComparing(Revision::id);

    /** An id has 128 bits, enough to rule out accidental collisions. */
    private static final int ID_DIGITS = 32;

    /** Begins the comment of a revision that gets no event, because the edit to which it belongs has one. */
    public static final String PART = "part of an edit of several places";

    public Revision {
        parents = List.copyOf(parents);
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

    /** Returns a copy that also names earlier ancestors as its parents, up to a total of {@code max}. */
    public Revision withAncestors(List<String> ancestors, int max) {
        List<String> all =
                Stream.concat(parents.stream(), ancestors.stream()).limit(max).toList();
        return new Revision("", key, number, all, content, author, time, comment).withId();
    }

    /** Returns a copy whose id is computed from the other fields. */
    public Revision withId() {
        return new Revision(expectedId(), key, number, parents, content, author, time, comment);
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

        return Sha256.hex(all.toByteArray()).substring(0, ID_DIGITS);
    }

    /** Appends a string with a length prefix, so that field boundaries are unambiguous. */
    private static void add(ByteArrayOutputStream all, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        all.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
        all.writeBytes(bytes);
    }
}
