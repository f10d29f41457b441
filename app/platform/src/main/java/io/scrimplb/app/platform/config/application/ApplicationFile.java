package io.scrimplb.app.platform.config.application;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.DocumentEditor;
import io.scrimplb.app.model.schema.DocumentEditor.UneditableException;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.platform.config.application.ApplicationDirectory.FileReading;
import io.scrimplb.app.platform.config.application.ApplicationDirectory.Located;
import io.scrimplb.app.platform.config.file.FileReplacement;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An immutable, validated, in-memory version of a file in an {@link ApplicationDirectory}. Each edit returns a new
 * version and preserves comments. Call {@link #save} to write a version to disk.
 */
public final class ApplicationFile {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /** The mutually exclusive keys that specify where an application runs. */
    private static final List<String> TARGETS = List.of(
            ApplicationSchema.APPLICATION_PORT.name(),
            LocalTargetSchema.ADDRESS.name(),
            LocalTargetSchema.FILES.name());

    private final ApplicationDirectory directory;
    private final FileReading reading;

    ApplicationFile(ApplicationDirectory directory, FileReading reading) {
        this.directory = directory;
        this.reading = reading;
    }

    public Path path() {
        return reading.file();
    }

    /** Returns the file's text, which is empty if the file does not exist or is to be deleted. */
    public String text() {
        return reading.text();
    }

    /** Returns a value that changes whenever the text does. */
    public String revision() {
        return UUID.nameUUIDFromBytes(text().getBytes(StandardCharsets.UTF_8)).toString();
    }

    /** Returns one definition per endpoint, or an empty list if the file is invalid. */
    public List<Application> applications() {
        return reading.applications().stream().map(Located::application).toList();
    }

    /** Returns the endpoints of the named application. */
    public List<Application> endpoints(String name) {
        return applications().stream()
                .filter(application -> application.name().equals(name))
                .toList();
    }

    /** Returns the errors that make the file or one of its applications unusable. */
    public List<Problem> errors() {
        return ApplicationDirectory.combine(List.of(reading), List.of(), List.of())
                .errors();
    }

    /** Returns the error pages that cannot be loaded, as errors. The file would be served without them. */
    public List<Problem> missingPages() {
        return reading.problems().stream()
                .filter(problem -> problem.is(SettingProblem.VALUE_IGNORED))
                .map(InlinedFiles::asRefusal)
                .toList();
    }

    /**
     * Returns the entries that {@code allowed-dirs} lacks for the directories, sockets and list files in this file. A
     * link that leads out of an allowed directory or its own gets no entry, because another user may have planted it.
     */
    public List<Path> missingAllowedDirs() {
        AllowedDirs allowed = directory.allowedDirs();
        return directory.read(path(), text(), System.currentTimeMillis(), AllowedDirs.ANY).applications().stream()
                .map(Located::application)
                .flatMap(definition -> Stream.concat(
                        definition.local().stream().flatMap(target -> target.paths().stream()),
                        definition.listFiles().stream().map(PathText::parse)))
                .filter(named -> !allowed.containsAsWritten(named) && !allowed.contains(named))
                .flatMap(named -> AllowedDirs.entryFor(named).stream())
                .distinct()
                .toList();
    }

    /** Returns this file as it will be read once {@link #missingAllowedDirs} have been added. */
    public ApplicationFile withMissingDirsAllowed() {
        return new ApplicationFile(
                directory,
                directory.read(
                        path(),
                        text(),
                        System.currentTimeMillis(),
                        directory.allowedDirs().with(missingAllowedDirs())));
    }

    /** Returns a version of this file with the given text. */
    public ApplicationFile withText(String text) {
        return new ApplicationFile(directory, directory.read(path(), text, System.currentTimeMillis()));
    }

    /** Returns the version of this file that is on disk now. */
    public ApplicationFile reread() {
        return directory.file(String.valueOf(path().getFileName()));
    }

    /** Returns an empty version of this file. Saving that version deletes the file from disk. */
    public ApplicationFile deleted() {
        return new ApplicationFile(directory, FileReading.empty(path()));
    }

    /**
     * Returns the first entry for the named application as it is written in this file, with numbers and booleans as
     * strings. Returns empty if the file has no valid definition of the application.
     */
    public Optional<JsonNode> keys(String name) {
        try {
            DocumentEditor editor = editor();
            return entries(editor, name).stream()
                    .findFirst()
                    .filter(entry -> !endpoints(name).isEmpty())
                    .map(editor::get);
        } catch (UneditableException invalid) {
            return Optional.empty();
        }
    }

    /**
     * Returns a copy of this file with new settings for all of an application's endpoints. Settings that differ between
     * the endpoints, such as the port, cannot be changed this way.
     *
     * @param flag the application's name and new values, from the command line
     * @param settings further values, which override {@code flag}. A null value removes the setting
     * @throws IllegalArgumentException if the change is not possible
     */
    public ApplicationFile with(ApplicationFlag flag, ObjectNode settings) throws UneditableException {
        boolean isNew = text().isEmpty();
        DocumentEditor editor = isNew ? new DocumentEditor("{}", true) : editor();
        List<JsonPointer> entries =
                isNew ? List.of(JsonPointer.empty()) : entries(editor, ApplicationVersion.nameIn(flag.name()));
        if (entries.size() > 1 && !flag.target().isEmpty()) {
            throw new IllegalArgumentException(
                    path() + " has several entries for this application; change their targets with: scrimp edit "
                            + QuotedText.forShell(flag.name()));
        }
        for (Map.Entry<String, JsonNode> setting : settings.properties()) {
            String key = setting.getKey();
            if (entries.stream()
                            .map(entry -> editor.get(entry).path(key))
                            .distinct()
                            .count()
                    > 1) {
                throw new IllegalArgumentException(
                        path() + " has several entries for this application, with different values for " + key
                                + "; change the entries with: scrimp edit " + QuotedText.forShell(flag.name()));
            }
        }
        for (JsonPointer entry : entries) {
            ObjectNode changes = changes(flag, editor.get(entry));
            boolean hasVersion = ApplicationVersion.versionIn(flag.name()).isPresent();
            if (nameOf(editor.get(entry)).equals(flag.name()) || !(isNew || hasVersion)) {
                changes.remove(ApplicationSchema.NAME.name());
            }
            changes.setAll(settings);
            for (Map.Entry<String, JsonNode> change : changes.properties()) {
                JsonPointer key = entry.appendProperty(spelling(change.getKey(), editor.get(entry)));
                if (change.getValue().isNull()) {
                    editor.remove(key);
                } else {
                    editor.update(key, change.getValue());
                }
            }
        }
        return withText(isNew ? DocumentEditor.yaml((ObjectNode) editor.get(JsonPointer.empty())) : editor.text());
    }

    /**
     * Returns a copy of this file in which the keys of each entry have been edited.
     *
     * @param edit changes the keys in place, and returns whether it has
     */
    public ApplicationFile withEach(Predicate<ObjectNode> edit) throws UneditableException {
        DocumentEditor editor = editor();
        for (JsonPointer entry : entries(editor)) {
            if (editor.get(entry).deepCopy() instanceof ObjectNode keys && edit.test(keys)) {
                editor.update(entry, keys);
            }
        }
        return withText(editor.text());
    }

    /** Returns a copy of one application's keys with the changes that {@link #with} would make to a file. */
    public static ObjectNode changedKeys(ObjectNode keys, ApplicationFlag flag, ObjectNode settings) {
        ObjectNode changed = keys.deepCopy();
        ObjectNode changes = changes(flag, changed);
        changes.remove(ApplicationSchema.NAME.name());
        ApplicationVersion.versionIn(flag.name())
                .ifPresent(version -> changes.put(ApplicationSchema.VERSION.name(), version));
        changes.setAll(settings);
        changes.forEachEntry((key, value) -> {
            if (value.isNull()) {
                changed.remove(spelling(key, keys));
            } else {
                changed.set(spelling(key, keys), value);
            }
        });
        return changed;
    }

    /**
     * Converts the command-line flag into the keys to change. A null value means that the key is removed.
     *
     * @param present the application's current entry in the file
     */
    private static ObjectNode changes(ApplicationFlag flag, JsonNode present) {
        ObjectNode changes = (ObjectNode) toJson(flag.toNode(ValueOrigin.DEFAULT));
        if (!flag.domains().isEmpty() && flag.paths().isEmpty()) {
            changes.putNull(ApplicationSchema.PATHS.name());
        }
        if (!flag.target().isEmpty()) {
            TARGETS.stream().filter(key -> !changes.has(key)).forEach(changes::putNull);
            if (!changes.hasNonNull(ApplicationSchema.APPLICATION_PORT.name())) {
                changes.putNull(LocalTargetSchema.CONTAINER.name());
            }
        }
        if (changes.hasNonNull(LocalTargetSchema.FILES.name())
                && present.get(LocalTargetSchema.FILES.name()) instanceof ObjectNode files) {
            changes.set(LocalTargetSchema.FILES.name(), files.put(LocalTargetSchema.DIR.name(), flag.target()));
        }
        if (flag.isUrl()) {
            // The URL names the protocol and the server.
            changes.putNull(ApplicationSchema.PROTOCOL.name());
            if (present.get(ApplicationSchema.BACKEND_TLS.name()) instanceof ObjectNode tls
                    && !flag.target().matches(".*//([0-9.]+:|\\[).*")) {
                tls.remove(ApplicationSchema.SERVER_NAME.name());
                changes.set(ApplicationSchema.BACKEND_TLS.name(), tls.isEmpty() ? NODES.nullNode() : tls);
            }
        }
        return changes;
    }

    private static JsonNode toJson(ConfigNode node) {
        if (node instanceof ConfigNode.Mapping mapping) {
            ObjectNode object = NODES.objectNode();
            mapping.entries().forEach((key, entry) -> object.set(key, toJson(entry.value())));
            return object;
        }
        if (node instanceof ConfigNode.Sequence sequence) {
            ArrayNode array = NODES.arrayNode();
            sequence.elements().forEach(element -> array.add(toJson(element)));
            return array.size() == 1 ? array.get(0) : array;
        }
        String text = ((ConfigNode.Scalar) node).text();
        return text.matches("[1-9][0-9]{0,4}") ? NODES.numberNode(Integer.parseInt(text)) : NODES.textNode(text);
    }

    /**
     * Returns how to spell the key {@code name} when editing {@code entry}. Some keys have aliases, such as {@code
     * application-port} for {@code port}, and an edit must reuse the spelling that is already in the file.
     */
    private static String spelling(String name, JsonNode entry) {
        for (Key<?> key : ApplicationSchema.APPLICATION.keys()) {
            if (key.matches(name)) {
                return entry.propertyStream()
                        .map(Map.Entry::getKey)
                        .filter(key::matches)
                        .findFirst()
                        .orElse(key.name());
            }
        }
        return name;
    }

    /**
     * Returns a version of this file with the named application removed. The new version has empty text if no other
     * application is left.
     */
    public ApplicationFile without(String name) throws UneditableException {
        if (endpoints(name).size() == applications().size()) {
            return deleted();
        }
        DocumentEditor editor = editor();
        List<JsonPointer> entries = entries(editor, name);
        for (int i = entries.size() - 1; i >= 0; i--) {
            editor.remove(entries.get(i));
        }
        return withText(editor.text());
    }

    private DocumentEditor editor() throws UneditableException {
        return new DocumentEditor(text(), DocumentParser.isYaml(path().toString()));
    }

    private static List<JsonPointer> entries(DocumentEditor editor) {
        JsonNode root = editor.get(JsonPointer.empty());
        return root.isArray()
                ? IntStream.range(0, root.size())
                        .mapToObj(JsonPointer.empty()::appendIndex)
                        .toList()
                : List.of(JsonPointer.empty());
    }

    private List<JsonPointer> entries(DocumentEditor editor, String name) {
        JsonNode root = editor.get(JsonPointer.empty());
        return entries(editor).stream()
                .filter(entry ->
                        ApplicationVersion.nameIn(nameOf(root.at(entry))).equals(name))
                .toList();
    }

    private String nameOf(JsonNode entry) {
        return entry.path(ApplicationSchema.NAME.name())
                .asText(ApplicationDirectory.defaultName(path()).orElseThrow());
    }

    /**
     * Writes this version as a {@link FileReplacement}, or deletes the file if the text is empty.
     *
     * @throws IOException if the directory cannot be written, or if the file is a link
     */
    public void save() throws IOException {
        if (text().isEmpty()) {
            FileReplacement.delete(path());
        } else if (Files.isSymbolicLink(path())) {
            throw new IOException("it is a symbolic link, so edit its target instead");
        } else {
            try (var replacement = new FileReplacement(path(), "")) {
                // Replacing the file may change its owner to the current user. We accept that, because the file stays
                // readable for us.
                replacement.write(text());
                replacement.commit();
            }
        }
    }

    /**
     * Writes this file to another directory, along with the error pages and certificates that it names in its own directory.
     *
     * @throws IOException if this file is unreadable, or if its name is taken there
     */
    public void copyTo(ApplicationDirectory target) throws IOException {
        Path copy = target.path().resolve(path().getFileName());
        if (text().isEmpty() || Files.exists(copy)) {
            throw new IOException(text().isEmpty() ? "it is empty or cannot be read" : copy + " already exists");
        }
        for (Path named : reading.named()) {
            Path destination = named.startsWith(directory.path())
                    ? target.path().resolve(directory.path().relativize(named))
                    : named;
            if (Files.exists(named) && Files.notExists(destination)) {
                Files.createDirectories(destination.resolveSibling(""));
                Files.copy(named, destination);
            }
        }
        new ApplicationFile(target, target.read(copy, text(), System.currentTimeMillis())).save();
    }
}
