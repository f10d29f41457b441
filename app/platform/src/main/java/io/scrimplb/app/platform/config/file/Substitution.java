package io.scrimplb.app.platform.config.file;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Expands environment variables, written as <code>${NAME}</code>, in a document's values. To prevent expansion, write
 * <code>$${NAME}</code>. An unset variable is an error, because it could otherwise produce an empty secret. Not
 * thread-safe.
 */
public final class Substitution {
    private static final Pattern REFERENCE = Pattern.compile("\\$?\\$\\{([^}]*)}");
    private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");

    private final Optional<Map<String, String>> environment;
    private final Predicate<String> secretPaths;
    private final ProblemList problems;
    private final Set<String> referenced = new HashSet<>();
    private final Set<ValueOrigin> replaced = new HashSet<>();
    private int failures;

    /**
     * Creates a substitution.
     *
     * @param secretPaths given the full name of a key, returns whether its value is a secret and must be kept out of
     *     error messages
     */
    public Substitution(Map<String, String> environment, Predicate<String> secretPaths, ProblemList problems) {
        this(Optional.of(environment), secretPaths, problems);
    }

    private Substitution(
            Optional<Map<String, String>> environment, Predicate<String> secretPaths, ProblemList problems) {
        this.environment = environment;
        this.secretPaths = secretPaths;
        this.problems = problems;
    }

    /**
     * Creates an instance that rejects all variable references. Use it for untrusted files, which must not have access
     * to the environment.
     */
    public static Substitution withoutEnvironment(ProblemList problems) {
        return new Substitution(Optional.empty(), path -> false, problems);
    }

    /** Returns the names of the variables referenced so far. */
    public Set<String> referenced() {
        return referenced;
    }

    /** Returns the locations of the values in which a variable was substituted. */
    public Set<ValueOrigin> replaced() {
        return replaced;
    }

    public ConfigNode apply(ConfigNode node) {
        return apply(node, "");
    }

    private ConfigNode apply(ConfigNode node, String path) {
        if (node instanceof ConfigNode.Mapping mapping) {
            Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>();
            mapping.entries()
                    .forEach((key, entry) -> entries.put(
                            key,
                            new ConfigNode.Entry(
                                    entry.keyOrigin(), apply(entry.value(), Values.join(path, QuotedText.line(key))))));
            return new ConfigNode.Mapping(mapping.origin(), entries);
        }
        if (node instanceof ConfigNode.Sequence sequence) {
            List<ConfigNode> elements = new ArrayList<>();
            for (ConfigNode element : sequence.elements()) {
                elements.add(apply(element, path + "[" + elements.size() + "]"));
            }
            return new ConfigNode.Sequence(sequence.origin(), elements);
        }
        ConfigNode.Scalar scalar = (ConfigNode.Scalar) node;
        if (scalar.kind() != ConfigNode.Kind.TEXT || !scalar.text().contains("${")) {
            return scalar;
        }
        int before = failures;
        String text = replace(scalar, path);
        return new ConfigNode.Scalar(
                scalar.origin(), failures == before ? ConfigNode.Kind.TEXT : ConfigNode.Kind.REPORTED, text);
    }

    private String replace(ConfigNode.Scalar scalar, String path) {
        return REFERENCE.matcher(scalar.text()).replaceAll(reference -> {
            boolean escaped = reference.group().startsWith("$$");
            return Matcher.quoteReplacement(
                    escaped ? reference.group().substring(1) : value(reference.group(1), scalar.origin(), path));
        });
    }

    private String value(String name, ValueOrigin origin, String path) {
        if (environment.isEmpty()) {
            failures++;
            problems.add(
                    origin,
                    path,
                    QuotedText.quote("${" + name + "}")
                            + " is not allowed, because this file must not read the environment; write the value"
                            + " itself. For a literal '${', write '$${'");
            return "";
        }
        referenced.add(name);
        if (!VARIABLE.matcher(name).matches()) {
            failures++;
            String shown = secretPaths.test(path) ? "the text between ${ and }" : QuotedText.quote("${" + name + "}");
            problems.add(
                    origin, path, shown + " is not the name of an environment variable; write $${ for a literal ${");
            return "";
        }
        String value = environment.get().get(name);
        if (value == null) {
            failures++;
            problems.add(origin, path, "the environment variable " + QuotedText.line(name) + " is not set");
            return "";
        }
        replaced.add(origin);
        return value;
    }
}
