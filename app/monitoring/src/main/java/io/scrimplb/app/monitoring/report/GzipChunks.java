package io.scrimplb.app.monitoring.report;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Compresses bytes and divides them into chunks of text that fit into messages. */
final class GzipChunks {
    /** A message may have 65,536 characters. The rest is for the number of the chunk. */
    static final int CHUNK_CHARS = 60_000;

    /** Chunks of one answer: 1.2 MB. Messages that wait for a member may take 2 MiB. */
    static final int MAX_CHUNKS = 20;

    /** Heap that an answer may take when it is parsed. */
    static final long MAX_TREE_BYTES = Runtime.getRuntime().maxMemory() / 4;

    /** Protects against a sender that lets few bytes become many. */
    static final int MAX_BYTES = (int) Math.min(32 << 20, MAX_TREE_BYTES / 4);

    private GzipChunks() {}

    /** @throws IOException if the answer is too large */
    static List<String> pack(byte[] bytes) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream(bytes.length / 8 + 64);
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(bytes);
        }
        String text = Base64.getEncoder().encodeToString(packed.toByteArray());
        if (text.length() > MAX_CHUNKS * CHUNK_CHARS) {
            throw new IOException("an answer has " + text.length() + " characters, which is too much for messages");
        }
        List<String> chunks = new ArrayList<>();
        for (int at = 0; at < text.length(); at += CHUNK_CHARS) {
            chunks.add(text.substring(at, Math.min(text.length(), at + CHUNK_CHARS)));
        }
        return chunks;
    }

    /** @throws IOException if the text is damaged, or too large */
    static byte[] unpack(String text) throws IOException {
        try (GZIPInputStream in =
                new GZIPInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(text)))) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("an answer is too large");
            }
            return bytes;
        } catch (IllegalArgumentException e) {
            throw new IOException("an answer is damaged", e);
        }
    }
}
