package io.scrimplb.app.core.config;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Confines an application's files and sockets to certain directories. Paths are checked on every use, because a
 * symbolic link can appear at any time.
 *
 * @param only the absolute directories that the application's configuration may name; empty to allow any
 * @param configured the {@code allowed-dirs} setting. It restricts the targets of symbolic links even if {@code only}
 *     is empty, because another user could plant a link
 */
public record AllowedDirs(Optional<List<Path>> only, List<Path> configured) {

    /** No restriction. Used for paths that the operator writes in the main configuration file. */
    public static final AllowedDirs ANY = unrestricted(List.of());

    /**
     * Returns an instance that allows any path in an application's definition.
     *
     * @param configured the {@code allowed-dirs} setting, which still limits where symbolic links may lead
     */
    public static AllowedDirs unrestricted(List<Path> configured) {
        return new AllowedDirs(Optional.empty(), List.copyOf(configured));
    }

    public static AllowedDirs of(List<Path> directories) {
        return new AllowedDirs(Optional.of(List.copyOf(directories)), List.copyOf(directories));
    }

    /**
     * Returns an instance that also allows a path chosen by the operator.
     *
     * <p>A path inside an allowed directory gets no entry of its own, because we follow symlinks in entries. With an
     * entry for {@code /srv/site}, anyone who can write to {@code /srv} could expose {@code /etc} through a symlink.
     */
    AllowedDirs with(Path named) {
        return only.filter(all -> !startsWithAny(named, all))
                .map(all -> new AllowedDirs(
                        Optional.of(
                                Stream.concat(all.stream(), Stream.of(named)).toList()),
                        configured))
                .orElse(this);
    }

    /**
     * Returns where symbolic links may lead for the storage directory {@code named}. A directory inside {@code
     * allowed-dirs} must not link to anything outside. For example, an application must not expose {@code /etc} by
     * turning its upload directory into a link.
     */
    public AllowedDirs forStorage(Path named) {
        return only.isEmpty() && startsWithAny(named, configured) ? of(configured) : this;
    }

    /** Returns whether {@code named} is inside an allowed directory without following its symbolic links. */
    boolean containsAsWritten(Path named) {
        return only.isEmpty() || startsWithAny(named, only.get());
    }

    private static boolean startsWithAny(Path named, List<Path> directories) {
        return directories.stream()
                .anyMatch(directory -> named.startsWith(directory) || named.startsWith(resolved(directory)));
    }

    /**
     * Returns whether {@code path} is inside an allowed directory once symbolic links are resolved. The path need not
     * exist yet.
     */
    public boolean contains(Path path) {
        return only.isEmpty() || enclosing(resolved(path)).isPresent();
    }

    /**
     * Returns the allowed directory that contains {@code real}. An unrestricted instance has no list of directories to
     * search, and returns {@code real} itself.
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

    /** Resolves the symbolic links in a path. Trailing components that do not exist are kept unchanged. */
    private static Path resolved(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException missing) {
            Path parent = path.getParent();
            return parent == null ? path : resolved(parent).resolve(path.getFileName());
        }
    }
}
