package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.Values;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A setting that has the same name as a key, a label and a flag of {@code scrimp add}, and stands for an entry of {@code
 * filters}.
 *
 * @param pointer the JSON pointer to the value in such an entry
 * @param toEntry writes the entry, given an application or the defaults with a valid value for the key
 * @param toText shows the value at the pointer, with secrets masked. Returns empty if the key cannot express it
 */
public record EverydayKey(
        Key<?> key,
        Flag flag,
        String pointer,
        Function<Values, ConfigNode.Mapping> toEntry,
        Function<JsonNode, Optional<String>> toText) {
    /**
     * The flag's line in {@code --help}. The flag is repeatable if the key is a list.
     *
     * @param argument such as {@code NETWORK}; empty if the key is true or false
     */
    public record Flag(String argument, String help) {}

    /** Returns the everyday form of a filter's own key, which must be a single value or a list of single values. */
    static EverydayKey same(Key<?> key, Flag flag) {
        return new EverydayKey(
                key,
                flag,
                "/" + key.name(),
                owner -> owner.written(List.of(key)),
                value -> Optional.of(key.secret() ? QuotedText.MASK : text(key, value)));
    }

    private static String text(Key<?> key, JsonNode value) {
        Stream<JsonNode> elements = value.isArray() ? value.valueStream() : Stream.of(value);
        return key.type() instanceof ListType<?>
                ? elements.map(JsonNode::asText).toList().toString()
                : value.asText();
    }

    public String name() {
        return key.name();
    }

    /** Returns whether an entry of {@code filters} has the same key with the same value. */
    public boolean isFilterKey() {
        return pointer.equals("/" + name());
    }
}
