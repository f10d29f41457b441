package io.scrimplb.app.platform.dnsprovider;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client for a provider's JSON API with bearer token authentication. It limits response time and size, and does not
 * follow redirects.
 */
public final class JsonApi {
    private static final int MAX_QUOTED_CHARACTERS = 200;

    /** Thrown for a response whose status is not 2xx. */
    public static final class StatusException extends IOException {
        private static final long serialVersionUID = 1;

        private final int status;

        StatusException(int status, String message) {
            super(message);
            this.status = status;
        }

        public int status() {
            return status;
        }

        /** Returns whether the API does not have what the path names, or rejects that name as invalid. */
        boolean isUnknownName() {
            return status == 400 || status == 404 || status == 422;
        }
    }

    private final BoundedHttpClient http;
    private final URI base;
    private final String token;

    /**
     * Creates a client.
     *
     * @param token the bearer token, or an empty string to send none
     */
    public JsonApi(URI base, String token, BoundedHttpClient http) {
        this.http = http;
        this.base = base;
        this.token = token;
    }

    /**
     * Sends a request.
     *
     * @param path the path to append to the base URL; empty to use the base URL unchanged
     * @param body a record or a map
     * @return the parsed response, or a missing node if it is empty
     * @throws IOException unless the status is 2xx
     */
    public JsonNode send(String method, String path, @Nullable Object body) throws IOException {
        URI target = path.isEmpty() ? base : URI.create(base.toString().replaceAll("/+$", "") + path);
        HttpRequest.Builder request = HttpRequest.newBuilder(target);
        if (!token.isEmpty()) {
            request.header("Authorization", "Bearer " + token);
        }
        BoundedHttpClient.Reply reply = http.send(request.header("Content-Type", "application/json")
                .method(
                        method,
                        body == null
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(Json.text(body)))
                .build());
        JsonNode answer = parse(reply.body());
        if (reply.status() / 100 != 2) {
            throw new StatusException(
                    reply.status(), (method + " " + path).strip() + " got status " + reply.status() + reason(answer));
        }
        return answer;
    }

    private JsonNode parse(byte[] body) throws IOException {
        try {
            return Json.parse(body);
        } catch (JsonProcessingException e) {
            return MissingNode.getInstance();
        }
    }

    /** Returns the provider's error message prefixed with a colon, or an empty string if there is no message. */
    String reason(JsonNode answer) {
        JsonNode words = answer.path("error").isTextual() && !answer.has("message")
                ? answer.path("error")
                : answer.findPath("message");
        String text = UntrustedText.oneLine(words.asText());
        text = token.isEmpty() ? text : text.replace(token, "***");
        return text.isEmpty() ? "" : ": " + text.substring(0, Math.min(text.length(), MAX_QUOTED_CHARACTERS));
    }

    /**
     * Sends a GET request and returns the array under {@code key}. A response without that array is an error rather
     * than an empty list.
     */
    public <T> List<T> list(String path, String key, Class<T> element) throws IOException {
        return listIn(send("GET", path, null), path, key, element);
    }

    /** Like {@link #list}, for a response that has already arrived. */
    public static <T> List<T> listIn(JsonNode response, String path, String key, Class<T> element) throws IOException {
        JsonNode list = response.path(key);
        if (!list.isArray()) {
            throw new IOException(
                    "the response to GET " + path + " has no list '" + key + "'; check the 'url' setting");
        }
        try {
            return Json.readList(list, element);
        } catch (IllegalArgumentException e) {
            throw new IOException("the response to GET " + path + " has an invalid entry (" + e.getMessage()
                    + "); check the 'url' setting");
        }
    }
}
