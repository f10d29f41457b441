package io.scrimplb.app.fleet.postgresql;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.peers.Codec;
import java.util.List;

/** The messages of the {@link PeerExchange}. */
sealed interface MirrorMessage {
    Codec<MirrorMessage> CODEC = Codec.json(MirrorMessage::write, MirrorMessage::read);

    /** The latest change that is in force at the sender, and whether the sender can use the database. */
    record Progress(Mirror.Position position, boolean connected) implements MirrorMessage {}

    /** Requests the documents that have changed after a serial. */
    record PageRequest(long after) implements MirrorMessage {}

    /** The response to a request. Position and digest describe the sender's whole mirror. */
    record Page(Mirror.Position position, long digest, long after, List<Mirror.Entry> entries, boolean more)
            implements MirrorMessage {}

    /** The database no longer has the receiver's latest change. */
    record Lost(Mirror.Position position) implements MirrorMessage {}

    private static JsonNode write(MirrorMessage message) {
        if (message instanceof Progress progress) {
            return MirrorJson.write(progress.position()).put("type", "position").put("connected", progress.connected());
        } else if (message instanceof PageRequest request) {
            return MirrorJson.object().put("type", "ask").put("after", request.after());
        } else if (message instanceof Page page) {
            ObjectNode json = MirrorJson.write(page.position()).put("digest", page.digest());
            json.put("type", "page").put("after", page.after());
            page.entries().stream().map(MirrorJson::write).forEach(json.putArray("entries")::add);
            return json.put("more", page.more());
        }
        return MirrorJson.write(((Lost) message).position()).put("type", "lost");
    }

    private static MirrorMessage read(JsonNode json) {
        Mirror.Position position = MirrorJson.readPosition(json);
        long after = json.path("after").asLong();
        return switch (json.path("type").asText()) {
            case "position" -> new Progress(position, json.path("connected").asBoolean());
            case "ask" -> new PageRequest(after);
            case "page" ->
                new Page(
                        position,
                        json.path("digest").asLong(),
                        after,
                        json.path("entries")
                                .valueStream()
                                .map(MirrorJson::readEntry)
                                .toList(),
                        json.path("more").asBoolean());
            case "lost" -> new Lost(position);
            default -> throw new IllegalArgumentException("unknown type");
        };
    }
}
