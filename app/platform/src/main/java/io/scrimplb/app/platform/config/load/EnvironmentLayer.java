package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LayerMerge;
import io.scrimplb.app.platform.config.OriginalSections;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.io.Lookalikes;
import io.scrimplb.membership.Role;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads configuration values from environment variables. For example, {@code SCRIMP_ADMIN_TOKEN} sets {@code
 * admin-token}, and {@code SCRIMP_ADMIN_TOKEN_FILE} names a file that contains the value.
 *
 * <p>Lists are separated by commas. Objects and lists of objects are written as JSON. An empty variable counts as
 * unset, because Compose replaces undefined variables with an empty string.
 */
final class EnvironmentLayer {
    private static final String PREFIX = "SCRIMP_";
    private static final String FILE_SUFFIX = ValueOrigin.Environment.FILE_SUFFIX;

    /** Variables with the {@code SCRIMP_} prefix that do not correspond to configuration keys. */
    static final Set<String> OTHERS = Set.of("SCRIMP_CONFIG", "SCRIMP_DEBUG", "SCRIMP_SECRET");

    /** Variables that container platforms set for a service with the name 'scrimp'. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile("SCRIMP_(?:.*_)?(?:SERVICE_(?:HOST|PORT).*|PORT_[0-9]+_(?:TCP|UDP).*)");

    private static final Pattern SERVICE_LINK_VALUE = Pattern.compile("(?:tcp|udp)://.*");

    /**
     * Matches text that starts like a file path. Secrets do not start this way, so such text is safe to show in an
     * error message.
     */
    private static final Pattern PLAIN_PATH = Pattern.compile("\\.{0,2}/");

    private final ConfigSchema schema;
    private final Map<String, String> environment;
    private final ProblemList problems;
    private final Map<String, Target> targets = new TreeMap<>();

    EnvironmentLayer(ConfigSchema schema, Map<String, String> environment, ProblemList problems) {
        this.schema = schema;
        this.environment = environment;
        this.problems = problems;
        collect(schema.root(), List.of());
    }

    /** The key that a variable sets. */
    private record Target(List<String> path, ValueType<?> type, boolean secret) {
        String joined() {
            return String.join(".", path);
        }
    }

    /** Returns the name of the environment variable for a key. */
    static String nameOf(List<String> path) {
        return PREFIX
                + String.join("_", path).replace('-', '_').replace('.', '_').toUpperCase(Locale.ROOT);
    }

    private void collect(ObjectType type, List<String> above) {
        for (Key<?> key : type.keys()) {
            List<String> path = new ArrayList<>(above);
            path.add(key.name());
            targets.put(nameOf(path), new Target(path, key.type(), key.secret()));
            if (key.type() instanceof ObjectType inner) {
                collect(inner, path);
            }
        }
    }

    /**
     * Reads all variables that start with {@code SCRIMP_}, and reports those that match no configuration key.
     *
     * @param referenced the variables that the configuration file uses in <code>${…}</code>; these are never reported
     *     as unknown
     */
    Mapping read(Optional<Role> role, Set<String> referenced) {
        Mapping layer = Mapping.empty(ValueOrigin.DEFAULT);
        // Sort by name, so that the specific SCRIMP_A_B comes after the general SCRIMP_A and overrides it.
        for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
            String name = variable.getKey();
            if (!name.startsWith(PREFIX) || variable.getValue().isEmpty() || isNoKey(name, variable.getValue())) {
                continue;
            }
            boolean file = !targets.containsKey(name) && name.endsWith(FILE_SUFFIX);
            Target target = targets.get(file ? name.substring(0, name.length() - FILE_SUFFIX.length()) : name);
            if (target == null) {
                if (!referenced.contains(name)) {
                    reportUnknown(name);
                }
            } else {
                Optional<ConfigNode> node =
                        file ? fromFile(name, variable.getValue(), target) : node(name, variable.getValue(), target);
                if (node.isPresent()) {
                    Mapping value = OriginalSections.flatten(nest(target.path(), node.get()), role, schema, problems);
                    layer = LayerMerge.merge(schema, value, layer);
                }
            }
        }
        return layer;
    }

    private static boolean isNoKey(String name, String value) {
        return OTHERS.contains(name)
                || SERVICE_LINK.matcher(name).matches()
                || (SERVICE_LINK_VALUE.matcher(value).matches() && name.endsWith("_PORT"));
    }

    private void reportUnknown(String name) {
        String hint = Suggestion.addressAdvice(
                        name.substring(PREFIX.length()),
                        key -> PREFIX + key.toUpperCase(Locale.ROOT).replace('-', '_'))
                .map(advice -> "; " + advice)
                .or(() -> Suggestion.closest(name, targets.keySet())
                        .or(() -> knownEnding(name))
                        .map(found -> " (did you mean " + found + "?)"))
                .orElse("; there is no such key, so remove the variable");
        problems.add(new ValueOrigin.Environment(name), "", "unknown variable" + hint);
    }

    /** Finds the variable that is meant by a name with surplus leading words, such as {@code SCRIMP_LB_ALLOW}. */
    private Optional<String> knownEnding(String name) {
        return targets.keySet().stream()
                .filter(known -> name.endsWith("_" + known.substring(PREFIX.length())))
                .max(Comparator.comparingInt(String::length));
    }

    private Optional<ConfigNode> fromFile(String name, String fileName, Target target) {
        ValueOrigin origin = new ValueOrigin.Environment(name);
        String direct = name.substring(0, name.length() - FILE_SUFFIX.length());
        if (!environment.getOrDefault(direct, "").isEmpty()) {
            problems.add(origin, target.joined(), direct + " is also set; remove one of the two");
            return Optional.empty();
        }
        try {
            return SourceFile.read(
                            Path.of(fileName), origin, target.joined() + shown(fileName, target.secret()), problems)
                    .flatMap(text -> fromText(name, text.strip(), target));
        } catch (InvalidPathException bad) {
            problems.add(
                    origin,
                    target.joined(),
                    (target.secret() ? "its value" : QuotedText.quote(fileName)) + " is not a valid file name");
            return Optional.empty();
        }
    }

    /**
     * Formats the value of a {@code _FILE} variable for an error message. A user may mistakenly put a secret in the
     * variable instead of a file name. For secret settings, the value is therefore shown only if it looks like a path.
     */
    private static String shown(String fileName, boolean secret) {
        return secret && !PLAIN_PATH.matcher(fileName).lookingAt() ? "" : " (" + QuotedText.line(fileName) + ")";
    }

    /** An empty file is refused, because an empty list of denied clients or of proxies would protect less. */
    private Optional<ConfigNode> fromText(String name, String text, Target target) {
        if (text.isEmpty()) {
            problems.add(
                    new ValueOrigin.Environment(name),
                    target.joined(),
                    "the file is empty; write the value into it, or unset the variable");
            return Optional.empty();
        }
        return node(name, joinLines(text, target), target);
    }

    /** Lets the file for a list, such as one of users, have an entry in each line. */
    private static String joinLines(String text, Target target) {
        if (target.type() instanceof ListType<?> list
                && EverydaySchema.isCommaSeparated(list)
                && !text.startsWith("[")) {
            return text.lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .collect(Collectors.joining(","));
        }
        return text;
    }

    private Optional<ConfigNode> node(String name, String written, Target target) {
        ValueOrigin origin = new ValueOrigin.Environment(name);
        String value = written.strip();
        Optional<String> stray = Lookalikes.around(value);
        if (stray.isPresent()) {
            problems.add(origin, target.joined(), "begins or ends with " + stray.get() + "; remove it");
            return Optional.empty();
        }
        boolean list = target.type() instanceof ListType<?>;
        boolean object = target.type() instanceof ObjectType
                || target.type() instanceof MapType<?>
                || (target.type() instanceof ListType<?> listType && listType.element() instanceof ObjectType);
        boolean json = value.startsWith("[") || value.startsWith("{");
        ValueType<?> element = target.type() instanceof ListType<?> ofElements ? ofElements.element() : target.type();
        // A comma in the shorthand for an element is likely meant to separate two, which only JSON can express.
        boolean shorthand = element instanceof ObjectType objectType
                && objectType.shorthand().isPresent()
                && !(list && value.contains(","));
        if (!json && target.type() instanceof MapType<?> map && map.listed()) {
            return Optional.of(Sequence.ofCommaSeparated(value, origin));
        }
        if (object && !json && !shorthand) {
            problems.add(origin, target.joined(), "write the value as JSON, or set a variable for each key");
            return Optional.empty();
        }
        if (json && (object || list)) {
            return DocumentParser.unlimited(origin.toString(), problems).parse(value, false);
        }
        boolean split = target.type() instanceof ListType<?> listType
                && (shorthand || EverydaySchema.isCommaSeparated(listType));
        return Optional.of(split ? Sequence.ofCommaSeparated(value, origin) : Scalar.of(origin, value));
    }

    private static Mapping nest(List<String> path, ConfigNode node) {
        ConfigNode inner = path.size() == 1 ? node : nest(path.subList(1, path.size()), node);
        return Mapping.of(ValueOrigin.DEFAULT, Map.of(path.get(0), inner));
    }
}
