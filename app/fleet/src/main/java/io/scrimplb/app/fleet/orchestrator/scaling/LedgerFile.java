package io.scrimplb.app.fleet.orchestrator.scaling;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.app.fleet.orchestrator.scaling.PrimaryLedgerStore.Saved;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.util.Optional;

/** Keeps the ledger, or a copy of it, over restarts. Not thread-safe. */
final class LedgerFile implements PrimaryLedgerStore.Disk {
    private static final String NAME = "orchestrator.json";

    private final JsonTrees json = new JsonTrees();
    private final StateDirectory directory;

    LedgerFile(StateDirectory directory) {
        this.directory = directory;
    }

    /** @throws IOException if the file is there but cannot be used; the message is one line */
    Saved read() throws IOException {
        try {
            Optional<String> text = directory.read(NAME);
            if (text.isEmpty()) {
                return Saved.NONE;
            }
            JsonNode saved = json.readTree(text.get());
            return new Saved(
                    Ledger.of(saved.path("ledger")), saved.path("writer").asBoolean());
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(
                    directory.path().resolve(NAME) + " cannot be read; remove it if the other orchestrators run", e);
        }
    }

    @Override
    public void write(Saved saved) throws IOException {
        JsonNode content = json.createObjectNode()
                .put("writer", saved.writer())
                .set("ledger", saved.ledger().toJson());
        directory.write(NAME, json.text(content));
    }
}
