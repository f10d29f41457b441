package io.scrimplb.app.hosting.containers;

import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * Remembers whether the operator has agreed to publish the containers that have Traefik's labels. An agreement
 * that was given under a constraint ends with that constraint, so that a lost setting publishes nothing. Thread-safe.
 */
public final class TraefikConfirmation {
    private static final String FILE = "traefik-labels.txt";

    private static final String CONFIRMED = "(confirmed)";

    private final Optional<StateDirectory> directory;
    private volatile String given = "";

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
            given = state.read(FILE).orElse("");
        } catch (IOException e) {
            LoggerFactory.getLogger(TraefikConfirmation.class)
                    .warn("{} cannot be used: {}", path.resolve(FILE), IoErrorText.text(e));
        }
    }

    boolean isGiven(DockerConfig config) {
        return given.equals(CONFIRMED) || given.equals(text(config));
    }

    private static String text(DockerConfig config) {
        return CONFIRMED
                + config.constraint()
                        .map(constraint -> " " + constraint.label() + "=" + constraint.value())
                        .orElse("");
    }

    /** Saves the confirmation. This method blocks. */
    synchronized void confirm(DockerConfig config) throws IOException {
        directory
                .orElseThrow(() -> new IOException("this process has no state directory"))
                .write(FILE, text(config));
        given = text(config);
    }
}
