package io.scrimplb.app.hosting.containers.engine;

import io.scrimplb.app.hosting.config.DockerSchema;
import io.scrimplb.app.model.schema.BadValueException;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the socket of Docker or Podman. */
public final class EngineSocket {
    private EngineSocket() {}

    /**
     * Returns the engine's socket. Tries the configuration, then the environment, and then the standard locations that
     * this user can access. Callers should retry after a failure, because the engine may start later.
     *
     * @throws IOException with a one-line message for the user, if no socket is found
     */
    public static SocketAddress find(Optional<SocketAddress> configured, Map<String, String> environment)
            throws IOException {
        if (configured.isPresent()) {
            return configured.get();
        }
        for (String variable : List.of("DOCKER_HOST", "CONTAINER_HOST")) {
            String value = environment.getOrDefault(variable, "");
            try {
                if (!value.isEmpty()) {
                    return DockerSchema.parseSocket(value);
                }
            } catch (BadValueException bad) {
                throw new IOException(variable + " " + bad.reason(), bad);
            }
        }
        List<Path> usual = usual(environment);
        return usual.stream()
                .filter(Files::isWritable)
                .findFirst()
                .or(() -> usual.stream().filter(Files::exists).findFirst())
                .map(UnixDomainSocketAddress::of)
                .orElseThrow(() -> new IOException(
                        "found no Docker or Podman socket that is visible to this user, such as " + usual.get(0)));
    }

    /** Returns the standard socket locations in search order: system-wide, per-user and Docker Desktop. */
    private static List<Path> usual(Map<String, String> environment) {
        List<Path> paths =
                new ArrayList<>(List.of(Path.of("/var/run/docker.sock"), Path.of("/run/podman/podman.sock")));
        String runtime = environment.get("XDG_RUNTIME_DIR");
        if (runtime != null) {
            paths.addAll(List.of(Path.of(runtime, "docker.sock"), Path.of(runtime, "podman/podman.sock")));
        }
        String home = environment.get("HOME");
        if (home != null) {
            paths.addAll(
                    List.of(Path.of(home, ".docker/run/docker.sock"), Path.of(home, ".docker/desktop/docker.sock")));
        }
        return paths;
    }
}
