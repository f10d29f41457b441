package io.scrimplb.app.model.schema;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.io.JsonErrorText;
import io.scrimplb.io.JsonLimits;
import io.scrimplb.io.Lookalikes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/** Parses JSON with comments, or YAML. Reports syntax errors and duplicate keys as problems. Not thread-safe. */
public final class DocumentParser {
    /** Limits the recursion. No useful file is nested this deep. */
    static final int MAX_DEPTH = 50;

    private final String name;
    private final ProblemList problems;
    private final StreamReadConstraints limits;
    private String source = "";

    /**
     * Creates a parser for untrusted documents, which are limited to {@link JsonLimits#SETTINGS_TOKENS} tokens.
     *
     * @param name the file name to use in messages
     */
    public DocumentParser(String name, ProblemList problems) {
        this(name, problems, JsonLimits.tokens(JsonLimits.SETTINGS_TOKENS).build());
    }

    private DocumentParser(String name, ProblemList problems, StreamReadConstraints limits) {
        this.name = name;
        this.problems = problems;
        this.limits = limits;
    }

    /** Creates a parser for this process's own configuration, which may be of any size. */
    public static DocumentParser unlimited(String name, ProblemList problems) {
        return new DocumentParser(name, problems, StreamReadConstraints.defaults());
    }

    /** Returns whether the file name ends in {@code .yaml} or {@code .yml}. All other files are treated as JSON. */
    public static boolean isYaml(String fileName) {
        String lower = fileName.toLowerCase(Locale.ROOT);
        return lower.endsWith(".yaml") || lower.endsWith(".yml");
    }

    /** Parses a document. On a syntax error, reports the problem and returns empty. */
    public Optional<ConfigNode> parse(String text, boolean yaml) {
        source = text;
        try (JsonParser parser = open(text, yaml, limits)) {
            JsonToken first = parser.nextToken();
            if (first == null) {
                problems.add(
                        new ValueOrigin.InFile(name, 1, 1),
                        "",
                        yaml ? "the file is empty" : "the file is empty; write at least {}");
                return Optional.empty();
            }
            ConfigNode root = node(parser, "", 1);
            if (parser.nextToken() != null) {
                problems.add(here(parser), "", "unexpected text after the end of the document; remove it");
                return Optional.empty();
            }
            return Optional.of(root);
        } catch (TooDeep deep) {
            problems.add(deep.origin, "", "is nested more than " + MAX_DEPTH + " levels deep");
            return Optional.empty();
        } catch (JsonProcessingException bad) {
            reportSyntaxError(bad, yaml);
            return Optional.empty();
        } catch (IOException impossible) {
            throw new IllegalStateException("reading from memory failed", impossible);
        }
    }

    /** Returns whether a document is blank, or has only comments. */
    public static boolean hasNoContent(String text, boolean yaml) {
        try (JsonParser parser = open(text, yaml, StreamReadConstraints.defaults())) {
            JsonToken first = parser.nextToken();
            // YAML has an empty value after the line "---".
            return first == null
                    || (yaml && first.isScalarValue() && parser.getText().isEmpty() && parser.nextToken() == null);
        } catch (IOException invalid) {
            return false;
        }
    }

    static JsonParser open(String text, boolean yaml, StreamReadConstraints limits) throws IOException {
        JsonFactory factory = yaml
                ? new YAMLFactory()
                : new JsonFactoryBuilder()
                        .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
                        .build();
        return factory.setStreamReadConstraints(limits).createParser(yaml ? YamlTabs.toSpaces(text) : text);
    }

    private ConfigNode node(JsonParser parser, String path, int depth) throws IOException {
        ValueOrigin origin = here(parser);
        if (depth > MAX_DEPTH) {
            throw new TooDeep(origin);
        }
        if (parser instanceof YAMLParser yaml && yaml.isCurrentAlias()) {
            // Keep the alias name out of the message. YAML reads any unquoted value that starts with "*" as an alias,
            // so it might actually be a password.
            problems.add(
                    origin,
                    "",
                    "YAML aliases (*name) are not supported; write out the value, and quote it if it starts with *");
            return new ConfigNode.Scalar(origin, ConfigNode.Kind.REPORTED, "");
        }
        return switch (parser.currentToken()) {
            case START_OBJECT -> mapping(parser, origin, path, depth);
            case START_ARRAY -> sequence(parser, origin, path, depth);
            case VALUE_NULL -> new ConfigNode.Scalar(origin, ConfigNode.Kind.NULL, "null");
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT ->
                new ConfigNode.Scalar(origin, ConfigNode.Kind.NUMBER, parser.getText());
            // Accept only "true" and "false" as booleans. YAML 1.1 also treats words such as "off" as booleans, but
            // some keys need them as strings.
            case VALUE_TRUE, VALUE_FALSE ->
                new ConfigNode.Scalar(
                        origin,
                        parser.getText().toLowerCase(Locale.ROOT).matches("true|false")
                                ? ConfigNode.Kind.BOOLEAN
                                : ConfigNode.Kind.TEXT,
                        parser.getText());
            default -> text(parser, origin, path);
        };
    }

    /** YAML would silently make typographic quotes, or a no-break space, a part of the value. */
    private ConfigNode text(JsonParser parser, ValueOrigin origin, String path) throws IOException {
        Optional<String> stray = Lookalikes.around(parser.getText());
        if (stray.isEmpty() || !(parser instanceof YAMLParser) || isQuoted(parser)) {
            return new ConfigNode.Scalar(origin, ConfigNode.Kind.TEXT, parser.getText());
        }
        problems.add(
                origin,
                path,
                "begins or ends with " + stray.get()
                        + "; remove it. If it belongs to the value, put straight quotes around the value");
        return new ConfigNode.Scalar(origin, ConfigNode.Kind.REPORTED, "");
    }

    private boolean isQuoted(JsonParser yaml) {
        int start =
                source.offsetByCodePoints(0, (int) yaml.currentTokenLocation().getCharOffset());
        return "\"'|>".indexOf(source.charAt(start)) >= 0;
    }

    private ConfigNode mapping(JsonParser parser, ValueOrigin origin, String path, int depth) throws IOException {
        Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>();
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String key = parser.currentName();
            ValueOrigin keyOrigin = here(parser);
            parser.nextToken();
            ConfigNode value = node(parser, Values.join(path, QuotedText.line(key)), depth + 1);
            ConfigNode.Entry earlier = entries.putIfAbsent(key, new ConfigNode.Entry(keyOrigin, value));
            if (earlier != null) {
                problems.add(
                        keyOrigin, QuotedText.line(key), "duplicate key; it is already set at " + earlier.keyOrigin());
            }
        }
        return new ConfigNode.Mapping(origin, entries);
    }

    private ConfigNode sequence(JsonParser parser, ValueOrigin origin, String path, int depth) throws IOException {
        List<ConfigNode> elements = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            elements.add(node(parser, path + "[" + elements.size() + "]", depth + 1));
        }
        return new ConfigNode.Sequence(origin, elements);
    }

    private ValueOrigin here(JsonParser parser) {
        return at(parser.currentTokenLocation());
    }

    /**
     * Converts a parser location to an origin.
     *
     * @param location null if the parser reports no location, as happens for a number with a thousand digits
     */
    private ValueOrigin at(@Nullable JsonLocation location) {
        return location == null
                ? new ValueOrigin.InFile(name, 0, 0)
                : new ValueOrigin.InFile(name, Math.max(1, location.getLineNr()), Math.max(1, location.getColumnNr()));
    }

    private void reportSyntaxError(JsonProcessingException bad, boolean yaml) {
        if (JsonErrorText.isTooLarge(bad)) {
            problems.add(new ValueOrigin.InFile(name, 1, 1), "", "is too large: " + JsonErrorText.text(bad));
            return;
        }
        if (!(bad.getCause() instanceof MarkedYAMLException marked) || marked.getProblem() == null) {
            problems.add(
                    at(bad.getLocation()),
                    "",
                    "not valid " + (yaml ? "YAML: " : "JSON: ") + JsonErrorText.text(bad)
                            + lookalikeIn(
                                    bad.getLocation() == null
                                            ? 0
                                            : bad.getLocation().getLineNr()));
            return;
        }
        YamlMistake mistake = YamlMistake.of(marked, YamlTabs.toSpaces(source));
        Mark mark = mistake.mark();
        problems.add(
                mark == null
                        ? at(bad.getLocation())
                        : new ValueOrigin.InFile(name, mark.getLine() + 1, mark.getColumn() + 1),
                "",
                "not valid YAML: " + mistake.message() + lookalikeNear(marked));
    }

    /** The parser often notices a mistake only in the line after it. */
    private String lookalikeNear(MarkedYAMLException error) {
        return Stream.of(error.getProblemMark(), error.getContextMark())
                .filter(Objects::nonNull)
                .map(mark -> lookalikeIn(mark.getLine() + 1))
                .filter(advice -> !advice.isEmpty())
                .findFirst()
                .orElse("");
    }

    private String lookalikeIn(int line) {
        return source.lines()
                .skip(Math.max(0, line - 1))
                .findFirst()
                .flatMap(Lookalikes::firstIn)
                .map(found -> ". Line " + line + " contains " + found)
                .orElse("");
    }

    /** Aborts parsing when the document is nested too deeply. */
    private static final class TooDeep extends IOException {
        private static final long serialVersionUID = 1;

        private final transient ValueOrigin origin;

        TooDeep(ValueOrigin origin) {
            super("too deep", null);
            this.origin = origin;
        }
    }
}
