package io.scrimplb.app.core.config;

import io.scrimplb.membership.ApplicationOptions;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Where an application is that has no port of its own. The process that reads this setting serves it. Its path is never announced. */
public sealed interface LocalTarget {

    /** As the configuration writes it. */
    String label();

    /** Where it has to be, whatever links say. */
    AllowedDirs allowed();

    /** What load balancers learn about it. */
    ApplicationOptions.Content content();

    private static String idOf(Path path) {
        return UUID.nameUUIDFromBytes(path.normalize().toString().getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /**
     * A directory with files.
     *
     * @param dir absolute; may be a link
     * @param index names of the files that stand for their directory, in the order of trying
     * @param fallback path of the file that answers for those that do not exist; begins with a slash
     * @param php address of php-fpm: a Unix socket, or a host that is not looked up yet
     */
    record Directory(
            Path dir,
            List<String> index,
            Optional<String> fallback,
            boolean listing,
            Optional<SocketAddress> php,
            AllowedDirs allowed)
            implements LocalTarget {

        public Directory {
            index = List.copyOf(index);
        }

        @Override
        public String label() {
            return dir.toString();
        }

        @Override
        public ApplicationOptions.Content content() {
            return new ApplicationOptions.Content(
                    idOf(dir), Stream.concat(index.stream(), fallback.stream()).toList(), null);
        }
    }

    /** An application that listens on a Unix socket. */
    record UnixSocket(Path path, AllowedDirs allowed) implements LocalTarget {
        @Override
        public String label() {
            return LocalTargetSchema.UNIX + path;
        }

        @Override
        public ApplicationOptions.Content content() {
            return new ApplicationOptions.Content(idOf(path), List.of(), null);
        }
    }
}
