package io.scrimplb.app.agent.containers.engine;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the containers of an image inherit. The engine copies it into each container, and does not say which parts the operator has set.
 *
 * @param variables of its environment, only those that were asked for
 * @param failure why the engine has not described the image; empty if it has
 */
public record Image(Map<String, String> labels, Map<String, String> variables, Optional<String> failure) {
    /** For a container whose labels and variables all count as its own. */
    public static final Image NONE = new Image(Map.of(), Map.of(), Optional.empty());

    /**
     * Reads the answer of {@code /images/ID/json}.
     *
     * @param wanted names of the variables to keep
     */
    public static Image of(JsonNode json, Set<String> wanted) {
        return json.isObject()
                ? new Image(Container.labels(json), Container.variables(json, wanted), Optional.empty())
                : unknown("the container engine cannot find it");
    }

    public static Image unknown(String why) {
        return new Image(Map.of(), Map.of(), Optional.of(why));
    }
}
