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
 * One change of one document. Immutable.
 *
 * @param id 32 hexadecimal digits, the same on every load balancer. Made from all other values, so a damaged revision is noticed
 * @param number 1 for a new document, else one more than the highest number of the parents. Two revisions from the two sides of a
 *     partition can have the same number
 * @param parents ids of the revisions that it replaces. Several if it is a merge or decides a conflict, none for a new document
 * @param content a JSON object; empty if the document was deleted
 * @param author who made the change: the name of a token or of a program
 * @param time in milliseconds, by the clock of the database or the {@link io.scrimplb.app.core.peers.HybridClock}
 * @param comment why; may be empty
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
    /** The order in a history, which no wrong clock can change. */
    public static final Comparator<Revision> HISTORY = Comparator.comparingLong(Revision::number)
            .thenComparing(Revision::time)
            .thenComparing(Revision::id);

    /**
     * The highest of several revisions counts. That is the latest one; the rest only makes sure that all load balancers
     * choose the same.
     */
    public static final Comparator<Revision> PRECEDENCE =
            Comparator.comparing(Revision::time).thenComparing(HISTORY);

    /** 128 bits: no two revisions get the same id by chance. */
    private static final int ID_DIGITS = 32;

    public Revision {
        parents = List.copyOf(parents);
    }

    /** A plain edit. */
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

    /** Makes a revision with its id and number. */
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

    /** The same values with the id that belongs to them. */
    public Revision withId() {
        return new Revision(expectedId(), key, number, parents, content, author, time, comment, provenance);
    }

    /** The same values with another provenance, and the id that belongs to them. */
    public Revision with(Provenance other) {
        return new Revision("", key, number, parents, content, author, time, comment, other).withId();
    }

    /** Whether the id belongs to the other values. */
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
        // Other revisions have to keep their ids in the database, which has no provenance.
        if (provenance.kind() == Provenance.Kind.CONFLICT) {
            provenance.keys().forEach(lost -> add(all, lost));
        }
        return JdkCrypto.hex(JdkCrypto.sha256(all.toByteArray())).substring(0, ID_DIGITS);
    }

    /** With its length, so that no text can look like the end of one and the beginning of the next. */
    private static void add(ByteArrayOutputStream all, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        all.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
        all.writeBytes(bytes);
    }
}
