package io.scrimplb.app.platform.peers;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A message-sized part of a request or answer between load balancers. Usually there is only one part.
 *
 * @param call the request number, assigned by the requester
 * @param hash the hash code of the whole text. It keeps different answers to a resent request from being mixed
 * @param index the position of this chunk, counted from 0
 */
record Chunk(long call, int hash, int index, int count, String text) {
    /** Maximum length of a chunk's text. It leaves 64 characters of the message for the chunk's other fields. */
    static final int CHARS = Topic.MAX_CHARS - 64;

    static final Codec<Chunk> CODEC = new Codec<>(Chunk::encode, Chunk::decode);

    Chunk {
        Objects.checkIndex(index, count);
    }

    static List<Chunk> split(long call, String text) {
        int count = countFor(text.length());
        List<Chunk> chunks = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            String part = text.substring(offset(text, index), offset(text, index + 1));
            chunks.add(new Chunk(call, text.hashCode(), index, count, part));
        }
        return chunks;
    }

    private static int countFor(int chars) {
        return chars / CHARS + 1;
    }

    /**
     * Returns the offset in the text at which a chunk starts. The offset is never inside a surrogate pair, because half
     * a pair cannot be encoded as UTF-8.
     */
    private static int offset(String text, int index) {
        int offset = index * CHARS;
        if (offset >= text.length()) {
            return text.length();
        }
        return offset > 0 && Character.isLowSurrogate(text.charAt(offset)) ? offset - 1 : offset;
    }

    String encode() {
        return call + " " + hash + " " + index + " " + count + " " + text;
    }

    private static Chunk decode(String message) {
        String[] fields = message.split(" ", 5);
        return new Chunk(
                Long.parseLong(fields[0]),
                Integer.parseInt(fields[1]),
                Integer.parseInt(fields[2]),
                Integer.parseInt(fields[3]),
                fields[4]);
    }

    /**
     * Reassembles a text from the chunks of one sender. If a chunk of a different text arrives, the chunks collected so
     * far are discarded. Not thread-safe.
     */
    static final class Assembler {
        private final NavigableMap<Integer, Chunk> chunks = new TreeMap<>();

        /**
         * Adds a chunk, and returns the whole text once it is complete.
         *
         * @param maxChars the approximate length limit; longer texts are ignored
         */
        Optional<String> add(Chunk chunk, int maxChars) {
            if (chunk.count == 1) {
                return Optional.of(chunk.text);
            }
            if (chunk.count > countFor(maxChars)) {
                return Optional.empty();
            }
            chunks.values().removeIf(other -> other.hash != chunk.hash || other.count != chunk.count);
            chunks.put(chunk.index, chunk);
            if (chunks.size() < chunk.count) {
                return Optional.empty();
            }
            String text = chunks.values().stream().map(Chunk::text).collect(Collectors.joining());
            chunks.clear();
            return Optional.of(text);
        }
    }
}
