package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.LocalContent;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A directory or Unix socket that this process serves as an application. The file system path is never announced to
 * other members.
 */
public sealed interface LocalTarget {

    /** Returns the target in configuration syntax. */
    String label();

    /**
     * Returns the allowed directories. The target's real path, with symbolic links resolved, must be inside one of
     * them.
     */
    AllowedDirs allowed();

    /** Returns all directories and sockets that the target names. */
    List<Path> paths();

    /** Returns the description of the target that is announced to load balancers. */
    ApplicationOptions.Content content();

    private static String idOf(Path path) {
        return UUID.nameUUIDFromBytes(PathText.of(path.normalize()).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /**
     * A directory whose files are served.
     *
     * @param dir the absolute path of the directory, or of a symbolic link to it. If the path names a file instead,
     *     that file is served for every request
     * @param index the index file names, in the order in which they are tried
     * @param fallback the file to serve if the requested path does not exist, such as {@code /index.html}
     * @param php empty if scripts are not run
     */
    record Directory(
            Path dir,
            List<String> index,
            Optional<String> fallback,
            boolean listing,
            Optional<Php> php,
            AllowedDirs allowed,
            SiteRules rules)
            implements LocalTarget {

        public Directory {
            index = List.copyOf(index);
        }

        @Override
        public String label() {
            return PathText.of(dir);
        }

        @Override
        public List<Path> paths() {
            List<Path> paths = new ArrayList<>(List.of(dir));
            paths.addAll(rules.linkTargets());
            rules.internal().forEach(internal -> internal.location().ifPresent(paths::add));
            if (php.map(Php::address).orElse(null) instanceof UnixDomainSocketAddress socket) {
                paths.add(socket.getPath());
            }
            php.flatMap(Php::root).ifPresent(paths::add);
            return paths;
        }

        @Override
        public ApplicationOptions.Content content() {
            List<String> substitutes = new ArrayList<>(index);
            fallback.ifPresent(substitutes::add);
            substitutes.add(LocalContent.PAGE_SUFFIX);
            return new ApplicationOptions.Content(idOf(dir), substitutes, null, php.isPresent());
        }
    }

    /**
     * The php-fpm server of a directory.
     *
     * @param address either a Unix socket or a host and port. A host name has not been looked up yet
     * @param root the path at which the server sees the directory, if that is another one
     */
    record Php(SocketAddress address, Optional<Path> root) {
        /** Returns a server that sees the directory at the same path. */
        public static Php at(SocketAddress address) {
            return new Php(address, Optional.empty());
        }
    }

    /** An application that listens on a Unix socket. */
    record UnixSocket(Path path, AllowedDirs allowed) implements LocalTarget {
        /** Precedes the path of a socket in the configuration. */
        public static final String PREFIX = "unix:";

        @Override
        public String label() {
            return PREFIX + path;
        }

        @Override
        public List<Path> paths() {
            return List.of(path);
        }

        @Override
        public ApplicationOptions.Content content() {
            return new ApplicationOptions.Content(idOf(path), List.of(), null, false);
        }
    }
}
