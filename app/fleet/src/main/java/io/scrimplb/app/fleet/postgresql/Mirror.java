package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.core.config.StaticBackendLimit;
import io.scrimplb.app.core.store.Configuration;
import io.scrimplb.app.core.store.Document;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** What the change log says about every document, up to one change. Immutable. */
final class Mirror {
    /** Deleted documents that are remembered, the latest ones, so that they can be brought back. */
    static final int MAX_DELETED = 1_000;

    /** Twice what the database takes. Stops a load balancer or an owner of the tables that does not keep to that. */
    static final int MAX_ENTRIES = 40_000;

    /** Like {@link #MAX_ENTRIES}, for the content of all documents. */
    static final long MAX_CHARS = 16_000_000;

    static final Mirror EMPTY = new Mirror(Position.START, new Builder());

    /**
     * A place in the change log.
     *
     * @param revision id of the change there. After a failover that lost changes, another change may have the same serial
     */
    record Position(long serial, String revision) {
        static final Position START = new Position(0, "");
    }

    /**
     * One document.
     *
     * @param serial of its latest change
     * @param inForce its latest valid revision; empty if it never had one
     * @param refusal why its latest change has no effect, for people; empty if it has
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

    /** Equal if two mirrors have the same documents. Finds accidents, not attacks. */
    long digest() {
        return built.digest;
    }

    Collection<Entry> entries() {
        return entries.values();
    }

    Optional<Entry> entry(DocumentKey key) {
        return Optional.ofNullable(entries.get(key));
    }

    /** Whether this has documents, and the other one knows none of them, not even as deleted. */
    boolean isUnknownTo(Mirror other) {
        return !entries.isEmpty() && entries.keySet().stream().noneMatch(other.entries::containsKey);
    }

    /** Why this load balancer cannot serve these documents; empty if it can. */
    Optional<String> tooLarge() {
        return entries.size() <= StaticBackendLimit.MAX
                ? Optional.empty()
                : StaticBackendLimit.refusal(entries.values().stream()
                        .filter(entry -> entry.key().kind().equals(StaticBackendLimit.KIND) && entry.chars() > 0)
                        .count());
    }

    /** Why changes have no effect, one line for each document. */
    List<String> refusals() {
        return List.copyOf(built.refusals.values());
    }

    /** Starts a later mirror. */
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

    /** Collects newer entries. Not thread-safe, and for one {@link #build}. */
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
            entry.inForce().ifPresent(revision -> documents.put(key, new Document(revision, List.of())));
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

        /** Empty unless the mirror has the expected digest. */
        Optional<Mirror> build(Position position, long digest) {
            return Optional.of(build(position)).filter(mirror -> mirror.digest() == digest);
        }
    }
}
