package io.scrimplb.app.agent.containers;

import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Remembers whether the operator has agreed to publish the containers that have Traefik's labels. Thread-safe.
 */
public final class TraefikConfirmation {
    private static final String FILE = "traefik-labels.txt";

    private static final String CONFIRMED = "(confirmed)";

    private final Optional<StateDirectory> directory;
    private volatile boolean given;

    /** Creates an instance that has no confirmation and cannot save one. */
    public TraefikConfirmation() {
        this.directory = Optional.empty();
    }

    /** Reads the confirmation from a state directory. */
    public TraefikConfirmation(Path path) {
        // No lock is taken, because a process that is being replaced still holds it.
        var state = new StateDirectory(path);
        this.directory = Optional.of(state);
        try {
            given = state.read(FILE).orElse("").equals(CONFIRMED);
        } catch (IOException e) {
            LoggerFactory.getLogger(TraefikConfirmation.class)
                    .warn("{} cannot be used: {}", path.resolve(FILE), IoErrorText.text(e));
        }
    }

    boolean isGiven() {
        return given;
    }

    /** Saves the confirmation. This method blocks. */
    synchronized void confirm() throws IOException {
        directory
                .orElseThrow(() -> new IOException("this process has no state directory"))
                .write(FILE, CONFIRMED);
        given = true;
    }
}
