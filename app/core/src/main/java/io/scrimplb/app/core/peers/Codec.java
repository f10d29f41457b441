package io.scrimplb.app.core.peers;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.JsonBinding;
import io.scrimplb.io.JsonTrees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Converts the messages of a {@link Topic} to and from text.
 *
 * @param encoder called on the sender's thread
 * @param decoder called on the subscriber's worker
 */
public record Codec<M>(Function<M, String> encoder, Decoder<M> decoder) {
    /** The codec for plain text messages. */
    public static final Codec<String> TEXT = new Codec<>(text -> text, text -> text);

    private static final JsonTrees JSON = new JsonTrees();

    /** Returns a JSON codec for a record type, or for a sealed interface implemented by records. */
    public static <M> Codec<M> of(Class<M> type) {
        return of(JsonBinding.STANDARD, type);
    }

    /** Returns a JSON codec that uses a custom binding, for types that the standard binding cannot convert. */
    public static <M> Codec<M> of(JsonBinding binding, Class<M> type) {
        return json(message -> binding.toTree(message, type), json -> binding.fromTree(json, type));
    }

    /**
     * Returns a codec that converts messages through JSON trees. Any exception from the reader marks the message as
     * invalid.
     */
    public static <M> Codec<M> json(Function<M, JsonNode> writer, Function<JsonNode, M> reader) {
        return new Codec<>(message -> JSON.text(writer.apply(message)), text -> reader.apply(JSON.readTree(text)));
    }

    /** Returns a codec for lists, with one element per line. The text of an element must not contain a line break. */
    public Codec<List<M>> lines() {
        return new Codec<>(
                list -> list.stream()
                        .map(element -> encoder.apply(element) + '\n')
                        .collect(Collectors.joining()),
                text -> {
                    List<M> list = new ArrayList<>();
                    for (String line : text.lines().toList()) {
                        list.add(decoder.decode(line));
                    }
                    return list;
                });
    }

    /** Parses a message. Any exception marks the message as invalid. */
    @FunctionalInterface
    public interface Decoder<M> {
        M decode(String text) throws IOException;
    }
}
