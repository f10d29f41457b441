package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.io.Json;
import io.scrimplb.io.JsonLimits;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Base64;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Asks another load balancer for one part of its state. The response is a gzip-compressed JSON array.
 *
 * @param argument a part-specific argument, such as an application name; may be empty
 */
record FleetRequest(FleetPart part, String argument) {
    /**
     * Maximum size of a compressed response. It must fit in the send queue for one member, which is limited to 2 MiB.
     */
    private static final int MAX_CHARS = 1_200_000;

    /** Maximum heap usage of a parsed response. */
    private static final long MAX_TREE_BYTES = Runtime.getRuntime().maxMemory() / 4;

    /** Maximum size of a decompressed answer, which protects against decompression bombs. */
    private static final int MAX_BYTES = (int) Math.min(32 << 20, MAX_TREE_BYTES / 4);

    private static final int MAX_QUEUED_REQUESTS = 16;
    private static final Duration RESEND_INTERVAL = Duration.ofMillis(300);

    private static final ObjectReader JSON = Json.reader(JsonLimits.tokens(MAX_TREE_BYTES / JsonLimits.TOKEN_BYTES));

    static final Question<FleetRequest, ArrayNode> QUESTION = question("fleet");

    /** Asks for the parts that {@linkplain FleetPart#readsDisk read the disk}, so that they delay no other answer. */
    static final Question<FleetRequest, ArrayNode> DISK_QUESTION = question("request-log");

    private static Question<FleetRequest, ArrayNode> question(String name) {
        return new Question<>(
                        name,
                        Codec.of(FleetRequest.class),
                        new Codec<>(FleetRequest::compress, FleetRequest::decompress))
                .withResendInterval(RESEND_INTERVAL)
                .withMaxChars(MAX_CHARS)
                .withMaxInProgress(MAX_QUEUED_REQUESTS);
    }

    private static String compress(ArrayNode entries) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
            out.write(Json.bytes(entries));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getEncoder().encodeToString(compressed.toByteArray());
    }

    private static ArrayNode decompress(String text) throws IOException {
        try (GZIPInputStream in =
                new GZIPInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(text)))) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("the response is too large");
            }
            return (ArrayNode) JSON.readTree(bytes);
        }
    }
}
