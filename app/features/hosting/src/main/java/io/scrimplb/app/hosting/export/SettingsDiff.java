package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Lists the values that differ between two settings. The lines may end up in a build log, so they show no secret or hash. */
final class SettingsDiff {
    /** Longer values, such as error pages, are shortened. */
    private static final int MAX_VALUE_CHARS = 100;

    /** A single value. All elements of a list of single values have the same path. */
    private record Leaf(String path, String value) {
        String shown() {
            String text = value;
            if (path.matches("(.*\\.)?password") && value.contains(":")) {
                text = value.substring(0, value.indexOf(':') + 1) + QuotedText.MASK;
            } else if (path.contains("auth.users.")) {
                text = QuotedText.MASK;
            } else if (value.length() > MAX_VALUE_CHARS) {
                text = value.substring(0, MAX_VALUE_CHARS) + "...";
            }
            return UntrustedText.printable(path + ": " + text.replace('\n', ' '));
        }
    }

    private SettingsDiff() {}

    /** Returns a line that begins with - for each value that goes, and one with + for each that comes. */
    static List<String> between(Optional<JsonNode> before, Optional<JsonNode> after) {
        Map<Leaf, Leaf> earlier = leavesOf(before);
        Map<Leaf, Leaf> later = leavesOf(after);
        List<String> lines = Stream.concat(onlyIn(earlier, later, "- "), onlyIn(later, earlier, "+ "))
                .toList();
        boolean isInvisible = lines.isEmpty() && before.isPresent() && after.isPresent();
        return isInvisible ? List.of("the same values, in another order or notation") : lines;
    }

    private static Stream<String> onlyIn(Map<Leaf, Leaf> leaves, Map<Leaf, Leaf> others, String sign) {
        return leaves.entrySet().stream()
                .filter(leaf -> !others.containsKey(leaf.getKey()))
                .map(leaf -> sign + leaf.getValue().shown());
    }

    /** Maps each leaf to its form without a secret. */
    private static Map<Leaf, Leaf> leavesOf(Optional<JsonNode> settings) {
        Map<Leaf, Leaf> leaves = new LinkedHashMap<>();
        settings.map(json -> ConfigJson.toNode(json, ValueOrigin.DEFAULT)).ifPresent(node -> {
            List<Leaf> real = new ArrayList<>();
            List<Leaf> masked = new ArrayList<>();
            collect(NormalForm.of(node), "", real);
            collect(NormalForm.of(Secrets.leftOut(node)), "", masked);
            for (int i = 0; i < real.size(); i++) {
                leaves.put(real.get(i), masked.get(i));
            }
        });
        return leaves;
    }

    private static void collect(JsonNode node, String path, List<Leaf> leaves) {
        if (node.isValueNode()) {
            leaves.add(new Leaf(path, node.asText()));
        } else if (node.isEmpty() && !path.isEmpty()) {
            leaves.add(new Leaf(path, node.toString()));
        } else if (node.isObject()) {
            node.forEachEntry((key, value) -> collect(value, Values.join(path, key), leaves));
        } else {
            for (int i = 0; i < node.size(); i++) {
                collect(node.get(i), pathOf(node.get(i), path, i), leaves);
            }
        }
    }

    /** The applications in a file go by their names, because removing one changes the positions of the others. */
    private static String pathOf(JsonNode element, String list, int index) {
        if (element.isValueNode()) {
            return list;
        }
        return list.isEmpty() ? element.path(ApplicationSchema.NAME.name()).asText() : list + "[" + index + "]";
    }
}
