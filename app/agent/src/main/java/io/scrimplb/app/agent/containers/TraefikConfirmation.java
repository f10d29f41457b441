package io.scrimplb.app.agent.containers;

import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Remembers whether the operator has agreed to publish the containers that have Traefik's labels. Thread-safe.
 *
 * <p>Earlier versions served some of these containers without asking, and an upgrade must not take them offline. Every
 * process therefore creates the file, even if it does not watch containers: a used state directory without the file
 * comes from an earlier version. The file contains {@value #CONFIRMED}, or the hosts that were served before the
 * upgrade.
 */
public final class TraefikConfirmation {
    public static final String FILE = "traefik-labels.txt";

    private static final String CONFIRMED = "(confirmed)";

    /** Stands for all hosts, if the earlier version has not recorded which ones it served. */
    private static final String UNKNOWN_HOSTS = "(upgraded)";

    private static final int HOST_COLUMN = 7;

    private final Optional<StateDirectory> directory;
    private volatile Set<String> lines = Set.of();

    /** Creates an instance that has no confirmation and cannot save one. */
    public TraefikConfirmation() {
        this.directory = Optional.empty();
    }

    /**
     * Reads or creates the file. This must happen before the process writes any other state.
     */
    public TraefikConfirmation(Path path, Role role) {
        // No lock is taken, because a process that is being replaced still holds it.
        var state = new StateDirectory(path);
        this.directory = Optional.of(state);
        try {
            Optional<String> saved = state.read(FILE);
            if (saved.isPresent()) {
                lines = Set.copyOf(List.of(saved.get().split("\n", -1)));
            } else {
                lines = servedBefore(state, role);
                state.write(FILE, String.join("\n", lines));
            }
        } catch (IOException e) {

            LoggerFactory.getLogger(TraefikConfirmation.class)
                    .warn("{} cannot be used: {}", path.resolve(FILE), IoErrorText.text(e));
        }
    }

    /** Examines the files of an earlier version, whose names and formats can no longer change. */
    private static Set<String> servedBefore(StateDirectory state, Role role) throws IOException {
        Optional<String> claims = state.read("claims.tsv");
        if (claims.isPresent()) {
            return claims.get()
                    .lines()
                    .flatMap(line ->
                            Stream.of(line.split("\t", -1)).skip(HOST_COLUMN).limit(1))
                    .collect(Collectors.toUnmodifiableSet());
        }
        boolean used = Files.exists(state.path().resolve(role == Role.BACKEND ? "lock" : "backends.json"));
        return used ? Set.of(UNKNOWN_HOSTS) : Set.of();
    }

    /** Returns whether a container with Traefik's labels may be served. */
    boolean allows(ContainerLabels labels) {
        return lines.contains(CONFIRMED)
                || (labels.kind() == Translation.Kind.BASIC_TRAEFIK
                        && labels.applications().stream()
                                .allMatch(
                                        labelled -> wasServed(labelled.config().application())));
    }

    private boolean wasServed(Application application) {
        return lines.contains(UNKNOWN_HOSTS)
                || lines.containsAll(application.domains().isEmpty() ? List.of("*") : application.domains());
    }

    /** Saves the confirmation. This method blocks. */
    synchronized void confirm() throws IOException {
        directory
                .orElseThrow(() -> new IOException("this process has no state directory"))
                .write(FILE, CONFIRMED);
        lines = Set.of(CONFIRMED);
    }
}
