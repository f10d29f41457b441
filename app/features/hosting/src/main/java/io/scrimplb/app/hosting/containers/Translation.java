package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.io.UntrustedText;
import java.util.List;
import java.util.Map;

/**
 * The result of translating another proxy's container labels into Scrimp labels.
 *
 * @param applications the translated labels of each application, without the {@code scrimp.} prefix. The map keys are
 *     unique within the container
 * @param refusals one message for each unsupported label. Such a label might be an access restriction, so the container
 *     is served only if this list is empty
 * @param missingSettings the refusals that a setting of the operator would end
 */
record Translation(
        Map<String, Map<String, String>> applications, List<String> refusals, List<Problem> missingSettings) {
    /** The result for a container with no labels to translate. */
    static final Translation NONE = new Translation(Map.of(), List.of(), List.of());

    static String refusal(String label, String value) {
        return UntrustedText.printable(label) + "=" + QuotedText.line(value) + " is not supported";
    }

    /** Returns the end of a refusal, which names the Scrimp label to use instead. */
    static String replacement(String key) {
        return "; the replacement is the label scrimp." + key;
    }
}
