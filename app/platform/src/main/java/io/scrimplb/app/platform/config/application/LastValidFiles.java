package io.scrimplb.app.platform.config.application;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.util.Map;

/**
 * Keeps a backup of each application file's last valid text in the state directory. If a file is invalid at startup,
 * its backup is loaded instead, so that the application is still served and its access restrictions stay in force. Not
 * thread-safe.
 */
final class LastValidFiles {
    /** A valid text, and the {@linkplain io.scrimplb.app.platform.config.file.FileTimes time} that its file had. */
    record Content(String text, long modifiedMillis) {}

    private record Document(@JsonProperty(required = true) Map<String, Content> contents) {}

    private final SavedStates files;
    private final SavedState file;
    private Map<String, Content> saved = Map.of();

    LastValidFiles(SavedStates files, ApplicationDirectory directory) {
        this.files = files;
        this.file = files.file(
                directory.path().equals(ApplicationDirectory.MOUNTED) ? "mounted-files.json" : "application-files.json",
                "an application whose file is invalid will not be served after a restart");
    }

    /** Reads the saved texts, keyed by file path. This method blocks. */
    Map<String, Content> read() {
        saved = file.read(text -> Json.read(text, Document.class).contents()).orElse(Map.of());
        return saved;
    }

    /**
     * Saves the given file contents in the state directory. Does nothing if they are unchanged since the last save, or
     * if the directory cannot be locked, for example because another process is using it.
     */
    void save(Map<String, Content> texts) {
        if (texts.equals(saved)) {
            return;
        }
        try {
            files.hold();
        } catch (IOException notOurs) {
            // The state directory cannot be locked, perhaps because the previous process is still shutting down. Try
            // saving again at the next scan.
            return;
        }
        saved = texts;
        var unused = file.save(() -> Json.text(new Document(texts)));
    }
}
