package io.scrimplb.app.platform.upgrade;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.process.state.Backup;
import io.scrimplb.io.Json;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The files of a state directory as a {@link Migration} sees them. They are in memory, and their names are paths within
 * that directory. Not thread-safe.
 */
final class StateFiles {
    /** @param text empty if the file is deleted */
    record Change(String name, Optional<String> text) {}

    private final Path state;
    private final SortedMap<String, Supplier<String>> texts = new TreeMap<>();
    private final List<Change> changes = new ArrayList<>();

    StateFiles(Path state, List<Backup.Item> items) {
        this.state = state;
        items.stream().filter(item -> item.content() != null).forEach(item -> texts.put(item.name(), item::text));
    }

    Path path(String name) {
        return state.resolve(name);
    }

    /** Returns the sorted names that match a regular expression. */
    List<String> names(String pattern) {
        return texts.keySet().stream().filter(name -> name.matches(pattern)).toList();
    }

    Optional<String> read(String name) {
        return Optional.ofNullable(texts.get(name)).map(Supplier::get);
    }

    void write(String name, String text) {
        if (!read(name).equals(Optional.of(text))) {
            texts.put(name, () -> text);
            changes.add(new Change(name, Optional.of(text)));
        }
    }

    void delete(String name) {
        if (texts.remove(name) != null) {
            changes.add(new Change(name, Optional.empty()));
        }
    }

    /** Adds the lines that a file does not have yet, and creates the file if that is necessary. */
    void addLines(String name, List<String> added) {
        List<String> lines = new ArrayList<>(read(name).orElse("").lines().toList());
        if (lines.addAll(added.stream().filter(line -> !lines.contains(line)).toList())) {
            write(name, joined(lines));
        }
    }

    /** Lets {@code edit} change each line that is a JSON object. A file with one object has one line. */
    void editJson(String name, Consumer<ObjectNode> edit) {
        List<String> lines = read(name).orElse("").lines().toList();
        List<String> edited = lines.stream().map(line -> edited(line, edit)).toList();
        if (!edited.equals(lines)) {
            write(name, joined(edited));
        }
    }

    private static String edited(String line, Consumer<ObjectNode> edit) {
        Optional<ObjectNode> original = object(line);
        if (original.isEmpty()) {
            return line;
        }
        ObjectNode copy = original.get().deepCopy();
        edit.accept(copy);
        return copy.equals(original.get()) ? line : copy.toString();
    }

    /** Returns empty if the text is not a JSON object. */
    static Optional<ObjectNode> object(String text) {
        try {
            JsonNode json = Json.parse(text);
            return json instanceof ObjectNode object ? Optional.of(object) : Optional.empty();
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    private static String joined(List<String> lines) {
        return lines.stream().map(line -> line + '\n').collect(Collectors.joining());
    }

    /** Returns the changes since the last call, in their order. */
    List<Change> takeChanges() {
        List<Change> taken = List.copyOf(changes);
        changes.clear();
        return taken;
    }
}
