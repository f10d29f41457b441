package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.orchestrator.scaling.PrimaryLedgerStore.Saved;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.Json;
import java.io.IOException;

/** Saves the list of machines that the orchestrator has requested, so that it survives restarts. Not thread-safe. */
final class LedgerFile implements PrimaryLedgerStore.Disk {
    private static final String NAME = "orchestrator.json";

    private final StateDirectory directory;

    LedgerFile(StateDirectory directory) {
        this.directory = directory;
    }

    /** @throws IOException if the file is there but cannot be used; the message is one line */
    Saved read() throws IOException {
        try {
            return directory
                    .read(NAME)
                    .map(text -> Json.read(text, Saved.class))
                    .orElse(Saved.NONE);
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(
                    directory.path().resolve(NAME)
                            + " cannot be read; if other orchestrators are running, remove the file, and they will"
                            + " supply the list of ordered machines again",
                    e);
        }
    }

    @Override
    public void write(Saved saved) throws IOException {
        directory.write(NAME, Json.text(saved));
    }
}
