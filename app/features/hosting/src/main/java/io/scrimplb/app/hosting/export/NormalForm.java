package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.io.Json;
import java.util.Comparator;
import java.util.Map;
import java.util.regex.Pattern;

/** Gives settings one form, whatever the order of their keys, and whether or not their numbers were quoted. */
final class NormalForm {
    private static final Pattern WHOLE_NUMBER = Pattern.compile("0|[1-9][0-9]{0,8}");

    /** A reader looks for an application's name, or for a filter's condition, before the rest. */
    private static final Comparator<String> KEY_ORDER = Comparator.comparing(
                    (String key) -> !key.equals("name") && !key.equals("when"))
            .thenComparing(Comparator.naturalOrder());

    private NormalForm() {}

    static JsonNode of(ConfigNode node) {
        if (node instanceof ConfigNode.Mapping mapping) {
            ObjectNode object = Json.object();
            mapping.entries().entrySet().stream()
                    .sorted(Map.Entry.comparingByKey(KEY_ORDER))
                    .forEach(entry ->
                            object.set(entry.getKey(), of(entry.getValue().value())));
            return object;
        }
        if (node instanceof ConfigNode.Sequence sequence) {
            return Json.array()
                    .addAll(sequence.elements().stream().map(NormalForm::of).toList());
        }
        String text = ((ConfigNode.Scalar) node).text();
        return WHOLE_NUMBER.matcher(text).matches() ? IntNode.valueOf(Integer.parseInt(text)) : ConfigJson.toJson(node);
    }
}
