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
 * @param configured the value of {@code allowed-dirs}. With {@code follow-links: true}, links may lead into these
 *     directories. Links are restricted even if {@code only} is empty, because someone other than the operator may
 *     create them
 */
public record AllowedDirs(Optional<List<Path>> only, List<Path> configured) {

    /** No restriction. Used for paths that the operator writes in the main configuration file. */
    public static final AllowedDirs ANY = unrestricted(List.of());

    /**
     * Returns an instance that allows every path.
     *
     * @param configured the value of {@code allowed-dirs}, which still restricts symbolic links
     */
    public static AllowedDirs unrestricted(List<Path> configured) {
        return new AllowedDirs(Optional.empty(), List.copyOf(configured));
    }

    public static AllowedDirs of(List<Path> directories) {
        return new AllowedDirs(Optional.of(List.copyOf(directories)), List.copyOf(directories));
    }

    /**
     * Returns a copy with one more allowed path, chosen by the operator.
     *
     * <p>A path inside an allowed directory is not added, because symbolic links in the list itself are trusted.
     * Suppose that the list held both {@code /srv} and {@code /srv/site}. Anyone who can write to {@code /srv} could
     * then gain access to {@code /etc}, by turning {@code /srv/site} into a link.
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
     * Returns the restriction for an application's storage directory. If the path {@code named} is inside
     * {@code allowed-dirs}, its real path must be inside too. Otherwise, the application could escape by replacing the
     * directory with a symbolic link.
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
     * Finds which of the allowed directories contains {@code real}. If all paths are allowed, returns {@code real}
     * itself.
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
