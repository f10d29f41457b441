package io.scrimplb.app.core.config;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directories in which an application's files and sockets have to be. A link may appear at any time, so a path is checked when it is
 * read from the configuration, and again whenever it is used.
 *
 * @param only absolute paths; empty for no limit
 */
public record AllowedDirs(Optional<List<Path>> only) {

    /** For what the operator writes into the configuration file itself. */
    public static final AllowedDirs ANY = new AllowedDirs(Optional.empty());

    public static AllowedDirs of(List<Path> directories) {
        return new AllowedDirs(Optional.of(List.copyOf(directories)));
    }

    /** These and a path that the operator names. One within them gets no right of its own, because others could replace it by a link. */
    AllowedDirs with(Path named) {
        return only.filter(
                        all -> all.stream().noneMatch(one -> named.startsWith(one) || named.startsWith(resolved(one))))
                .map(all -> of(Stream.concat(all.stream(), Stream.of(named)).toList()))
                .orElse(this);
    }

    /** Whether a path is allowed as far as it exists now. */
    public boolean contains(Path path) {
        return only.isEmpty() || enclosing(resolved(path)).isPresent();
    }

    /**
     * The allowed directory that contains a path. Without a limit, that is the path itself.
     *
     * @param real a path without links
     * @throws FileSystemException if there is none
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
