package io.scrimplb.app.platform.config.load;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Refuses a configuration file that has lost all its content, if it had security settings before. Their keys are saved,
 * because the file may be emptied while no process runs. Thread-safe.
 */
final class EmptyFileCheck {
    private record Document(@JsonProperty(required = true) List<String> keys) {}

    private final Optional<SavedStates> directory;
    private final Optional<SavedState> record;
    private List<String> saved;
    private List<String> keys;

    /** Reads the record of the previous process, if there is a state directory. Blocks. */
    EmptyFileCheck(Optional<SavedStates> directory) {
        this.directory = directory;
        this.record = directory.map(files -> files.file(
                "security-keys" + SavedStates.NOT_BACKED_UP,
                "after a restart, an emptied configuration file is accepted"));
        this.saved = record.flatMap(file ->
                        file.read(text -> Json.read(text, Document.class).keys()))
                .orElse(List.of());
        this.keys = saved;
    }

    /** Returns the reason not to use a configuration, if there is one. Blocks. */
    synchronized Optional<Problem> objectionTo(LoadedConfig config) {
        List<String> lost = keys.stream()
                .filter(key -> valuesOf(config, key).allMatch(value -> value.origin() instanceof ValueOrigin.Default))
                .toList();
        return config.file()
                .filter(file -> !lost.isEmpty() && ConfigLoader.hasNoSettings(file))
                .map(file -> SettingProblem.VALUE_INVALID.at(
                        new ValueOrigin.InFile(file.toString(), 0, 0),
                        "",
                        "has no settings any more, so " + String.join(", ", lost)
                                + " would be lost; restore the file, or write {} if that is intended"));
    }

    /** Records which security settings come from the file of the configuration in use. */
    synchronized void remember(LoadedConfig config) {
        String file = config.file().map(Path::toString).orElse("");
        keys = config.schema().root().keys().stream()
                .filter(key -> key.protects() || key.matches(SettingsLayer.FILTERS))
                .map(Key::name)
                .filter(key -> valuesOf(config, key)
                        .anyMatch(value -> value.origin() instanceof ValueOrigin.InFile place
                                && place.file().equals(file)))
                .toList();
        save();
    }

    private static Stream<EffectiveValue> valuesOf(LoadedConfig config, String key) {
        return config.values().stream().filter(value -> EffectiveValue.isWithin(value.path(), key));
    }

    /** Call this periodically, because nothing is saved while the state directory belongs to another process. */
    synchronized void save() {
        if (keys.equals(saved) || directory.isEmpty()) {
            return;
        }
        try {
            directory.get().hold();
        } catch (IOException notOurs) {
            return;
        }
        saved = keys;
        var document = new Document(keys);
        var unused = record.orElseThrow().save(() -> Json.text(document));
    }
}
