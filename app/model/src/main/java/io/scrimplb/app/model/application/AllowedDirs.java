package io.scrimplb.app.model.application;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayDeque;
import java.util.Deque;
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
 * @param added further allowed paths, which the operator has named in a command. Symbolic links in them are never
 *     resolved, because the owner of a site could replace its directory with a link
 */
public record AllowedDirs(Optional<List<Path>> only, List<Path> configured, List<Path> added) {
    /** No restriction. Used for paths that the operator writes in the main configuration file. */
    public static final AllowedDirs ANY = unrestricted(List.of());

    /**
     * Returns an instance that allows any path in an application's definition.
     *
     * @param configured the {@code allowed-dirs} setting, which still limits where symbolic links may lead
     */
    public static AllowedDirs unrestricted(List<Path> configured) {
        return new AllowedDirs(Optional.empty(), List.copyOf(configured), List.of());
    }

    public static AllowedDirs of(List<Path> directories) {
        return new AllowedDirs(Optional.of(List.copyOf(directories)), List.copyOf(directories), List.of());
    }

    /** Returns an instance that also allows the given paths. A path that leads through a symbolic link allows nothing. */
    public AllowedDirs with(List<Path> paths) {
        return new AllowedDirs(
                only,
                configured,
                Stream.concat(added.stream(), paths.stream()).distinct().toList());
    }

    /**
     * Returns the path to add so that {@code named} is allowed, which is normally its real path. If {@code named} leads
     * through a link such as {@code /opt/shop/current} to {@code /opt/shop/releases/1}, the result is the directory of
     * that link, so that the next release is allowed too. A top-level directory is never chosen for that reason.
     *
     * @param named an absolute path
     * @return empty if a link on the way leaves its own directory, unless only root could have made that link
     */
    public static Optional<Path> entryFor(Path named) {
        Deque<Path> linkDirectories = new ArrayDeque<>();
        return followSafeLinks(named, linkDirectories)
                .map(real -> linkDirectories.stream()
                        .filter(directory -> real.startsWith(directory) && directory.getNameCount() > 1)
                        .findFirst()
                        .orElse(real));
    }

    /** Returns the real path, or empty at an unsafe link. Pushes the directory of each link onto the given stack. */
    private static Optional<Path> followSafeLinks(Path path, Deque<Path> linkDirectories) {
        Path parent = path.getParent();
        if (parent == null) {
            return Optional.of(path);
        }
        return followSafeLinks(parent, linkDirectories).flatMap(directory -> {
            Path file = directory.resolve(path.getFileName()).normalize();
            if (!Files.isSymbolicLink(file)) {
                return Optional.of(file);
            }
            linkDirectories.push(directory);
            try {
                if (Files.exists(file) && onlyRootCanChange(file)) {
                    return followSafeLinks(directory.resolve(Files.readSymbolicLink(file)), new ArrayDeque<>());
                }
                return Optional.of(resolved(file)).filter(target -> target.startsWith(directory));
            } catch (IOException | UnsupportedOperationException unknownOwner) {
                return Optional.empty();
            }
        });
    }

    private static boolean onlyRootCanChange(Path link) throws IOException {
        for (Path path = link; path != null; path = path.getParent()) {
            var attributes = Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            boolean shared = attributes.permissions().contains(PosixFilePermission.GROUP_WRITE)
                    || attributes.permissions().contains(PosixFilePermission.OTHERS_WRITE);
            if (!attributes.owner().getName().equals("root") || (shared && attributes.isDirectory())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns where symbolic links may lead for the storage directory {@code named}. A directory inside {@code
     * allowed-dirs} must not link to anything outside. For example, an application must not expose {@code /etc} by
     * turning its upload directory into a link.
     */
    public AllowedDirs forStorage(Path named) {
        AllowedDirs confined = of(configured).with(added);
        return only.isEmpty() && confined.containsAsWritten(named) ? confined : this;
    }

    /** Returns whether {@code named} is inside an allowed directory without following its symbolic links. */
    public boolean containsAsWritten(Path named) {
        return only.isEmpty()
                || startsWithAny(named, only.get())
                || added.stream().anyMatch(named::startsWith);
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
     * Returns the path below which {@code real} must be opened without following links. That is normally the allowed
     * directory that contains it. An unrestricted instance returns {@code real} itself.
     *
     * @param real a path without symbolic links
     * @throws FileSystemException if the path is outside all allowed directories
     */
    public Path base(Path real) throws FileSystemException {
        if (only.isEmpty()) {
            return real;
        }
        Path base = enclosing(real)
                .orElseThrow(() -> new FileSystemException(null, null, "a symbolic link points outside allowed-dirs"));
        if (added.contains(base)) {
            // The owner of the site could replace this directory during a request, so start as high as we can open.
            for (Path parent = base.getParent();
                    parent != null && Files.isReadable(parent);
                    parent = parent.getParent()) {
                base = parent;
            }
        }
        return base;
    }

    private Optional<Path> enclosing(Path real) {
        return Stream.concat(only.orElseThrow().stream().map(AllowedDirs::resolved), added.stream())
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
