package io.scrimplb.app.platform.admin;

import io.scrimplb.io.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A complete response. Immutable.
 *
 * @param headers the headers to send in addition to the default response headers
 * @param changes what the request has changed; see {@link #withChange}
 */
public record Reply(int status, String contentType, byte[] body, Map<String, String> headers, List<Change> changes)
        implements HandlerResult {

    public static final Reply BUSY =
            text(503, "too many requests are waiting; try again later").with("Retry-After", "1");

    public Reply {
        headers = Map.copyOf(headers);
        changes = List.copyOf(changes);
    }

    /** Creates the response to a request that changed nothing. */
    public Reply(int status, String contentType, byte[] body, Map<String, String> headers) {
        this(status, contentType, body, headers, List.of());
    }

    /**
     * Creates a response with status 200.
     *
     * @param body the body; the array is not copied
     */
    public static Reply of(String contentType, byte[] body) {
        return new Reply(200, contentType, body, Map.of());
    }

    /**
     * Creates a JSON response.
     *
     * @param body UTF-8 encoded JSON; the array is not copied
     */
    public static Reply json(int status, byte[] body) {
        return new Reply(status, "application/json", body, Map.of());
    }

    /**
     * Creates a response by serializing {@code body} as JSON.
     *
     * @param body a record or a {@code JsonNode}. Declaring it as {@code Object} speeds up startup, because the
     *     bytecode verifier then loads fewer classes
     */
    public static Reply json(int status, Object body) {
        return json(status, Json.bytes(body));
    }

    /** Like {@link #json(int, Object)}, but appends a newline for display in a terminal. */
    public static Reply jsonLine(int status, Object body) {
        return json(status, (Json.text(body) + "\n").getBytes(StandardCharsets.UTF_8));
    }

    /** Creates a JSON response with status 200 whose only field is {@code message}. */
    public static Reply message(String text) {
        return jsonLine(200, Map.of("message", text));
    }

    /**
     * Creates a plain text response.
     *
     * @param text a single line without a trailing newline
     */
    public static Reply text(int status, String text) {
        return new Reply(status, "text/plain; charset=utf-8", (text + "\n").getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /** Returns a copy of this reply with the given header added. */
    public Reply with(String name, String value) {
        Map<String, String> more = new HashMap<>(headers);
        more.put(name, value);
        return new Reply(status, contentType, body, more, changes);
    }

    /**
     * Returns a copy of this reply that reports a change, which the server records as an event with the caller as its
     * author. The server does so whatever the status is, so call this method only if the change has really been made.
     */
    public Reply withChange(Change change) {
        List<Change> more = new ArrayList<>(changes);
        more.add(change);
        return new Reply(status, contentType, body, headers, more);
    }

    /** Like {@link #withChange}, for a request that may have left everything as it was. */
    public Reply withChangeIf(boolean changed, Change change) {
        return changed ? withChange(change) : this;
    }
}
