package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads an application's definition from container labels, such as {@code scrimp.sleep-after}. Each label is named
 * after a configuration key. Lists are comma-separated. Objects are written in YAML or JSON, or as one label per key.
 *
 * <p>Labels can be inherited from an untrusted image. They therefore cannot set the target address or refer to this
 * host's files or environment variables.
 */
public final class ApplicationLabels {
    /** The prefix of all labels. */
    public static final String ROOT = "scrimp";

    /**
     * Maximum number of dot-separated parts in a label name, which limits the depth of recursion. The longest valid
     * name has eight parts.
     */
    private static final int MAX_PARTS = 16;

    /**
     * The filters of a constraint or of Traefik's middlewares arrive as labels with numbers of 8000 or more. They follow
     * the container's own filters, even if those are all in one label.
     */
    private static final Pattern ADDED_FILTER = Pattern.compile(ROOT + "\\.filters\\.[89][0-9]{3}(\\..*)?");

    private static final ObjectType TYPE = ApplicationSchema.withCommon(
            ApplicationSchema.NAME, ApplicationSchema.APPLICATION_PORT, SleepSchema.SLEEP_AFTER);

    private final ValueOrigin origin;
    private final ProblemList problems = new ProblemList();

    private ApplicationLabels(String container) {
        this.origin = new ValueOrigin.Container(container);
    }

    /**
     * Parses and validates the labels of a container.
     *
     * @param labels the labels with the {@code scrimp.} prefix removed
     */
    public static Application read(String container, Map<String, String> labels) throws ConfigException {
        return read(container, labels, false);
    }

    /**
     * @param sharesKeys whether the container has further applications with the same {@code scrimp.} labels, one for
     *     each Traefik router. A protected path may then belong to one of the others
     */
    public static Application read(String container, Map<String, String> labels, boolean sharesKeys)
            throws ConfigException {
        return new ApplicationLabels(container).read(labels, sharesKeys);
    }

    /**
     * Returns a placeholder that blocks the routes in a container's labels, whether or not the other labels are valid.
     * Returns empty if the labels name no valid routes.
     */
    public static Optional<Application> placeholder(String container, Map<String, String> labels) {
        ApplicationLabels reader = new ApplicationLabels(container);
        return reader.values(reader.tree(labels)).flatMap(ApplicationSchema::placeholder);
    }

    /** Reports what a valid entry of {@code filters} could not say in a label, such as the name of a file. */
    public static void checkFilter(Values entry, ProblemList problems) {
        var type = (ObjectType) FilterSchema.FILTERS.element();
        if (problems.isEmpty()) {
            new SchemaReader(problems, DocumentSchema::typeOf).read(type, entry.written(type.keys()), entry.path());
        }
    }

    private ConfigNode tree(Map<String, String> labels) {
        SortedMap<String, String> plain = new TreeMap<>();
        labels.forEach((label, value) -> {
            String key = label.replaceAll("\\[([0-9]+)]", ".$1");
            String[] parts = key.split("\\.", -1);
            if (LocalTargetSchema.ADDRESS.matches(parts[0])
                    || LocalTargetSchema.CONTAINER.matches(parts[0])
                    || LocalTargetSchema.FILES.matches(parts[0])
                    || SleepSchema.UNIT.matches(parts[0])) {
                addProblem(
                        Values.join(ROOT, label),
                        "cannot be set by a label, because it would give access to resources outside the"
                                + " container; remove it");
            } else if (parts.length > MAX_PARTS) {
                addProblem(Values.join(ROOT, label), "has more than " + MAX_PARTS + " parts");
            } else if (value.isBlank()) {
                // An empty label usually comes from an undefined variable in a Compose file. Ignoring the label would
                // be unsafe: the application might lose its filters or be served on every domain.
                addProblem(Values.join(ROOT, label), "is empty; give it a value, or remove it");
            } else if (plain.put(key, value) != null) {
                addProblem(Values.join(ROOT, label), "is set twice; remove one");
            }
        });
        return node(TYPE, plain, ROOT);
    }

    private Optional<Values> values(ConfigNode root) {
        return new SchemaReader(problems, DocumentSchema::typeOf).read(TYPE, root, ROOT);
    }

    private Application read(Map<String, String> labels, boolean sharesKeys) throws ConfigException {
        ConfigNode root = tree(labels);
        Optional<Values> read = problems.isEmpty() ? values(root) : Optional.empty();
        read.ifPresent(values -> new ApplicationChecks(problems, sharesKeys).checkApplications(List.of(values)));
        if (!problems.isEmpty() || read.isEmpty()) {
            throw new ConfigException(problems.list());
        }
        return ApplicationSchema.toConfig(read.get(), AllowedDirs.ANY);
    }

    /**
     * Builds the configuration subtree for one key from container labels.
     *
     * @param type the key's type, or null if the key is unknown
     * @param below the labels, with names relative to the key. Under {@code hsts}, for example, {@code hsts.max-age}
     *     becomes {@code max-age}. The key's own label has an empty name
     */
    private ConfigNode node(@Nullable ValueType<?> type, SortedMap<String, String> below, String path) {
        String own = below.get("");
        if (own != null) {
            SortedMap<String, String> parts = new TreeMap<>(below);
            parts.remove("");
            ConfigNode whole = value(type, own, path);
            if (!parts.isEmpty()) {
                if (parts.keySet().stream().map(part -> path + "." + part).allMatch(ADDED_FILTER.asMatchPredicate())) {
                    return new Sequence(
                            origin,
                            Stream.concat(entriesOf(whole), entriesOf(node(type, parts, path)))
                                    .toList());
                }
                addProblem(
                        path,
                        "is set both as a whole (in one label) and key by key (in separate labels); use only one form");
            }
            return whole;
        }
        Map<String, SortedMap<String, String>> byPart = new LinkedHashMap<>();
        below.forEach((name, value) -> {
            // Dots in a label name normally separate nested keys. Inside a map, however, the rest of the name is a
            // single key, because map keys such as user names may contain dots.
            int dot = type instanceof MapType<?> ? -1 : name.indexOf('.');
            byPart.computeIfAbsent(dot < 0 ? name : name.substring(0, dot), part -> new TreeMap<>())
                    .put(dot < 0 ? "" : name.substring(dot + 1), value);
        });
        if (type instanceof ListType<?> list && byPart.keySet().stream().allMatch(part -> part.matches("[0-9]{1,4}"))) {
            return new Sequence(
                    origin,
                    byPart.entrySet().stream()
                            .sorted(Comparator.comparingInt(part -> Integer.parseInt(part.getKey())))
                            .map(part -> node(list.element(), part.getValue(), Values.join(path, part.getKey())))
                            .toList());
        }
        Map<String, ConfigNode> entries = new LinkedHashMap<>();
        byPart.forEach((part, rest) -> entries.put(part, node(typeOf(type, part), rest, Values.join(path, part))));
        return Mapping.of(origin, entries);
    }

    private static Stream<ConfigNode> entriesOf(ConfigNode node) {
        return node instanceof Sequence list ? list.elements().stream() : Stream.of(node);
    }

    private static @Nullable ValueType<?> typeOf(@Nullable ValueType<?> parent, String part) {
        if (parent instanceof ListType<?> list && list.single()) {
            return typeOf(list.element(), part);
        }
        if (parent instanceof ObjectType object) {
            for (Key<?> key : object.keys()) {
                if (key.matches(part)) {
                    return key.type();
                }
            }
        }
        return parent instanceof MapType<?> map ? map.value() : null;
    }

    private ConfigNode value(@Nullable ValueType<?> type, String text, String path) {
        boolean brackets =
                text.stripLeading().startsWith("[") || text.stripLeading().startsWith("{");
        if (type == null
                || type instanceof ScalarType<?>
                || (!brackets
                        && type instanceof ObjectType object
                        && object.shorthand().isPresent())) {
            return Scalar.of(origin, text);
        }
        if (!brackets && type instanceof ListType<?> list && list.element() instanceof ScalarType<?>) {
            return EverydaySchema.isCommaSeparated(list)
                    ? Sequence.ofCommaSeparated(text, origin)
                    : Scalar.of(origin, text);
        }
        return new DocumentParser(origin + " " + QuotedText.line(path), problems)
                .parse(text, true)
                .map(parsed -> parsed.from(origin))
                .orElseGet(() -> new Scalar(origin, ConfigNode.Kind.REPORTED, ""));
    }

    private void addProblem(String path, String message) {
        problems.add(origin, QuotedText.line(path), message);
    }
}
