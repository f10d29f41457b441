package io.scrimplb.app.agent.cli;

import io.scrimplb.app.core.cli.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A private temporary copy of a file for the user to edit. */
final class Draft {
    /**
     * The shell command that starts the user's preferred editor. It tries {@code $VISUAL}, {@code $EDITOR}, Debian's
     * {@code editor} command, nano and finally vi.
     */
    private static final String START_EDITOR =
            "eval \"${VISUAL:-${EDITOR:-$(command -v editor || command -v nano || echo vi)}}\" '\"$1\"'";

    private final Path path;

    /**
     * @param original the path of the real file, or the name of a document. The extension of the copy tells the
     *     editor its syntax
     */
    Draft(String original, String text) throws IOException {
        path = Files.createTempFile("scrimp-", original.endsWith(".json") ? ".json" : ".yaml");
        Files.writeString(path, text);
    }

    Path path() {
        return path;
    }

    /**
     * Runs the editor, waits for it to exit and returns the edited text.
     *
     * @throws CommandFailure if the editor fails
     */
    String edit() throws IOException {
        Process editor = new ProcessBuilder("sh", "-c", START_EDITOR, "sh", path.toString())
                .inheritIO()
                .start();
        if (editor.onExit().join().exitValue() != 0) {
            discard();
            throw new CommandFailure("the editor failed, so nothing was changed; set $EDITOR to use another editor");
        }
        return Files.readString(path);
    }

    void discard() throws IOException {
        Files.deleteIfExists(path);
    }
}
