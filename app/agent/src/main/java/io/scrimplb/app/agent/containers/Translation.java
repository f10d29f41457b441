package io.scrimplb.app.agent.containers;

import io.scrimplb.app.model.problem.QuotedText;
import java.util.List;
import java.util.Map;

/**
 * The result of translating another proxy's labels.
 *
 * @param applications the equivalent labels, without the {@code scrimp.} prefix, for each application; keyed by a name
 *     that is unique within the container
 * @param refusals one line for each unsupported label. If there are any, the container is not served, because such a
 *     label may restrict access to it
 */
record Translation(Map<String, Map<String, String>> applications, List<String> refusals) {
    /** The result for a container with no labels to translate. */
    static final Translation NONE = new Translation(Map.of(), List.of());

    static String refusal(String label, String value) {
        return QuotedText.printable(label) + "=" + QuotedText.line(value) + " is not supported";
    }
}
