package io.scrimplb.app.agent.containers.engine;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The labels and variables that containers inherit from an image. The engine copies them into each container and does
 * not report which values the operator has set.
 *
 * @param variables the requested subset of the image's environment variables
 * @param failure why the image could not be inspected, or empty on success
 */
public record Image(Map<String, String> labels, Map<String, String> variables, Optional<String> failure) {
    /**
     * An image without labels or variables. Used when none of a container's labels and variables should be treated as
     * inherited.
     */
    public static final Image NONE = new Image(Map.of(), Map.of(), Optional.empty());

    /**
     * Parses the response of {@code /images/ID/json}.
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
