package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.io.Authority;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Parses and formats application targets in the syntax of {@code --app}: a port, {@code HOST:PORT}, {@code unix:PATH}
 * or a directory.
 */
public final class ApplicationTarget {
    private ApplicationTarget() {}

    /**
     * Validates a target and normalizes it to the format of {@link #of}. A relative directory is made absolute.
     *
     * @throws IllegalArgumentException with a one-line message if the target is invalid
     */
    public static String parse(String text) {
        try {
            if (text.startsWith("/")) {
                return PathText.of(LocalTargetSchema.absolute(text));
            }
            if (text.startsWith("./")) {
                return ScalarTypes.FILE.parse(text).toAbsolutePath().normalize().toString();
            }
            if (text.startsWith(LocalTargetSchema.UNIX)) {
                return LocalTargetSchema.UNIX + LocalTargetSchema.socket(text);
            }
            return (text.contains(":") ? NetworkTypes.HOST_PORT.parse(text) : NetworkTypes.PORT.parse(text)).toString();
        } catch (BadValueException bad) {
            throw new IllegalArgumentException(
                    bad.reason()
                            + "; a target is a port, HOST:PORT, unix:PATH, or a directory that begins with / or ./",
                    bad);
        }
    }

    /** Returns the host of {@code HOST:PORT} or of a URL, or empty for any other text. */
    public static Optional<String> host(String text) {
        try {
            Optional<TargetUrl> url = TargetUrl.parse(text);
            return Optional.of((url.isPresent() ? url.get().address() : NetworkTypes.HOST_PORT.parse(text)).host());
        } catch (BadValueException bad) {
            return Optional.empty();
        }
    }

    /** Returns whether the target is a directory or a Unix socket. */
    public static boolean isOnDisk(String target) {
        return target.startsWith("/") || target.startsWith(LocalTargetSchema.UNIX);
    }

    /** Returns the path if the target is a directory or a Unix socket. */
    public static Optional<Path> path(String target) {
        return isOnDisk(target) ? Optional.of(PathText.parse(target.substring(target.indexOf('/')))) : Optional.empty();
    }

    /**
     * Returns the text that says where an endpoint's requests go, such as a directory, a Unix socket or a container's
     * name.
     */
    public static String of(Application endpoint) {
        return endpoint.local().map(LocalTarget::label).orElseGet(() -> endpoint.endpointName());
    }

    /**
     * Returns a copy of an application with a new target. If both targets are directories, settings such as the index
     * files carry over.
     *
     * @throws IllegalArgumentException if the target is invalid or unsuitable for the application
     */
    public static Application move(Application application, String text) {
        String target = parse(text);
        if (target.startsWith(LocalTargetSchema.UNIX)) {
            Path socket = Path.of(target.substring(LocalTargetSchema.UNIX.length()));
            AllowedDirs allowed = application.local().map(LocalTarget::allowed).orElse(AllowedDirs.ANY);
            return application.withTarget(new LocalTarget.UnixSocket(socket, allowed.with(List.of(socket))));
        }
        if (target.startsWith("/")) {
            if (!(application.local().orElse(null) instanceof LocalTarget.Directory before)) {
                throw new IllegalArgumentException(application.name()
                        + " does not serve files, so it cannot be deployed to a directory; set 'files' in its"
                        + " definition");
            }
            // The operator may deploy to any directory, so add this one to allowed-dirs. The application's other paths,
            // such as its php-fpm socket, must stay restricted.
            AllowedDirs allowed = before.allowed().with(List.of(PathText.parse(target)));
            return application.withTarget(new LocalTarget.Directory(
                    PathText.parse(target),
                    before.index(),
                    before.fallback(),
                    before.listing(),
                    before.php(),
                    allowed,
                    before.rules()));
        }
        Authority parts = Authority.split(target);
        NamedEndpoint host = parts.port().isEmpty() ? null : NamedEndpoint.of(target, parts.bareHost());
        return application.withTarget(Integer.parseInt(parts.port().orElse(target)), host);
    }

    /**
     * Checks that a new deploy to a target would take effect in full.
     *
     * @throws IllegalArgumentException if the files would move, but not the scripts
     */
    public static void checkDeploy(Application application, String target) {
        if (application.local().orElse(null) instanceof LocalTarget.Directory files
                && files.php().flatMap(LocalTarget.Php::root).isPresent()
                && target.startsWith("/")
                && !PathText.parse(target).equals(files.dir())) {
            throw new IllegalArgumentException(application.name()
                    + " has files.php-root, so PHP would still run the old directory; change 'dir' and 'php-root'"
                    + " together in its definition");
        }
    }
}
