package io.scrimplb.app.agent.cli;

import io.scrimplb.app.core.cli.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A private copy of a file, which a person changes in an editor. */
final class Draft {
    /** Follows the conventions of Git and {@code sudoedit}. Debian's {@code editor} is the one that the administrator has chosen. */
    private static final String START_EDITOR =
            "eval \"${VISUAL:-${EDITOR:-$(command -v editor || command -v nano || echo vi)}}\" '\"$1\"'";

    private final Path path;

    /** @param original the path of the real file. The copy gets the same ending, so that the editor knows its syntax */
    Draft(String original, String text) throws IOException {
        path = Files.createTempFile("scrimp-", original.substring(original.lastIndexOf('.')));
        Files.writeString(path, text);
    }

    Path path() {
        return path;
    }

    /**
     * Runs the editor until it ends, and returns the text.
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
