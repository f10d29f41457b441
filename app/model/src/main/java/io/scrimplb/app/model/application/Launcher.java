package io.scrimplb.app.model.application;

import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.QuotedText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a member runs, so that a load balancer can print commands for its machine. These end up in a root shell, so the
 * member reports no command text and no path, only a kind and a plain name.
 *
 * @param name the container or the jar file; empty for the other kinds
 * @param bridged whether it runs in a container that has a network of its own
 * @param seesContainers whether it has access to Docker or Podman
 */
public record Launcher(Kind kind, String name, boolean bridged, boolean seesContainers) {
    private static final Pattern NAME = Pattern.compile("\\w[\\w.+-]{0,127}");

    /** The engine mounts this file from a directory that is named after the container's id. */
    private static final Pattern HOSTNAME_MOUNT =
            Pattern.compile("/(overlay-)?containers/([0-9a-f]{12})[0-9a-f]{52}/(?:userdata/)?hostname ");

    public enum Kind {
        JAR,
        /** The archive, if it is only unpacked. */
        ARCHIVE,
        /** The native executable. */
        EXECUTABLE,
        PACKAGE,
        DOCKER,
        PODMAN,
        /** A container that cannot tell its id, and is taken for the service in the Compose guide. */
        COMPOSE
    }

    /** @throws IllegalArgumentException unless the name is a plain word, or is empty and not needed */
    public Launcher {
        boolean needsName = kind == Kind.JAR || kind == Kind.DOCKER || kind == Kind.PODMAN;
        if (needsName ? !NAME.matcher(name).matches() : !name.isEmpty()) {
            throw new IllegalArgumentException("invalid name");
        }
    }

    /** Finds out how this process runs. Reads a file of the kernel. */
    public static Launcher detect(boolean bridged, boolean seesContainers) {
        return switch (Installation.CURRENT) {
            case PACKAGE -> new Launcher(Kind.PACKAGE, "", bridged, seesContainers);
            case IMAGE ->
                inContainer(System.getenv(Installation.CONTAINER_VARIABLE), mounts(), bridged, seesContainers);
            case JAR -> fromClassPath(System.getProperty("java.class.path", ""), bridged, seesContainers);
        };
    }

    /** The id works in any directory, and whatever the user has called the Compose project and service. */
    static Launcher inContainer(@Nullable String givenName, String mounts, boolean bridged, boolean seesContainers) {
        Matcher mount = HOSTNAME_MOUNT.matcher(mounts);
        boolean isFound = mount.find();
        Kind engine = isFound && mount.group(1) != null ? Kind.PODMAN : Kind.DOCKER;
        return Optional.ofNullable(givenName)
                .filter(NAME.asMatchPredicate())
                .or(() -> Optional.ofNullable(isFound ? mount.group(2) : null))
                .map(container -> new Launcher(engine, container, bridged, seesContainers))
                .orElse(new Launcher(Kind.COMPOSE, "", bridged, seesContainers));
    }

    static Launcher fromClassPath(String classPath, boolean bridged, boolean seesContainers) {
        if (classPath.endsWith("/share/scrimplb/scrimp-proxy.jar")) {
            return new Launcher(Kind.ARCHIVE, "", bridged, seesContainers);
        }
        String file = classPath.substring(classPath.lastIndexOf('/') + 1);
        return NAME.matcher(file).matches()
                ? new Launcher(Kind.JAR, file, bridged, seesContainers)
                : new Launcher(Kind.EXECUTABLE, "", bridged, seesContainers);
    }

    private static String mounts() {
        try {
            return Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns what the operator types on that machine for {@code scrimp}. */
    public String command() {
        return switch (kind) {
            case JAR -> "java -jar " + name;
            case ARCHIVE -> "bin/scrimp";
            case EXECUTABLE -> "scrimp";
            case PACKAGE -> "sudo scrimp";
            case DOCKER -> "docker exec " + QuotedText.forShell(name) + " scrimp";
            case PODMAN -> "podman exec " + QuotedText.forShell(name) + " scrimp";
            case COMPOSE -> "docker compose -p scrimp exec backend scrimp";
        };
    }
}
