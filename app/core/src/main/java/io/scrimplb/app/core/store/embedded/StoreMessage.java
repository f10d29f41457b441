package io.scrimplb.app.core.store.embedded;

import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Replication;
import io.scrimplb.app.core.store.DocumentKey;
import io.scrimplb.app.core.store.Revision;
import io.scrimplb.app.core.store.StoreException;
import io.scrimplb.seed.io.JsonBinding;
import java.util.Map;
import java.util.Optional;

/**
 * The messages between the embedded stores of a cluster. A reader ignores unknown fields and drops unknown types, so a change that older
 * readers would misunderstand needs a new type.
 */
sealed interface StoreMessage {
    Codec<StoreMessage> CODEC = Codec.of(
            JsonBinding.STANDARD
                    .with(DocumentKey.class, String.class, DocumentKey::toString, DocumentKey::parse)
                    .with(
                            Revision.class,
                            RevisionCodec.Line.class,
                            RevisionCodec.Line::of,
                            RevisionCodec.Line::toRevision),
            StoreMessage.class);

    /**
     * Says what a load balancer has.
     *
     * @param digest of all its documents
     * @param answer whether the other one has to say the same, and to send {@link Digests} if it has other documents
     */
    record Hello(String digest, boolean answer) implements StoreMessage {}

    /**
     * The digests of all documents in a range of keys. The receiver sends the histories that are different.
     *
     * @param after excluded; empty for the beginning
     * @param upTo included; empty for the end
     */
    record Digests(Optional<DocumentKey> after, Optional<DocumentKey> upTo, Map<DocumentKey, String> digests)
            implements StoreMessage {}

    /**
     * A piece of a history, see {@link RevisionCodec}. Pieces come in order.
     *
     * @param number 0 for the first piece
     * @param answer whether the receiver has to send its own history if it has more
     */
    record HistoryPart(DocumentKey key, int number, boolean last, boolean answer, String text)
            implements StoreMessage {}

    /** Asks the coordinator to accept a revision. Repeated until it answers with {@link Accepted} or {@link Refused}. */
    record Proposal(Revision revision) implements StoreMessage {}

    /** See {@link SaveResult}. */
    record Accepted(String revision, Replication replication) implements StoreMessage {}

    /** See {@link StoreException}. */
    record Refused(String revision, StoreException.Kind kind, String message) implements StoreMessage {}

    /** A new revision that counts. Repeated until the other one answers with {@link Stored}. */
    record Change(Revision revision) implements StoreMessage {}

    /**
     * A load balancer has a new revision.
     *
     * @param problem as {@link DocumentTable#objection}; empty for none
     */
    record Stored(String revision, String problem) implements StoreMessage {}
}
