package io.scrimplb.app.hosting.containers.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.io.Json;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An image's labels and environment variables. These are needed to tell a container's inherited values from the values
 * that the operator set.
 *
 * @param variables only the variables that the caller asked for
 * @param failure why the image could not be inspected, or empty on success
 */
public record Image(Map<String, String> labels, Map<String, String> variables, Optional<String> failure) {
    /** An empty image, from which a container inherits no labels or variables. */
    public static final Image NONE = new Image(Map.of(), Map.of(), Optional.empty());

    /** An image that the engine no longer has, although a container uses it. */
    public static final Image GONE = unknown("the container engine cannot find it");

    /**
     * Parses the response of {@code /images/ID/json}.
     *
     * @param wanted names of the variables to keep
     */
    public static Image of(JsonNode json, Set<String> wanted) {
        if (!json.isObject()) {
            return GONE;
        }
        var reply = Json.read(json, EngineReplies.Inspection.class);
        return new Image(reply.labels(), reply.variables(wanted), Optional.empty());
    }

    public static Image unknown(String why) {
        return new Image(Map.of(), Map.of(), Optional.of(why));
    }
}
