package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.PathPrefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The keys {@code when} and {@code unless} of a filter. */
public final class ConditionSchema {
    private static final ScalarType<String> SUFFIX = new ScalarType<>("suffix", text -> {
        if (text.matches("[\\w.~-]{0,63}[\\w~-]")) {
            return text;
        }
        throw new BadValueException("must be a suffix such as .php, without wildcards, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> EXACT_PATH = new ScalarType<>(
            "path",
            text -> PathPrefix.endsInWildcard(text)
                    ? ScalarTypes.PATH_PREFIX.parse(text.substring(0, text.length() - 1)) + "*"
                    : ScalarTypes.PATH_PREFIX.parse(text));

    private static final ScalarType<String> METHOD = new ScalarType<>("method", text -> {
        if (text.matches("[A-Za-z_-]{1,32}")) {
            return text.toUpperCase(Locale.ROOT);
        }
        throw new BadValueException("must be one method, such as POST, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> HEADER_NAME = new ScalarType<>("header name", text -> {
        if (text.matches("[\\w-]{1,128}")) {
            return text;
        }
        throw new BadValueException("must be the name of a header, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> HEADER_VALUE = new ScalarType<>("text", text -> {
        if (text.matches("\\*|(?:\\*[ -~&&[^*]]{1,1022}\\*?|(?![*~^ ])[ -~]{1,1024})(?<! )")) {
            return text;
        }
        throw new BadValueException("must be an exact value, or have * at one or both ends as in *bot*");
    });

    private static final Key<List<String>> DOMAINS =
            list("domains", NetworkTypes.DOMAIN_OR_ADDRESS, "Host names, such as www.example.com or *.example.com.");
    private static final Key<List<String>> PATHS = list(
                    "paths", ScalarTypes.PATH_PREFIX, "Path prefixes. /admin covers everything below it.")
            .alias(ProtectedPaths.NAME);
    private static final Key<List<String>> EXACT_PATHS = list(
            "exact-paths",
            EXACT_PATH,
            "Whole paths. A * after the last name matches any text, so /admin* covers /admin.php and /admin/users.");
    private static final Key<List<String>> SUFFIXES = list(
            "suffixes",
            SUFFIX,
            "Matches if any segment of the path ends in one of these suffixes. For example, .php matches /a.php and /a.php/x.");
    private static final Key<List<String>> METHODS = list("methods", METHOD, "Request methods. GET also matches HEAD.");
    private static final Key<List<List<AddressRange>>> CLIENTS =
            list("clients", ProxyNetworks.TYPE, "Networks and addresses of clients.");

    /**
     * The headers that a condition matches. Their values are hidden from read-only users, because they may be secrets,
     * such as an API key that lets a request skip {@code auth}.
     */
    private static final Key<Map<String, List<String>>> HEADERS = Key.of(
                    "headers",
                    new MapType<>("names and values", HEADER_NAME, new ListType<>("values", HEADER_VALUE)),
                    "Headers to match, each with one value or a list of values. A * at the start or end of a value"
                            + " matches any text. A value may have both.")
            .masked();

    private static final List<Key<?>> PARTS = List.of(DOMAINS, PATHS, EXACT_PATHS, SUFFIXES, METHODS, CLIENTS, HEADERS);
    private static final ObjectType CONDITION = new ObjectType(false, PARTS).checkedBy(ConditionSchema::fault);

    static final Key<Values> WHEN = Key.of(
                    "when",
                    CONDITION,
                    "Applies the filters in the same list entry only to requests that match this"
                            + " condition. All keys of the condition must match. If a key lists several values,"
                            + " one match is enough.")
            .protective();
    static final Key<List<Values>> UNLESS = Key.of(
            "unless",
            new ListType<>("conditions", CONDITION, true),
            "Skips the filters in the same list entry for requests that match this condition. If you"
                    + " give a list of conditions, one match is enough.");

    private ConditionSchema() {}

    private static <T> Key<List<T>> list(String name, ScalarType<T> element, String doc) {
        return Key.of(name, new ListType<>(name.replace('-', ' '), element), doc)
                .protective();
    }

    /**
     * Rejects a condition that is empty or has an empty part. Such a condition would match everything or nothing, and
     * may be left over from a template.
     */
    private static Optional<String> fault(Values condition) {
        if (PARTS.stream().noneMatch(condition::has)) {
            return Optional.of("is empty; add one of "
                    + String.join(", ", PARTS.stream().map(Key::name).toList()));
        }
        return PARTS.stream()
                .filter(key -> condition.has(key) && condition.is(key, ConditionSchema::isEmpty))
                .findFirst()
                .map(key -> key.name() + " is empty; give it a value, or remove it");
    }

    private static boolean isEmpty(Object value) {
        return value instanceof Map<?, ?> map
                ? map.isEmpty() || map.values().stream().anyMatch(ConditionSchema::isEmpty)
                : ((List<?>) value).isEmpty();
    }

    /** Returns the {@code when} condition of a filter entry. */
    static Condition when(Values entry) {
        return entry.find(WHEN).map(ConditionSchema::condition).orElse(Condition.ALWAYS);
    }

    static List<Condition> unless(Values entry) {
        return entry.need(UNLESS).stream().map(ConditionSchema::condition).toList();
    }

    static boolean isUnconditional(Values entry) {
        return !entry.has(WHEN) && entry.is(UNLESS, List::isEmpty);
    }

    /**
     * Returns the keys in a filter's conditions that require HTTP, such as {@code paths} and {@code methods}.
     *
     * @param named true to allow {@code domains}, for protocols like TLS that carry a host name
     */
    public static List<Key<?>> beyondConnections(Values entry, boolean named) {
        List<Values> conditions = new ArrayList<>(entry.find(UNLESS).orElse(List.of()));
        entry.find(WHEN).ifPresent(conditions::add);
        return PARTS.stream()
                .filter(key -> !key.equals(CLIENTS) && !(named && key.equals(DOMAINS)))
                .filter(key -> conditions.stream().anyMatch(condition -> condition.has(key)))
                .toList();
    }

    private static Condition condition(Values values) {
        return new Condition(
                values.need(DOMAINS),
                values.need(PATHS),
                values.need(EXACT_PATHS),
                values.need(SUFFIXES),
                values.need(METHODS),
                ProxyNetworks.texts(values.need(CLIENTS)),
                values.need(HEADERS));
    }
}
