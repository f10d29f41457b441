package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.Document;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable in-memory snapshot of all configuration documents in the database, as they were after a particular
 * change.
 */
final class Mirror {
    /** Number of recently deleted documents that are kept so that they can be restored. */
    static final int MAX_DELETED = 1_000;

    /**
     * Maximum number of documents in a snapshot. This is a safeguard against running out of memory because of a manual edit of the database. In normal operation, the database holds at most half as many.
     */
    static final int MAX_ENTRIES = 40_000;

    /**
     * Maximum total size of all documents, in characters. Like {@link #MAX_ENTRIES}, it keeps an oversized
     * configuration from exhausting memory.
     */
    static final long MAX_CHARS = 16_000_000;

    static final Mirror EMPTY = new Mirror(Position.START, new Builder());

    /**
     * A position in the change log.
     *
     * @param revision the ID of the change at this position. The serial number alone is not enough: if a database
     *     failover loses changes, their numbers can be reused
     */
    record Position(long serial, String revision) {
        static final Position START = new Position(0, "");
    }

    /**
     * The state of one document. If its latest change in the database is invalid, the previous valid revision stays in
     * effect.
     *
     * @param serial the serial number of the latest change, valid or not
     * @param inForce the latest valid revision, if any
     * @param refusal why the latest change is invalid, or empty if it is valid
     */
    record Entry(DocumentKey key, long serial, Optional<Revision> inForce, Optional<String> refusal) {

        boolean deleted() {
            return refusal.isEmpty() && inForce.flatMap(Revision::content).isEmpty();
        }

        private long digest() {
            return deleted()
                    ? 0
                    : serial * inForce.map(Revision::id).orElse("-").hashCode();
        }

        private int chars() {
            return inForce.flatMap(Revision::content).map(String::length).orElse(0);
        }
    }

    private final Position position;
    private final Builder built;
    private final SortedMap<DocumentKey, Entry> entries;
    private final Configuration configuration;

    private Mirror(Position position, Builder built) {
        this.position = position;
        this.built = built;
        this.entries = built.entries;
        this.configuration = new Configuration(built.documents);
        built.documents.clear();
    }

    Position position() {
        return position;
    }

    long serial() {
        return position.serial();
    }

    Configuration configuration() {
        return configuration;
    }

    /** Returns a checksum of the documents. It detects accidental differences but is not cryptographically secure. */
    long digest() {
        return built.digest;
    }

    Collection<Entry> entries() {
        return entries.values();
    }

    Optional<Entry> entry(DocumentKey key) {
        return Optional.ofNullable(entries.get(key));
    }

    /**
     * Returns true if this snapshot has documents and {@code other} has no record of any of them, not even of their
     * deletion. This suggests that the database was replaced or wiped.
     */
    boolean isUnknownTo(Mirror other) {
        return !entries.isEmpty() && entries.keySet().stream().noneMatch(other.entries::containsKey);
    }

    /** Returns the distinct messages of the documents whose latest change was rejected. */
    List<String> refusals() {
        return built.refusals.values().stream().distinct().toList();
    }

    /** Returns a builder initialized with the contents of this mirror. */
    Builder next() {
        Builder next = new Builder();
        next.entries.putAll(entries);
        next.documents.putAll(configuration.documents());
        next.refusals.putAll(built.refusals);
        next.deleted.putAll(built.deleted);
        next.chars = built.chars;
        next.digest = built.digest;
        return next;
    }

    /** Builds a mirror by adding newer entries. Not thread-safe, and {@link #build} may be called only once. */
    static final class Builder {
        private final SortedMap<DocumentKey, Entry> entries = new TreeMap<>();
        private final SortedMap<DocumentKey, Document> documents = new TreeMap<>();
        private final SortedMap<DocumentKey, String> refusals = new TreeMap<>();
        private final SortedMap<Long, DocumentKey> deleted = new TreeMap<>();
        private long chars;
        private long digest;

        private Builder() {}

        /** @throws IllegalArgumentException if there are too many documents */
        void put(Entry entry) {
            DocumentKey key = entry.key();
            remove(key);
            entries.put(key, entry);
            entry.inForce().ifPresent(revision -> documents.put(key, new Document(revision)));
            entry.refusal().ifPresent(refusal -> refusals.put(key, refusal));
            chars += entry.chars();
            digest += entry.digest();
            if (entry.deleted()) {
                deleted.put(entry.serial(), key);
            }
            if (deleted.size() > MAX_DELETED) {
                remove(Objects.requireNonNull(deleted.remove(deleted.firstKey())));
            }
            if (entries.size() > MAX_ENTRIES + MAX_DELETED || chars > MAX_CHARS) {
                throw new IllegalArgumentException("it has more documents than a load balancer can hold; delete some");
            }
        }

        private void remove(DocumentKey key) {
            Entry gone = entries.remove(key);
            if (gone != null) {
                documents.remove(key);
                refusals.remove(key);
                deleted.remove(gone.serial());
                chars -= gone.chars();
                digest -= gone.digest();
            }
        }

        Mirror build(Position position) {
            return new Mirror(position, this);
        }

        /**
         * Builds the snapshot and verifies it. Returns empty if the checksum of its documents differs from {@code
         * digest}.
         */
        Optional<Mirror> build(Position position, long digest) {
            return Optional.of(build(position)).filter(mirror -> mirror.digest() == digest);
        }
    }
}
