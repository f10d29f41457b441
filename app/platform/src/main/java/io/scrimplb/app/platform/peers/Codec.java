package io.scrimplb.app.platform.peers;

import io.scrimplb.io.Json;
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

    /** Returns a JSON codec for a record type, or for a sealed interface implemented by records. */
    public static <M> Codec<M> of(Class<M> type) {
        return new Codec<>(message -> Json.text(message, type), text -> Json.read(Json.parse(text), type));
    }

    /**
     * Returns a codec for another type, which is sent as this one. Any exception from the reader marks the message as invalid. */
    public <T> Codec<T> map(Function<T, M> writer, Function<M, T> reader) {
        return new Codec<>(writer.andThen(encoder), text -> reader.apply(decoder.decode(text)));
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
