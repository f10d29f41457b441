package io.scrimplb.app.core.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.state.SavedState;
import io.scrimplb.app.core.process.state.SavedStates;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps a backup of each application file's last valid text in the state directory. If a file is invalid at startup,
 * its backup is loaded instead, so that the application is still served and its access restrictions stay in force. Not
 * thread-safe.
 */
final class LastValidFiles {
    private final SavedStates files;
    private final SavedState file;
    private final JsonTrees json = new JsonTrees();
    private Map<String, String> saved = Map.of();

    LastValidFiles(SavedStates files) {
        this.files = files;
        this.file = files.file(
                "application-files.json", "an application whose file is invalid will not be served after a restart");
    }

    /** Reads the saved texts, keyed by file path. This method blocks. */
    Map<String, String> read() {
        saved = file.read(this::parse).orElse(Map.of());
        return saved;
    }

    private Map<String, String> parse(String text) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        json.readTree(text)
                .required("files")
                .properties()
                .forEach(one -> texts.put(one.getKey(), one.getValue().asText()));
        return texts;
    }

    /**
     * Saves the given file contents in the state directory. Does nothing if they are unchanged since the last save, or
     * if the directory cannot be locked, for example because another process is using it.
     */
    void save(Map<String, String> texts) {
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
        var unused = file.save(() -> {
            ObjectNode root = json.createObjectNode();
            texts.forEach(root.putObject("files")::put);
            return json.text(root);
        });
    }
}
