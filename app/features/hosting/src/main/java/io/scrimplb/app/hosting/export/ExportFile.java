package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BlockYaml;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.io.Json;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Writes and reads the frame around the sections of an export. YAML that is cut off after any line is still valid, and
 * might have lost just a password, so the file must end with the key {@code end}. Not thread-safe.
 */
public final class ExportFile {
    /** Maximum size of a file: 3 KiB for each of 1,000 applications, and as much as the YAML parser accepts. */
    public static final int MAX_BYTES = 3 << 20;

    private static final String FORMAT = "scrimp-export";
    private static final String VERSION = "1";
    private static final String END = "end";
    private static final String LAST_LINE = END + ": true";

    private static final String HEAD = """
            # Written by 'scrimp config export'. 'scrimp config apply FILE' makes a machine match it.
            # An entry that you delete here is removed there. A section that you delete is left as it is,
            # and so is a secret that reads %s.
            %s: %s
            """.formatted(QuotedText.MASK, FORMAT, VERSION);

    private final StringBuilder sections = new StringBuilder();

    ExportFile() {}

    void add(String name, String description, JsonNode content) {
        sections.append("\n# ").append(description).append('\n');
        sections.append(BlockYaml.of(Json.object().set(name, content)));
    }

    boolean lacksSecrets() {
        return sections.indexOf(QuotedText.MASK + '"') >= 0;
    }

    String text() {
        return HEAD + sections + "\n# Keep this line last. It shows that the file is complete.\n" + LAST_LINE + "\n";
    }

    /**
     * Returns the sections by name, without checking them.
     *
     * @param source the name of the file, for error messages
     */
    static Map<String, ConfigNode.Entry> read(String source, String text) throws ConfigException {
        ProblemList problems = new ProblemList();
        Optional<ConfigNode> root = DocumentParser.unlimited(source, problems).parse(text, true);
        var lastLine =
                new ValueOrigin.InFile(source, (int) Math.max(1, text.lines().count()), 1);
        if (!problems.isEmpty()) {
            boolean isCutOff = !text.contains(LAST_LINE) && text.contains(FORMAT + ":");
            throw isCutOff ? cutOff(lastLine) : new ConfigException(problems.list());
        }
        if (!(root.orElseThrow() instanceof ConfigNode.Mapping mapping)
                || !mapping.entries().containsKey(FORMAT)) {
            throw error(
                    new ValueOrigin.InFile(source, 1, 1),
                    "this file was not written by 'scrimp config export', or has lost its line '" + FORMAT + ": "
                            + VERSION + "'");
        }
        Map<String, ConfigNode.Entry> sections = new LinkedHashMap<>(mapping.entries());
        ConfigNode.Entry end = sections.remove(END);
        if (end == null || !is(end, "true")) {
            throw cutOff(lastLine);
        }
        if (!List.copyOf(mapping.entries().keySet()).get(sections.size()).equals(END)) {
            throw error(end.keyOrigin(), "'" + LAST_LINE + "' must be the last line; move it to the end of the file");
        }
        ConfigNode.Entry format = Objects.requireNonNull(sections.remove(FORMAT));
        if (!is(format, VERSION)) {
            throw error(
                    format.keyOrigin(),
                    "this release reads only '" + FORMAT + ": " + VERSION + "'; upgrade Scrimp LB on this machine");
        }
        return sections;
    }

    private static boolean is(ConfigNode.Entry entry, String value) {
        return entry.value() instanceof ConfigNode.Scalar scalar
                && scalar.text().equals(value);
    }

    private static ConfigException cutOff(ValueOrigin lastLine) {
        return error(
                lastLine,
                "the file seems to be cut off, because it does not end with the line '" + LAST_LINE
                        + "'; get a complete copy, or add that line if you are sure that nothing is missing");
    }

    private static ConfigException error(ValueOrigin place, String message) {
        ProblemList problems = new ProblemList();
        problems.add(place, "", message);
        return new ConfigException(problems.list());
    }
}
