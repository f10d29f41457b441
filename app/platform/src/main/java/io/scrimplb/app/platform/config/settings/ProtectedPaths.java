package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.Coverage;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The key {@code protected-paths}, which limits the {@code password}, {@code login} and {@code allow} beside it.
 *
 * <p>It becomes the condition of those three filters when their source is read, so it cannot reach the filters of
 * another source. The condition keeps the name of the key, which is an alias of {@code when.paths}. The load balancer
 * can therefore tell these filters from other conditional ones, and offer them for editing.
 *
 * <p>In this class, an empty list stands for a missing key, and thus for all paths.
 */
public final class ProtectedPaths {
    public static final String NAME = "protected-paths";

    public static final Key<List<String>> KEY = Key.of(
                    NAME,
                    new ListType<>("paths", ScalarTypes.PATH_PREFIX),
                    "Limits the 'password', 'login' and 'allow' that are set beside this key to these paths and"
                            + " everything below them, such as /admin. Protection that is set elsewhere is not limited."
                            + " Default: all paths.")
            .protective();

    private ProtectedPaths() {}

    /** Returns the paths among the keys of an application or of a condition. */
    public static List<String> in(JsonNode keys) {
        JsonNode paths = keys.path(NAME);
        return (paths.isTextual() ? Stream.of(paths) : paths.valueStream())
                .map(JsonNode::asText)
                .toList();
    }

    /** Returns the paths to which the key limits a filter. */
    static List<String> of(SettingsLayer.Filter filter) {
        return filter.written()
                .find(ConditionSchema.WHEN, Mapping.class)
                .filter(when -> when.entries().size() == 1)
                .map(when -> in(ConfigJson.toJson(when)))
                .orElse(List.of());
    }

    /** Returns whether protection of the first paths applies to all of the second paths. */
    public static boolean cover(List<String> outer, List<String> inner) {
        return outer.isEmpty()
                || (inner.isEmpty() ? List.of("/") : inner)
                        .stream().allMatch(path -> outer.stream().anyMatch(prefix -> Coverage.isBelow(path, prefix)));
    }

    /** Returns whether some request belongs both to one of the paths and to another path. */
    public static boolean overlap(List<String> paths, String other) {
        return paths.isEmpty()
                || paths.stream().anyMatch(path -> Coverage.isBelow(path, other) || Coverage.isBelow(other, path));
    }

    /** Adds the condition to the entry of an everyday key. Invalid paths limit nothing. */
    static Mapping limit(Mapping entry, Values owner) {
        if (!owner.is(KEY, paths -> !paths.isEmpty())) {
            return entry;
        }
        Map<String, ConfigNode> keys = new LinkedHashMap<>();
        keys.put(ConditionSchema.WHEN.name(), owner.written(List.of(KEY)));
        entry.entries().forEach((name, value) -> keys.put(name, value.value()));
        return Mapping.of(entry.origin(), keys);
    }

    /** Refuses a key that looks like protection, but gives none. */
    static void check(Values owner, ProblemList problems) {
        if (!owner.has(KEY)) {
            return;
        }
        if (owner.is(KEY, List::isEmpty)) {
            problems.add(owner, KEY, "is empty; list paths such as /admin, or remove the key to protect all paths");
        } else if (FilterSchema.EVERYDAY.stream()
                .noneMatch(key -> EverydayAccess.KEYS.contains(key.name()) && owner.has(key.key()))) {
            problems.add(
                    owner, KEY, "protects nothing by itself; set password, login or allow beside it, or remove it");
        }
    }

    /** Refuses a path such as {@code /shop.example.com/admin} that begins with one of the application's own domains. */
    public static void checkWithoutDomain(Values owner, List<String> domains, ProblemList problems) {
        for (String path : owner.find(KEY).orElse(List.of())) {
            String[] segments = path.split("/", 3);
            if (segments[1].contains(".") && domains.contains(segments[1].toLowerCase(Locale.ROOT))) {
                String meant = segments.length > 2 ? "/" + segments[2] : "/";
                problems.add(
                        owner,
                        KEY,
                        QuotedText.quote(path) + " begins with a domain of the application; write "
                                + QuotedText.quote(meant)
                                + ". If the URL really repeats the domain, use a filter with 'when'");
            }
        }
    }

    /**
     * Describes the first protected path that none of an application's requests can have. Its author probably meant a
     * path below that of the application, which would stay public. With a rewrite, any path may be the result.
     *
     * @param served the paths of the application
     * @param settings those of its definition or of its override, and the rewrites of both
     */
    public static Optional<String> unreachable(List<String> served, SettingsLayer settings) {
        if (settings.filters().stream().anyMatch(filter -> filter.unconditional() instanceof RewriteSpec)) {
            return Optional.empty();
        }
        return settings.entries().stream()
                .flatMap(List::stream)
                .flatMap(filter -> of(filter).stream())
                .filter(path -> !overlap(served, path))
                .findFirst()
                .map(path -> QuotedText.quote(path) + " is outside the paths of the application; write the whole path,"
                        + " such as " + QuotedText.quote(served.get(0).replaceFirst("/$", "") + path));
    }
}
