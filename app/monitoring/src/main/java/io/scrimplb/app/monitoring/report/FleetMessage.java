package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.core.peers.Codec;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * A message of the {@link FleetExchange}:
 *
 * <pre>{@code
 * ask 4711 applications blog 1766084400000
 * answer 4711 0 2 H4sIAAAA…
 * }</pre>
 */
sealed interface FleetMessage {
    Codec<FleetMessage> CODEC = new Codec<>(FleetMessage::encode, FleetMessage::decode);

    String encode();

    /** @param sentMillis since the epoch, by the sender's clock */
    record Request(long id, FleetPart part, String argument, long sentMillis) implements FleetMessage {
        @Override
        public String encode() {
            return "ask " + id + " " + part.label() + " " + URLEncoder.encode(argument, StandardCharsets.UTF_8) + " "
                    + sentMillis;
        }
    }

    /** One of the {@code count} chunks of a response, counted from 0. */
    record Chunk(long id, int index, int count, String text) implements FleetMessage {
        @Override
        public String encode() {
            return "answer " + id + " " + index + " " + count + " " + text;
        }
    }

    private static FleetMessage decode(String text) throws IOException {
        String[] words = text.split(" ", 5);
        long id = Long.parseLong(words[1]);
        return switch (words[0]) {
            case "ask" ->
                new Request(
                        id,
                        FleetPart.of(words[2]).orElseThrow(),
                        URLDecoder.decode(words[3], StandardCharsets.UTF_8),
                        Long.parseLong(words[4]));
            case "answer" -> new Chunk(id, Integer.parseInt(words[2]), Integer.parseInt(words[3]), words[4]);
            default -> throw new IOException("unknown message");
        };
    }
}
