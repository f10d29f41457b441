package io.scrimplb.app.core.config;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directories to which an application's files and sockets are confined. A symbolic link can appear at any time, so
 * a path is checked both when the configuration is read and whenever the path is used.
 *
 * @param only the allowed absolute paths, or empty for no restriction
 */
public record AllowedDirs(Optional<List<Path>> only) {

    /** No restriction. Used for paths that the operator writes in the main configuration file. */
    public static final AllowedDirs ANY = new AllowedDirs(Optional.empty());

    public static AllowedDirs of(List<Path> directories) {
        return new AllowedDirs(Optional.of(List.copyOf(directories)));
    }

    /**
     * Returns a copy that also allows a path given by the operator.
     *
     * <p>A path inside an allowed directory must not get an entry of its own. If {@code /srv/site} were listed beside
     * {@code /srv}, anyone who can write to {@code /srv} could replace it with a link to {@code /etc}, which would then
     * be allowed.
     */
    AllowedDirs with(Path named) {
        return only.filter(
                        all -> all.stream().noneMatch(one -> named.startsWith(one) || named.startsWith(resolved(one))))
                .map(all -> of(Stream.concat(all.stream(), Stream.of(named)).toList()))
                .orElse(this);
    }

    /** Returns whether a path is allowed, after resolving symbolic links in the part of it that currently exists. */
    public boolean contains(Path path) {
        return only.isEmpty() || enclosing(resolved(path)).isPresent();
    }

    /**
     * Returns the allowed directory that contains a path, or the path itself if there is no restriction.
     *
     * @param real a path without symbolic links
     * @throws FileSystemException if the path is outside all allowed directories
     */
    public Path base(Path real) throws FileSystemException {
        return only.isEmpty()
                ? real
                : enclosing(real)
                        .orElseThrow(() ->
                                new FileSystemException(null, null, "a symbolic link points outside allowed-dirs"));
    }

    private Optional<Path> enclosing(Path real) {
        return only.orElseThrow().stream()
                .map(AllowedDirs::resolved)
                .filter(real::startsWith)
                .findFirst();
    }

    /** Resolves the links in the part of a path that exists. */
    private static Path resolved(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException missing) {
            Path parent = path.getParent();
            return parent == null ? path : resolved(parent).resolve(path.getFileName());
        }
    }
}
