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
 * <p>There are two separate limits: one on the paths that an application's definition names, and one on the symbolic
 * links found below those paths. Even a path chosen by the operator needs the second limit, because someone else may
 * create links there.
 *
 * @param only the absolute paths within which a definition's paths must lie, or empty if it may name any path
 * @param configured the value of {@code allowed-dirs}: the directories into which links may lead with {@code
 *     follow-links: true}
 */
public record AllowedDirs(Optional<List<Path>> only, List<Path> configured) {

    /** No restriction. Used for paths that the operator writes in the main configuration file. */
    public static final AllowedDirs ANY = unrestricted(List.of());

    /**
     * Returns an instance that lets an application's definition name any path. Symbolic links found below that path are
     * subject to a separate limit.
     *
     * @param configured the value of {@code allowed-dirs}: the directories into which such links may lead
     */
    public static AllowedDirs unrestricted(List<Path> configured) {
        return new AllowedDirs(Optional.empty(), List.copyOf(configured));
    }

    public static AllowedDirs of(List<Path> directories) {
        return new AllowedDirs(Optional.of(List.copyOf(directories)), List.copyOf(directories));
    }

    /**
     * Returns an instance that also allows the given path, which the operator has chosen.
     *
     * <p>If the path is already inside an allowed directory, the list is left unchanged. Adding it would be unsafe,
     * because a listed path that is a symbolic link makes its target allowed too. If both {@code /srv} and {@code
     * /srv/site} were listed, anyone who can write to {@code /srv} could gain access to {@code /etc} by turning {@code
     * /srv/site} into a link to it.
     */
    AllowedDirs with(Path named) {
        return only.filter(
                        all -> all.stream().noneMatch(one -> named.startsWith(one) || named.startsWith(resolved(one))))
                .map(all -> new AllowedDirs(
                        Optional.of(
                                Stream.concat(all.stream(), Stream.of(named)).toList()),
                        configured))
                .orElse(this);
    }

    /**
     * Returns the directories to which an application's storage directory, {@code named}, is confined. This is normally
     * the same as for its other paths. But even if those are unrestricted, a storage directory configured inside {@code
     * allowed-dirs} must stay there once symbolic links are resolved. Otherwise, the application could reach other
     * files by replacing the directory with a link.
     */
    public AllowedDirs forStorage(Path named) {
        return only.isEmpty() && configured.stream().anyMatch(named::startsWith) ? of(configured) : this;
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
