package io.scrimplb.app.platform.api;

import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Implements {@code /api/v1/reference}, which describes the keys of an application file or a shared document as the
 * configuration reference does. The console shows it, because the manual may be out of reach or of another version.
 */
public final class KeyReference {
    private static final String FILE_KIND = "local-applications";

    /** Matches a sentence that refers to another page of the manual. */
    private static final Pattern CROSS_REFERENCE = Pattern.compile(" See \\[[^]]*]\\([^)]*\\)\\.");

    /** @param key its path, such as {@code hsts.max-age} */
    private record Entry(String key, String type, Optional<String> defaultValue, String description) {}

    private KeyReference() {}

    public static Resource resource() {
        return new Resource("GET", "/api/v1/reference/{kind}", Access.READ, KeyReference::answer);
    }

    private static Reply answer(AdminRequest request) {
        String kind = request.variable("kind");
        ObjectType type = kind.equals(FILE_KIND) ? ApplicationSchema.inFile() : DocumentSchema.KINDS.get(kind);
        return type == null
                ? Reply.text(404, "there is no such kind; use " + FILE_KIND + " or the kind of a shared document")
                : Reply.jsonLine(200, Map.of("keys", entries("", type).toList()));
    }

    private static Stream<Entry> entries(String prefix, ValueType<?> type) {
        return keysOf(type).stream().flatMap(key -> {
            String path = prefix + key.name();
            String label = (key.type() instanceof ListType<?> ? "list of " : "")
                    + key.type().label();
            String description = CROSS_REFERENCE.matcher(key.doc()).replaceAll("");
            return Stream.concat(
                    Stream.of(new Entry(path, label, key.defaultText(), description)), entries(path + ".", key.type()));
        });
    }

    private static List<Key<?>> keysOf(ValueType<?> type) {
        if (type instanceof ListType<?> list) {
            return keysOf(list.element());
        }
        return type instanceof ObjectType object ? object.keys() : List.of();
    }
}
