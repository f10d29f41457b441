package io.scrimplb.app.core.admin;

import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonTrees;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A complete response, or the beginning of one that goes on. Immutable. */
public final class Reply implements HandlerResult {
    private static final JsonTrees JSON = new JsonTrees();

    public static final Reply BUSY =
            text(503, "too many requests are waiting; try again later").with("Retry-After", "1");

    private final int status;
    private final String contentType;
    private final byte[] body;
    private final Map<String, String> headers;
    private final @Nullable Consumer<ResponseStream> stream;

    private Reply(int status, String contentType, byte[] body, Map<String, String> headers) {
        this(status, contentType, body, headers, null);
    }

    private Reply(
            int status,
            String contentType,
            byte[] body,
            Map<String, String> headers,
            @Nullable Consumer<ResponseStream> stream) {
        this.status = status;
        this.contentType = contentType;
        this.body = body;
        this.headers = Map.copyOf(headers);
        this.stream = stream;
    }

    /** @param body the reply keeps the array */
    public static Reply of(String contentType, byte[] body) {
        return new Reply(200, contentType, body, Map.of());
    }

    /** @param body JSON in UTF-8; the reply keeps the array */
    public static Reply json(int status, byte[] body) {
        return new Reply(status, "application/json", body, Map.of());
    }

    /**
     * Creates a JSON response.
     *
     * @param body a record or a {@code JsonNode}. If this were declared as {@code Record}, the JVM would load the records of all resources
     *     at the start, to verify the callers
     */
    public static Reply json(int status, Object body) {
        return json(status, jsonText(body).getBytes(StandardCharsets.UTF_8));
    }

    /** As {@link #json(int, Object)}, followed by a line end for terminals. */
    public static Reply jsonLine(int status, Object body) {
        return json(status, (jsonText(body) + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private static String jsonText(Object body) {
        return JSON.text(JsonBinding.STANDARD.toTree(body, Object.class));
    }

    /** @param text one line without a line end */
    public static Reply text(int status, String text) {
        return new Reply(status, "text/plain; charset=utf-8", (text + "\n").getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /**
     * Server-sent events.
     *
     * @param begun called on the event loop when the client can get events; must not block
     */
    public static Reply events(Consumer<ResponseStream> begun) {
        return new Reply(200, "text/event-stream", new byte[0], Map.of(), begun);
    }

    /** The same with one more header. */
    public Reply with(String name, String value) {
        Map<String, String> more = new HashMap<>(headers);
        more.put(name, value);
        return new Reply(status, contentType, body, more, stream);
    }

    public int status() {
        return status;
    }

    String contentType() {
        return contentType;
    }

    public byte[] body() {
        return body;
    }

    /** Headers in addition to those that every response has. */
    public Map<String, String> headers() {
        return headers;
    }

    /** Gets the rest of the response; null if it is complete. */
    @Nullable
    Consumer<ResponseStream> stream() {
        return stream;
    }

    /** A response that goes on until the client leaves, such as server-sent events. Thread-safe. */
    @FunctionalInterface
    public interface ResponseStream {
        /**
         * Sends text to the client. Returns at once.
         *
         * @return false if the client has left, or has been disconnected because it reads too slowly
         */
        boolean send(String text);
    }
}
