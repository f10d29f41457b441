package io.scrimplb.app.fleet.postgresql;

import io.scrimplb.app.core.peers.Codec;
import java.util.List;

/** The messages of the {@link PeerExchange}. */
sealed interface MirrorMessage {
    Codec<MirrorMessage> CODEC = Codec.of(MirrorJson.BINDING, MirrorMessage.class);

    /** The latest change that is in force at the sender, and whether the sender can use the database. */
    record Progress(Mirror.Position position, boolean connected) implements MirrorMessage {}

    /** Requests the documents that have changed after a serial. */
    record PageRequest(long after) implements MirrorMessage {}

    /** The response to a request. Position and digest describe the sender's whole mirror. */
    record Page(Mirror.Position position, long digest, long after, List<Mirror.Entry> entries, boolean more)
            implements MirrorMessage {}

    /** The database no longer has the receiver's latest change. */
    record Lost(Mirror.Position position) implements MirrorMessage {}
}
