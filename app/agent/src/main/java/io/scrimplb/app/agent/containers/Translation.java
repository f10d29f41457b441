package io.scrimplb.app.agent.containers;

import io.scrimplb.app.model.schema.QuotedText;
import java.util.List;
import java.util.Map;

/**
 * What the labels of another program mean.
 *
 * @param applications each as our own labels without {@code scrimp.}, by what tells it from the others of its container
 * @param refusals what we cannot honour, one line each. The container is then not served, because that may protect it
 */
record Translation(Map<String, Map<String, String>> applications, List<String> refusals) {
    /** The container has no such labels. */
    static final Translation NONE = new Translation(Map.of(), List.of());

    static String refusal(String label, String value) {
        return QuotedText.printable(label) + "=" + QuotedText.line(value) + " is not supported";
    }
}
