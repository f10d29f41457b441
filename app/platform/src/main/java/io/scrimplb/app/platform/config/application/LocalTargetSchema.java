package io.scrimplb.app.platform.config.application;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Defines the configuration keys that point an application at a directory, socket or address. Directories and
 * sockets are allowed only in local files, not in the admin API or the configuration store.
 */
public final class LocalTargetSchema {

    static final String UNIX = LocalTarget.UnixSocket.PREFIX;

    /** Maximum length of a Unix socket path. The kernel has room for 108 bytes, but Java accepts only 106. */
    private static final int MAX_SOCKET_BYTES = 106;

    public static final ScalarType<Path> DIRECTORY = new ScalarType<>("directory", LocalTargetSchema::absolute);

    private static final ScalarType<String> FILE_NAME = new ScalarType<>("file name", text -> {
        if (ScalarTypes.TEXT.parse(text).startsWith(".") || text.contains("/")) {
            throw new BadValueException("must be the name of a file without a slash or a leading dot, such as"
                    + " index.html, not " + QuotedText.quote(text));
        }
        return text;
    });

    private static final ScalarType<String> FILE_PATH = new ScalarType<>("path", text -> {
        String path = ScalarTypes.TEXT.parse(text).startsWith("/") ? text : "/" + text;
        if (!path.matches("(/[^/?.][^/?]*)++")) {
            throw new BadValueException(
                    "must be the path of a file within 'dir', such as /index.html or /index.php, without a query"
                            + " or a leading dot, not " + QuotedText.quote(text));
        }
        return path;
    });

    private static final ScalarType<SocketAddress> SOCKET_OR_HOST = new ScalarType<>("unix:PATH or host:port", text -> {
        if (text.startsWith(UNIX) || text.startsWith("unix/") || text.startsWith("/")) {
            return UnixDomainSocketAddress.of(socket(text));
        }
        HostPort address = NetworkTypes.HOST_PORT.parse(text);
        return InetSocketAddress.createUnresolved(address.host(), address.port());
    });

    static final Key<Path> DIR = Key.of(
                    "dir", DIRECTORY, "Directory to serve. If this is a file, that file is returned for every request.")
            .mandatory();
    static final Key<List<String>> INDEX = Key.of(
                    "index",
                    new ListType<>("file names", FILE_NAME),
                    "Index files to try, in order, when a directory is requested. PHP scripts in this"
                            + " list are skipped unless 'php' is set.")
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
    static final Key<Path> PHP_ROOT = Key.of(
            "php-root",
            DIRECTORY,
            "Path at which php-fpm sees 'dir', such as /var/www/html in its container. Default: the real path of"
                    + " 'dir'.");
    static final Key<Boolean> SPA = Key.of(
                    "spa",
                    ScalarTypes.BOOLEAN,
                    "Serves a single-page application: 'fallback' defaults to /index.html. If the"
                            + " fallback is an HTML page, it is sent with Cache-Control: no-cache. Requests for"
                            + " missing scripts, styles and images get 404 instead of that page.")
            .defaultsTo("false");
    static final Key<List<String>> NO_SCRIPTS_IN = Key.of(
                    "no-scripts-in",
                    new ListType<>("directories", new ScalarType<>("directory", LocalTargetSchema::subdirectory)),
                    "Directories in which scripts must not run. Requests for scripts in these directories or"
                            + " their subdirectories get 403. A plain name such as 'uploads' matches at any depth. A"
                            + " path such as /wp-content/uploads is relative to 'dir'. Your list replaces the default, and [] lets all scripts run.")
            .defaultsTo("uploads");
    static final Key<List<String>> FOLLOW_LINKS = Key.of(
            "follow-links",
            new ListType<>(
                    "directories, or true",
                    new ScalarType<>("directory", List.of("true", "false"), LocalTargetSchema::linkTarget)),
            "Directories outside 'dir' that symbolic links may point to. The value true allows every"
                    + " directory in allowed-dirs. By default, links that point outside 'dir'"
                    + " are not followed.");
    static final Key<List<SiteRules.Internal>> INTERNAL = Key.of(
            "internal",
            new ListType<>("directories", new ScalarType<>("directory", LocalTargetSchema::internal)),
            "Directories that clients cannot request directly. A file in them is served only when a PHP"
                    + " script names it in the X-Accel-Redirect response header. Each entry is a path within"
                    + " 'dir', such as /private. To map such a path to a directory outside 'dir', write"
                    + " PATH=DIRECTORY.");

    public static final Key<Values> FILES = Key.of(
            "files",
            ObjectType.withShorthand(
                    DIR, INDEX, FALLBACK, LISTING, PHP, PHP_ROOT, SPA, NO_SCRIPTS_IN, FOLLOW_LINKS, INTERNAL),
            "Serves a directory on this machine instead of forwarding to a port. See [Files, PHP and Unix"
                    + " sockets](../how-to/static-files.md).");
    public static final Key<List<SocketAddress>> ADDRESS = Key.of(
            "address",
            new ListType<>("addresses", new ScalarType<>("URL, host:port or unix:PATH", LocalTargetSchema::address)),
            "Address on which the application listens: a URL such as http://wiki:3000, HOST:PORT or unix:PATH."
                    + " Use this key instead of 'port'. Each address in a"
                    + " list is one endpoint. Host names are resolved on this machine every second.");

    static final Key<String> CONTAINER = Key.of(
            "container",
            new ScalarType<>("container name", LocalTargetSchema::containerName),
            "Docker or Podman container on this machine in which the application listens on 'port'. The container needs"
                    + " no labels, and may be re-created. Requires 'docker'.");

    /** The type of {@link #ADDRESS} for authors who have no right to use this machine's sockets. */
    static final ListType<SocketAddress> NETWORK_ADDRESSES =
            new ListType<>("addresses", new ScalarType<>("host:port", text -> {
                SocketAddress address = address(text);
                if (address instanceof UnixDomainSocketAddress) {
                    throw new BadValueException(
                            "is a Unix socket; define this application in the load balancer's configuration file or in an application file");
                }
                return address;
            }));

    private LocalTargetSchema() {}

    private static SocketAddress address(String text) throws BadValueException {
        if (text.startsWith("/") || text.startsWith(".")) {
            String path = text.startsWith("/") ? QuotedText.line(text) : "/ABSOLUTE/PATH";
            throw new BadValueException("is a path; to serve a directory, replace this key with 'files: {dir: " + path
                    + "}'. For a socket, write unix:" + path);
        }
        Optional<TargetUrl> url = TargetUrl.parse(text);
        return SOCKET_OR_HOST.parse(url.isPresent() ? url.get().address().toString() : text);
    }

    /** Returns the addresses that are written as URLs. */
    static List<TargetUrl> urls(Values application) {
        if (!application.has(ADDRESS)) {
            return List.of();
        }
        JsonNode written =
                ConfigJson.toJson(application.written(List.of(ADDRESS))).path(ADDRESS.name());
        List<TargetUrl> urls = new ArrayList<>();
        for (JsonNode address : written.isArray() ? written : List.of(written)) {
            try {
                TargetUrl.parse(address.asText()).ifPresent(urls::add);
            } catch (BadValueException invalid) {
                // The reader has reported it.
            }
        }
        return urls;
    }

    private static String containerName(String text) throws BadValueException {
        if (text.length() > NamedEndpoint.MAX_NAME_CHARS || !text.matches("[A-Za-z0-9][\\w.-]*")) {
            throw new BadValueException(
                    "must be the name of a container as 'docker ps' shows it, not " + QuotedText.quote(text));
        }
        return text;
    }

    static Path absolute(String text) throws BadValueException {
        Path path;
        try {
            path = PathText.parse(ScalarTypes.TEXT.parse(text));
        } catch (InvalidPathException invalid) {
            throw ScalarTypes.invalidFileName(text);
        }
        if (!path.isAbsolute()) {
            throw new BadValueException("must be a path that begins with /, not " + QuotedText.quote(text));
        }
        return path.normalize();
    }

    /** Parses the name or path of a directory within {@code dir}, and removes its trailing slash. */
    private static String subdirectory(String text) throws BadValueException {
        String path = ScalarTypes.TEXT.parse(text).endsWith("/") ? text.substring(0, text.length() - 1) : text;
        if (text.contains("//") || ("/" + path + "/").matches(".*(/\\.\\.?/|[*?|^$\\\\]).*")) {
            throw new BadValueException("must be a directory within 'dir', such as uploads or /files/private, without"
                    + " wildcards, '.' or '..', not " + QuotedText.quote(text));
        }
        return path;
    }

    private static String linkTarget(String text) throws BadValueException {
        if (text.startsWith("/")) {
            absolute(text);
        } else if (!text.equals("true") && !text.equals("false")) {
            throw new BadValueException(
                    "must be true, false or a directory that begins with /, not " + QuotedText.quote(text));
        }
        return text;
    }

    private static SiteRules.Internal internal(String text) throws BadValueException {
        String[] parts = text.split("=", 2);
        String path = subdirectory(parts[0]);
        if (path.isEmpty()) {
            throw new BadValueException(
                    "would block direct access to the whole site; specify a directory within 'dir', such as /private");
        }
        return new SiteRules.Internal(
                path.startsWith("/") ? path : "/" + path,
                parts.length == 1 ? Optional.empty() : Optional.of(absolute(parts[1])));
    }

    static Path socket(String text) throws BadValueException {
        if (!text.startsWith(UNIX + "/")) {
            throw new BadValueException(
                    "must be 'unix:' followed by the absolute path of a socket, such as unix:/run/app.sock, not "
                            + QuotedText.quote(text));
        }
        Path path = ScalarTypes.FILE.parse(text.substring(UNIX.length())).normalize();
        if (path.toString().getBytes(UTF_8).length > MAX_SOCKET_BYTES) {
            throw new BadValueException(
                    "exceeds the limit of " + MAX_SOCKET_BYTES + " bytes for a socket path; move the socket");
        }
        return path;
    }

    /** Returns whether an application sets {@code files} or {@code address}. */
    static boolean isLocal(Values application) {
        return application.has(FILES) || application.has(ADDRESS);
    }

    /**
     * Checks that an application specifies at most one target (a port, addresses, a socket or files), and that the
     * target is consistent with its other keys.
     */
    static void check(Values application, ProblemList problems) {
        List<Key<?>> places = Stream.<Key<?>>of(ApplicationSchema.APPLICATION_PORT, ADDRESS, FILES)
                .filter(application::has)
                .toList();
        if (application.has(CONTAINER) && isLocal(application)) {
            problems.add(application, CONTAINER, "cannot be set together with 'address' or 'files'; use 'port'");
        } else if (application.has(CONTAINER) && places.isEmpty()) {
            problems.add(application, CONTAINER, "requires 'port', the port inside the container");
        } else if (places.size() > 1) {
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
        if (urls(application).stream().anyMatch(url -> url.protocol() != ApplicationSchema.protocol(application))) {
            problems.add(
                    application,
                    ADDRESS,
                    "has a URL whose scheme differs from 'protocol' or from another URL; use the same in all");
        }
        boolean unix = application.is(ADDRESS, all -> all.stream().anyMatch(UnixDomainSocketAddress.class::isInstance));
        if (unix && !ApplicationSchema.protocol(application).usesTcp()) {
            problems.add(application, ADDRESS, "is a Unix socket, which does not work with protocol udp; use a port");
        }
        if (application.has(FILES)) {
            application
                    .find(FILES)
                    .filter(files -> files.has(PHP_ROOT) && !files.has(PHP))
                    .ifPresent(files -> problems.add(files, PHP_ROOT, "requires 'php', the address of php-fpm"));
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
        for (Values entry : EverydaySchema.filterEntries(application)) {
            FilterSchema.listFiles(entry).forEach((file, key) -> checkListFile(entry, key, file, allowed, problems));
        }
        for (SocketAddress address : application.find(ADDRESS).orElse(List.of())) {
            if (address instanceof UnixDomainSocketAddress socket) {
                checkPath(application, ADDRESS, socket.getPath(), allowed, problems);
            }
        }
        application.find(FILES).ifPresent(files -> {
            files.find(DIR).ifPresent(path -> checkPath(files, DIR, path, allowed, problems));
            for (Path target : linkTargets(files, allowed)) {
                checkPath(files, FOLLOW_LINKS, target, allowed, problems);
            }
            for (SiteRules.Internal internal : files.find(INTERNAL).orElse(List.of())) {
                internal.location().ifPresent(path -> checkPath(files, INTERNAL, path, allowed, problems));
            }
            // php-fpm may be on this machine, where the key would let a file run the scripts of any directory.
            files.find(PHP_ROOT).ifPresent(path -> checkPath(files, PHP_ROOT, path, allowed, problems));
            SocketAddress php = files.find(PHP).orElse(null);
            if (php instanceof UnixDomainSocketAddress socket) {
                checkPath(files, PHP, socket.getPath(), allowed, problems);
            } else if (php != null && allowed.only().isPresent()) {
                problems.add(
                        files,
                        PHP,
                        "is a port, but applications in application-config-dir can reach php-fpm only"
                                + " through a Unix socket; use a socket within allowed-dirs, or move the"
                                + " application to the configuration file");
            }
        });
    }

    /**
     * Also refuses a link that leads into an allowed directory from outside. The load balancer would trust such a path
     * as the operator's choice, and follow the link even after its target has been changed.
     */
    private static void checkListFile(Values entry, Key<?> key, Path file, AllowedDirs allowed, ProblemList problems) {
        if (allowed.containsAsWritten(file)) {
            checkPath(entry, key, file, allowed, problems);
        } else {
            problems.add(
                    entry,
                    key,
                    QuotedText.quote(PathText.of(file))
                            + " is not within allowed-dirs; add its directory to that list and restart"
                            + " Scrimp LB or, if it is a symbolic link, use the path of the file itself");
        }
    }

    private static void checkPath(Values values, Key<?> key, Path path, AllowedDirs allowed, ProblemList problems) {
        if (!allowed.contains(path)) {
            problems.add(
                    values,
                    key,
                    QuotedText.quote(PathText.of(path))
                            + " is not within allowed-dirs; add its directory to that list and"
                            + " restart Scrimp LB"
                            + (AllowedDirs.entryFor(path).isEmpty()
                                    ? ". It leads through a symbolic link that another user could have made, so check the target and name the real path"
                                    : ""));
        }
    }

    static Optional<LocalTarget> toTarget(Values application, AllowedDirs allowed) {
        return application
                .find(FILES)
                .<LocalTarget>map(files -> new LocalTarget.Directory(
                        files.need(DIR),
                        files.need(INDEX),
                        files.need(SPA) && !files.has(FALLBACK) ? Optional.of("/index.html") : files.find(FALLBACK),
                        files.need(LISTING),
                        files.find(PHP).map(address -> new LocalTarget.Php(address, files.find(PHP_ROOT))),
                        allowed,
                        toRules(files, allowed)));
    }

    /**
     * Builds a site's rules from its settings.
     *
     * <p>Users may write a file system path where a URL path is expected, so both are accepted. For a site in {@code
     * /srv/blog}, they can write either {@code /uploads} or {@code /srv/blog/uploads}.
     */
    private static SiteRules toRules(Values files, AllowedDirs allowed) {
        String dir = PathText.of(files.need(DIR));
        List<String> noScriptsIn = new ArrayList<>();
        for (String path : files.find(NO_SCRIPTS_IN).orElse(List.of())) {
            noScriptsIn.add(path);
            if (path.startsWith(dir + "/")) {
                noScriptsIn.add(path.substring(dir.length()));
            }
        }
        List<SiteRules.Internal> internal = new ArrayList<>();
        for (SiteRules.Internal entry : files.find(INTERNAL).orElse(List.of())) {
            internal.add(entry);
            if (entry.location().isEmpty() && entry.path().startsWith(dir + "/")) {
                internal.add(new SiteRules.Internal(entry.path().substring(dir.length()), Optional.empty()));
            }
        }
        return new SiteRules(noScriptsIn, linkTargets(files, allowed), internal);
    }

    private static List<Path> linkTargets(Values files, AllowedDirs allowed) {
        List<Path> targets = new ArrayList<>();
        for (String target : files.find(FOLLOW_LINKS).orElse(List.of())) {
            if (target.equals("true")) {
                targets.addAll(allowed.configured());
            } else if (!target.equals("false")) {
                targets.add(PathText.parse(target).normalize());
            }
        }
        return targets;
    }

    /** Returns one definition per address, or the unchanged application if it has no addresses. */
    public static List<Application> atEachAddress(Application application, Values values, AllowedDirs allowed) {
        if (values.has(CONTAINER)) {
            return List.of(
                    application.at(application.applicationPort(), NamedEndpoint.ofContainer(values.need(CONTAINER))));
        }
        List<Application> endpoints = new ArrayList<>();
        for (SocketAddress address : values.find(ADDRESS).orElse(List.of())) {
            if (address instanceof InetSocketAddress host) {
                String name = new HostPort(host.getHostString(), host.getPort()).toString();
                endpoints.add(application.at(host.getPort(), NamedEndpoint.of(name, host.getHostString())));
            } else {
                LocalTarget socket = new LocalTarget.UnixSocket(((UnixDomainSocketAddress) address).getPath(), allowed);
                endpoints.add(application.withTarget(socket));
            }
        }
        return endpoints.isEmpty() ? List.of(application) : endpoints;
    }
}
