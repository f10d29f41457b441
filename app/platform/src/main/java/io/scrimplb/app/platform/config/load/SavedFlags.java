package io.scrimplb.app.platform.config.load;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.DocumentEditor;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.config.OriginalSections;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.ScrimpSchema;
import io.scrimplb.app.platform.config.file.FileReplacement;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes the values of command-line flags into the configuration file. The file keeps its other settings, comments,
 * owner and permissions. If a flag sets a list, its values are added to those already in the file.
 */
public final class SavedFlags {
    private SavedFlags() {}

    /**
     * Writes the command-line flags in {@code request} to the configuration file. The file is replaced as a whole, and
     * only if its new text is valid.
     *
     * @param request must not contain applications or an invitation, because these are not settings
     * @param file the configuration file that {@code loader} finds for {@code request}
     * @throws ConfigException if the result would be invalid, or if a flag would have no effect or would replace
     *     another setting
     * @throws IOException if the file cannot be written; it is then unchanged
     */
    public static void save(ConfigLoader loader, LoadRequest request, Path file) throws ConfigException, IOException {
        LoadedConfig wanted = loader.load(request);
        ValueOrigin wholeFile = new ValueOrigin.InFile(file.toString(), 0, 0);
        ProblemList problems = new ProblemList();
        String before =
                SourceFile.read(file, wholeFile, "", problems).orElseThrow(() -> new ConfigException(problems.list()));
        Mapping flags = request.overrides().over(loader.schema(), Mapping.empty(ValueOrigin.DEFAULT));
        String after;
        try {
            boolean yaml = DocumentParser.isYaml(file.toString());
            String document = DocumentParser.hasNoContent(before, yaml) ? (before + "\n{\n}\n").stripLeading() : before;
            DocumentEditor editor = new DocumentEditor(document, yaml);
            checkKeepsProvider(editor, flags, wholeFile);
            for (Map.Entry<String, ConfigNode.Entry> flag : flags.entries().entrySet()) {
                String key = flag.getKey();
                JsonPointer path = OriginalSections.sectionOf(
                                key, request.role().orElse(Role.LOAD_BALANCER), loader.schema())
                        .map(section ->
                                JsonPointer.empty().appendProperty(section).appendProperty(key))
                        .filter(nested -> !editor.get(nested).isMissingNode())
                        .orElse(JsonPointer.empty().appendProperty(key));
                merge(editor, path, flag.getValue().value());
            }
            after = editor.text();
        } catch (UneditableException e) {
            throw problem(wholeFile, "", "cannot be changed, because " + e.getMessage() + "; edit the file manually");
        }
        if (after.equals(before)) {
            checkNotOverridden(wanted, withoutFlags(loader, request, file));
            return;
        }
        // Give the temporary file the original's extension. It is loaded below as a check, and the extension decides
        // whether it is parsed as YAML or JSON.
        try (var replacement = new FileReplacement(file.toRealPath(), "." + file.getFileName())) {
            if (!replacement.write(after)) {
                // The file's owner could not be preserved. Give up, because the service might be unable to read a file
                // with a different owner.
                throw new AccessDeniedException(file.toString());
            }
            checkNotOverridden(wanted, withoutFlags(loader, request, replacement.draft()));
            replacement.commit();
        }
    }

    private static LoadedConfig withoutFlags(ConfigLoader loader, LoadRequest request, Path file)
            throws ConfigException {
        return loader.load(new LoadRequest(Optional.of(file), request.role(), Overrides.NONE));
    }

    private static void checkKeepsProvider(DocumentEditor editor, Mapping flags, ValueOrigin file)
            throws ConfigException {
        String key = ScrimpSchema.PROVIDER.name();
        JsonNode present = editor.get(JsonPointer.empty().appendProperty(key));
        Optional<Scalar> wanted = flags.find(ScrimpSchema.PROVIDER, Scalar.class);
        if (wanted.isPresent()
                && present.isTextual()
                && !present.asText().equalsIgnoreCase(wanted.get().text())) {
            throw problem(
                    file,
                    key,
                    "would be replaced by --join HOST, so nothing was saved; leave out the flag, or"
                            + " first remove 'provider' and 'provider-config' from the file");
        }
    }

    /**
     * Checks that each flag will still take effect once it is saved in the file. An environment variable cannot
     * override a flag, but it can override the file.
     */
    private static void checkNotOverridden(LoadedConfig wanted, LoadedConfig saved) throws ConfigException {
        Map<String, Set<String>> flagged = wanted.values().stream()
                .filter(value -> value.origin() instanceof ValueOrigin.Flag)
                .collect(Collectors.groupingBy(
                        EffectiveValue::path, Collectors.mapping(EffectiveValue::text, Collectors.toSet())));
        for (EffectiveValue value : saved.values()) {
            boolean inFile = value.origin() instanceof ValueOrigin.InFile in
                    && in.file().equals(saved.file().orElseThrow().toString());
            if (!inFile
                    && flagged.containsKey(value.path())
                    && !flagged.get(value.path()).contains(value.text())) {
                throw problem(
                        value.origin(),
                        value.path(),
                        "nothing was saved, because this environment variable would override the value"
                                + " in the file; change the variable, or unset it and try again");
            }
        }
    }

    private static void merge(DocumentEditor editor, JsonPointer path, ConfigNode node) throws UneditableException {
        if (node instanceof Mapping mapping) {
            for (Map.Entry<String, ConfigNode.Entry> entry : mapping.entries().entrySet()) {
                merge(
                        editor,
                        path.appendProperty(entry.getKey()),
                        entry.getValue().value());
            }
        } else if (node instanceof Sequence sequence) {
            for (ConfigNode element : sequence.elements()) {
                append(editor, path, ((Scalar) element).text());
            }
        } else {
            String text = ((Scalar) node).text();
            boolean isBoolean = text.equals("true") || text.equals("false");
            editor.set(path, isBoolean ? BooleanNode.valueOf(text.equals("true")) : TextNode.valueOf(text));
        }
    }

    /**
     * Appends an element to a list unless it is already present. The list may be absent or written as a single scalar.
     */
    private static void append(DocumentEditor editor, JsonPointer path, String element) throws UneditableException {
        JsonNode present = editor.get(path);
        TextNode value = TextNode.valueOf(element);
        if (present.equals(value) || present.valueStream().anyMatch(value::equals)) {
            return;
        }
        if (present.isArray()) {
            editor.set(path.appendIndex(present.size()), value);
        } else {
            ArrayNode list = JsonNodeFactory.instance.arrayNode();
            editor.set(path, (present.isTextual() ? list.add(present) : list).add(value));
        }
    }

    private static ConfigException problem(ValueOrigin origin, String path, String message) {
        return new ConfigException(List.of(SettingProblem.VALUE_INVALID.at(origin, path, message)));
    }
}
