package io.scrimplb.app.core.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.NamedEndpoint;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Defines the configuration keys that point an application at a directory, socket or address. These keys are allowed
 * only in local files, not in the admin API or the configuration store.
 */
final class LocalTargetSchema {

    static final String UNIX = "unix:";

    /** Maximum length of a Unix socket path. The kernel has room for 108 bytes, but Java accepts only 106. */
    private static final int MAX_SOCKET_BYTES = 106;

    static final ScalarType<Path> DIRECTORY = new ScalarType<>("directory", LocalTargetSchema::absolute);

    private static final ScalarType<String> FILE_NAME = new ScalarType<>("file name", text -> {
        if (ScalarTypes.TEXT.parse(text).startsWith(".") || text.contains("/")) {
            throw new BadValueException("must be the name of a file without a slash or a leading dot, such as"
                    + " index.html, not " + QuotedText.quote(text));
        }
        return text;
    });

    private static final ScalarType<String> FILE_PATH = new ScalarType<>("path", text -> {
        if (!ScalarTypes.TEXT.parse(text).matches("(/[^/?.][^/?]*)+")) {
            throw new BadValueException(
                    "must be the path of a file within 'dir', such as /index.html or /index.php, without a query"
                            + " or a leading dot, not " + QuotedText.quote(text));
        }
        return text;
    });

    private static final ScalarType<SocketAddress> SOCKET_OR_HOST = new ScalarType<>("unix:PATH or host:port", text -> {
        if (text.startsWith(UNIX) || text.startsWith("/")) {
            return UnixDomainSocketAddress.of(socket(text));
        }
        HostPort address = NetworkTypes.HOST_PORT.parse(text);
        return InetSocketAddress.createUnresolved(address.host(), address.port());
    });

    static final Key<Path> DIR = Key.of(
                    "dir", DIRECTORY, "Directory to serve. Symbolic links that point outside it are not followed.")
            .mandatory();
    static final Key<List<String>> INDEX = Key.of(
                    "index",
                    new ListType<>("file names", FILE_NAME),
                    "Index files to try, in order, when a directory is requested. Scripts are used only"
                            + " if 'php' is set.")
            .defaultsTo("index.php,index.html");
    static final Key<String> FALLBACK = Key.of(
            "fallback",
            FILE_PATH,
            "File to serve for paths that do not exist, such as /index.html or /index.php. Default: such"
                    + " paths get 404.");
    static final Key<Boolean> LISTING = Key.of(
                    "listing", ScalarTypes.BOOLEAN, "Lists the files of a directory that has no index file.")
            .defaultsTo("false");
    static final Key<SocketAddress> PHP = Key.of(
            "php",
            SOCKET_OR_HOST,
            "Address of php-fpm, which runs the files that end in .php. Default: requests for such files"
                    + " get 404.");

    static final Key<Values> FILES = Key.of(
            "files",
            ObjectType.withShorthand(DIR, INDEX, FALLBACK, LISTING, PHP),
            "Serves a directory on this machine instead of forwarding to a port. See [Files, PHP and Unix"
                    + " sockets](../how-to/static-files.md).");
    static final Key<List<SocketAddress>> ADDRESS = Key.of(
            "address",
            new ListType<>("addresses", SOCKET_OR_HOST),
            "Where the application listens, instead of a port: HOST:PORT or unix:PATH. Each address in a"
                    + " list is one endpoint. Host names are resolved on this machine, and DNS changes are picked up.");

    /**
     * The {@code address} key of a static backend. It accepts only a Unix socket, because hosts are listed in {@code
     * addresses}.
     */
    static final Key<Path> SOCKET = Key.of(
            "address",
            new ScalarType<>("unix:PATH", LocalTargetSchema::socket),
            "Unix socket of this machine on which the application listens, instead of a port.");

    private LocalTargetSchema() {}

    private static Path absolute(String text) throws BadValueException {
        Path path = ScalarTypes.FILE.parse(text);
        if (!path.isAbsolute()) {
            throw new BadValueException("must be a path that begins with /, not " + QuotedText.quote(text));
        }
        return path.normalize();
    }

    static Path socket(String text) throws BadValueException {
        if (!text.startsWith(UNIX + "/")) {
            throw new BadValueException(
                    "must be 'unix:' followed by the absolute path of a socket, such as unix:/run/app.sock, not "
                            + QuotedText.quote(text));
        }
        Path path = absolute(text.substring(UNIX.length()));
        if (path.toString().getBytes(UTF_8).length > MAX_SOCKET_BYTES) {
            throw new BadValueException(
                    "exceeds the limit of " + MAX_SOCKET_BYTES + " bytes for a socket path; move the socket");
        }
        return path;
    }

    /** Returns whether an application sets {@code files} or {@code address}. */
    static boolean isLocal(Values application) {
        return application.has(FILES) || application.has(ADDRESS) || application.has(SOCKET);
    }

    /**
     * Checks that {@code files} and {@code address} are consistent with the application's other keys.
     *
     * @param port the key that cannot be set together with {@code files} or {@code address}
     */
    static void check(Values application, Key<?> port, ProblemList problems) {
        List<Key<?>> places = Stream.<Key<?>>of(port, ADDRESS, SOCKET, FILES)
                .filter(application::has)
                .toList();
        if (places.size() > 1) {
            problems.add(
                    application,
                    places.get(1),
                    "cannot be set together with " + places.get(0).name()
                            + "; remove one of the two, or define two applications with different paths");
        }
        if (application.has(ADDRESS)
                && application.is(
                        ADDRESS, all -> all.isEmpty() || Set.copyOf(all).size() < all.size())) {
            problems.add(application, ADDRESS, "must contain at least one address, without duplicates");
        }
        boolean unix = application.find(SOCKET).isPresent()
                || application.is(ADDRESS, all -> all.stream().anyMatch(UnixDomainSocketAddress.class::isInstance));
        if (unix && application.is(ApplicationSchema.PROTOCOL, ApplicationProtocol.UDP::equals)) {
            problems.add(
                    application,
                    application.has(SOCKET) ? SOCKET : ADDRESS,
                    "is a Unix socket, which does not work with protocol udp; use a port");
        }
        if (application.has(FILES)) {
            if (application.is(ApplicationSchema.PROTOCOL, protocol -> protocol != ApplicationProtocol.HTTP)) {
                problems.add(application, ApplicationSchema.PROTOCOL, "must be 'http' when 'files' is set; remove it");
            }
            if (application.has(ApplicationSchema.PROXY_PROTOCOL)) {
                problems.add(
                        application, ApplicationSchema.PROXY_PROTOCOL, "cannot be combined with 'files'; remove it");
            }
        }
    }

    /**
     * Checks that an application file refers only to allowed paths. Otherwise, anyone who can write to {@code
     * application-config-dir} could use this process's permissions to expose files.
     */
    static void checkAllowed(Values application, AllowedDirs allowed, ProblemList problems) {
        for (SocketAddress address : application.find(ADDRESS).orElse(List.of())) {
            if (address instanceof UnixDomainSocketAddress socket) {
                checkPath(application, ADDRESS, socket.getPath(), allowed, problems);
            }
        }
        application.find(FILES).ifPresent(files -> {
            files.find(DIR).ifPresent(path -> checkPath(files, DIR, path, allowed, problems));
            SocketAddress php = files.find(PHP).orElse(null);
            if (php instanceof UnixDomainSocketAddress socket) {
                checkPath(files, PHP, socket.getPath(), allowed, problems);
            } else if (php != null && allowed.only().isPresent()) {
                problems.add(
                        files,
                        PHP,
                        "is a port, which is not allowed in application-config-dir; use a socket within"
                                + " allowed-dirs, or move the application to the configuration file");
            }
        });
    }

    private static void checkPath(Values values, Key<?> key, Path path, AllowedDirs allowed, ProblemList problems) {
        if (!allowed.contains(path)) {
            problems.add(
                    values,
                    key,
                    QuotedText.quote(path.toString())
                            + " is not within backend-config.allowed-dirs; add its directory to that list and"
                            + " restart Scrimp LB");
        }
    }

    static Optional<LocalTarget> toTarget(Values application, AllowedDirs allowed) {
        return application
                .find(FILES)
                .<LocalTarget>map(files -> new LocalTarget.Directory(
                        files.need(DIR),
                        files.need(INDEX),
                        files.find(FALLBACK),
                        files.need(LISTING),
                        files.find(PHP),
                        allowed))
                .or(() -> application.find(SOCKET).map(path -> new LocalTarget.UnixSocket(path, allowed)));
    }

    /** Returns one definition per address, or the unchanged application if it has no addresses. */
    static List<ApplicationDefinition> atEachAddress(
            ApplicationDefinition application, Values values, AllowedDirs allowed) {
        List<ApplicationDefinition> endpoints = new ArrayList<>();
        for (SocketAddress address : values.find(ADDRESS).orElse(List.of())) {
            if (address instanceof InetSocketAddress host) {
                String name = new HostPort(host.getHostString(), host.getPort()).toString();
                endpoints.add(application.at(host.getPort(), NamedEndpoint.of(name, host.getHostString())));
            } else {
                LocalTarget socket = new LocalTarget.UnixSocket(((UnixDomainSocketAddress) address).getPath(), allowed);
                endpoints.add(application.at(socket));
            }
        }
        return endpoints.isEmpty() ? List.of(application) : endpoints;
    }
}
