package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.io.KebabCase;
import io.scrimplb.io.Lookalikes;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The argument of {@code --app} and {@code scrimp add}, such as {@code db=5432/tcp@8500}. The syntax is {@code
 * NAME=TARGET[@LISTEN-PORT][,DOMAIN[/PATH]...]}. The target is one of:
 *
 * <ul>
 * <li>{@code [HOST:]PORT[/PROTOCOL]}
 * <li>a directory that begins with {@code /} or {@code ./}
 * <li>{@code unix:PATH}
 * <li>a URL such as {@code https://nas.lan:5001}
 * </ul>
 *
 * <p>The listen port may also follow a domain, as in {@code blog=8081,blog.example.com@8443}.
 *
 * @param target the normalized target: directories are absolute, and URLs include a port. Only {@link #parseChange}
 *     allows an empty target
 * @param protocol the protocol, or empty for HTTP
 * @param listenPort the listen port, or empty to let the load balancer choose
 * @param paths the path prefixes, which apply to every domain; empty to match all paths
 */
public record ApplicationFlag(
        String name,
        String target,
        Optional<ApplicationProtocol> protocol,
        Optional<Integer> listenPort,
        List<String> domains,
        List<String> paths) {
    /** Matches the targets that cannot be a route: a port with or without a host, a URL, a socket or a relative path. */
    private static final Pattern TARGET = Pattern.compile("([^/]*:)?[0-9]+([/@].*)?|([a-z0-9]+://|unix:|\\./).*");

    /** Matches an argument whose first word has neither a dot nor a port. It could be a directory, a host or a domain. */
    private static final Pattern BARE_WORD = Pattern.compile(
            "[^=]*=(?!localhost(?:[,/@]|$))(?<path>(?<word>(?=[^,/@]*\\p{L})[^.:,/@]+)(?:/[^,@]*)?)(?:[,@].*)?");

    /** Matches a word such as {@code 3ooo}, which is refused as a port. */
    private static final Pattern MISTYPED_PORT = Pattern.compile("[0-9].{1,4}");

    public ApplicationFlag {
        domains = List.copyOf(domains);
        paths = List.copyOf(paths);
    }

    /** Converts a definition to the equivalent command-line flag. Keeps only the name, target, protocol and routes. */
    public static ApplicationFlag of(Application application) {
        boolean hasTarget = application.local().isPresent() || application.hasPort();
        return new ApplicationFlag(
                application.name(),
                hasTarget ? ApplicationTarget.of(application) : "",
                Optional.of(application.protocol()).filter(protocol -> protocol != ApplicationProtocol.HTTP),
                Optional.ofNullable(application.listenPort()),
                application.domains(),
                application.paths().equals(List.of("/")) ? List.of() : application.paths());
    }

    /**
     * Formats this flag in the syntax that {@link #parse} accepts. The text has the same meaning in any working
     * directory.
     */
    public String text() {
        StringBuilder text = new StringBuilder(name + "=" + target);
        separateProtocol().ifPresent(named -> text.append('/').append(KebabCase.of(named)));
        listenPort.ifPresent(port -> text.append('@').append(port));
        routes().forEach(route -> text.append(',').append(route));
        return text.toString();
    }

    /**
     * Returns every combination of domain and path, such as {@code example.com/wiki}. The list is empty if the
     * application matches all requests.
     */
    public List<String> routes() {
        List<String> routes = new ArrayList<>();
        for (String domain : domains.isEmpty() && !paths.isEmpty() ? List.of("") : domains) {
            (paths.isEmpty() ? List.of("") : paths).forEach(path -> routes.add(domain + path));
        }
        return routes;
    }

    /**
     * Parses the flag.
     *
     * @throws IllegalArgumentException if it is invalid; the message is one line
     */
    public static ApplicationFlag parse(String text) {
        refuseLateTarget(text);
        return parse(text, true);
    }

    /**
     * Parses the argument of {@code scrimp add}. Unlike {@code parse}, this does not require a target (the port,
     * address or directory to serve), so {@code blog=blog.example.com} and just {@code blog} are both valid.
     *
     * @throws IllegalArgumentException if the argument is invalid; the message is one line
     */
    public static ApplicationFlag parseChange(String text) {
        refuseLateTarget(text);
        Matcher bare = BARE_WORD.matcher(text);
        if (bare.matches() && MISTYPED_PORT.matcher(bare.group("word")).matches()) {
            return parse(text, true);
        }
        if (bare.matches()) {
            throw new IllegalArgumentException(UntrustedText.printable(
                    ("%1$s is ambiguous; write ./%1$s for a directory, %2$s:PORT for a host, or PORT with --container %2$s"
                                    + " for a container. If it is a domain, put the target before it")
                            .formatted(bare.group("path"), bare.group("word"))));
        }
        String whole = text.contains("=") ? text : text + "=";
        // An IPv6 address without a port cannot be a target, so it is the first domain.
        whole = whole.replaceFirst("^([^=]*=)(?=\\[[^\\]]*](?!:))", "$1,");
        // The parser expects NAME=TARGET,DOMAIN, but here the target may be omitted. A leading host name without a port
        // must be a domain, so insert an empty target before it: "blog=example.com" becomes "blog=,example.com".
        return parse(
                whole.replaceFirst("^([^=]*=)(?=(?!\\./)[^,:/@]*[^,:/@0-9][^,:]*(,|$))(?![0-9]+[/@])", "$1,"), false);
    }

    /** Answers a form such as {@code blog=blog.example.com,3000} with the right order. */
    private static void refuseLateTarget(String text) {
        int start = text.indexOf('=') + 1;
        List<String> parts = new ArrayList<>(List.of(text.substring(start).split(",", -1)));
        String target =
                parts.stream().filter(TARGET.asMatchPredicate()).findFirst().orElse(parts.get(0));
        if (parts.indexOf(target) > 0 && !parts.get(0).startsWith("/")) {
            parts.remove(target);
            String corrected =
                    (start == 0 ? "NAME=" : text.substring(0, start)) + target + "," + String.join(",", parts);
            throw new IllegalArgumentException(
                    "the target comes before the domains; write " + QuotedText.line(corrected));
        }
    }

    private static ApplicationFlag parse(String text, boolean needsTarget) {
        int equals = text.indexOf('=');
        if (equals < 0) {
            throw new IllegalArgumentException(
                    "expected NAME=PORT[,DOMAIN[/PATH]]... such as blog=8081,blog.example.com, or"
                            + " NAME=PORT/tcp@LISTEN-PORT such as db=5432/tcp@8500, not " + QuotedText.quote(text));
        }
        try {
            String name = ScalarTypes.NAME.parse(text.substring(0, equals));
            return new Parts(name, text.substring(equals + 1).split(",", -1)).flag(needsTarget);
        } catch (BadValueException bad) {
            throw new IllegalArgumentException(bad.reason() + Lookalikes.advice(text), bad);
        }
    }

    public Mapping toNode(ValueOrigin origin) {
        Map<String, ConfigNode> values = new LinkedHashMap<>();
        values.put(ApplicationSchema.NAME.name(), Scalar.of(origin, name));
        if (!target.isEmpty()) {
            Key<?> key = target.startsWith("/")
                    ? LocalTargetSchema.FILES
                    : target.contains(":") ? LocalTargetSchema.ADDRESS : ApplicationSchema.APPLICATION_PORT;
            values.put(key.name(), Scalar.of(origin, target));
        }
        separateProtocol()
                .ifPresent(
                        named -> values.put(ApplicationSchema.PROTOCOL.name(), Scalar.of(origin, KebabCase.of(named))));
        listenPort.ifPresent(
                port -> values.put(ApplicationSchema.LISTEN_PORT.name(), Scalar.of(origin, Integer.toString(port))));
        if (!domains.isEmpty()) {
            values.put(ApplicationSchema.DOMAINS.name(), Sequence.ofCommaSeparated(String.join(",", domains), origin));
        }
        if (!paths.isEmpty()) {
            values.put(ApplicationSchema.PATHS.name(), Sequence.ofCommaSeparated(String.join(",", paths), origin));
        }
        return Mapping.of(origin, values);
    }

    boolean isUrl() {
        return TargetUrl.PATTERN.matcher(target).matches();
    }

    private Optional<ApplicationProtocol> separateProtocol() {
        return isUrl() ? Optional.empty() : protocol;
    }

    /** Parses the comma-separated parts. The listen port may be in any of them. */
    private static final class Parts {
        private final String name;
        private final String[] parts;
        private Optional<Integer> listenPort = Optional.empty();

        Parts(String name, String[] parts) {
            this.name = name;
            this.parts = parts;
        }

        ApplicationFlag flag(boolean needsTarget) throws BadValueException {
            String target = withoutListenPort(parts[0].strip());
            Optional<TargetUrl> url = TargetUrl.parse(target);
            if (url.isPresent()) {
                return withRoutes(url.get().toString(), Optional.of(url.get().protocol()));
            }
            if (target.isEmpty() && !needsTarget) {
                return withRoutes("", Optional.empty());
            }
            if (target.startsWith("./")) {
                target = ScalarTypes.FILE
                        .parse(target)
                        .toAbsolutePath()
                        .normalize()
                        .toString();
            }
            boolean onDisk = target.startsWith("/") || target.startsWith(LocalTargetSchema.UNIX);
            int slash = onDisk ? -1 : target.indexOf('/');
            String place = slash < 0 ? target : target.substring(0, slash);
            String port = onDisk
                    ? target
                    : place.contains(":")
                            ? NetworkTypes.HOST_PORT.parse(place).toString()
                            : NetworkTypes.PORT.parse(place).toString();
            Optional<ApplicationProtocol> protocol = slash < 0
                    ? Optional.empty()
                    : Optional.of(ApplicationSchema.PROTOCOL_NAME.parse(target.substring(slash + 1)));
            return withRoutes(port, protocol);
        }

        private ApplicationFlag withRoutes(String port, Optional<ApplicationProtocol> protocol)
                throws BadValueException {
            Map<String, Set<String>> routes = new LinkedHashMap<>();
            for (int i = 1; i < parts.length; i++) {
                String part = parts[i].strip();
                String route = withoutListenPort(part);
                // Parse the part as a route, unless it consisted only of a listen port such as "@8080".
                if (!route.isEmpty() || part.isEmpty()) {
                    int path = route.indexOf('/');
                    String domain = path == 0
                            ? ""
                            : NetworkTypes.DOMAIN_OR_ADDRESS.parse(path < 0 ? route : route.substring(0, path));
                    routes.computeIfAbsent(domain, first -> new LinkedHashSet<>())
                            .add(path < 0 ? "/" : ScalarTypes.PATH_PREFIX.parse(route.substring(path)));
                }
            }
            if (Set.copyOf(routes.values()).size() > 1 || (routes.containsKey("") && routes.size() > 1)) {
                throw new BadValueException(
                        "an application must have the same paths on all its domains; list every combination of"
                                + " domain and path, or define two applications");
            }
            List<String> paths =
                    routes.values().stream().limit(1).flatMap(Set::stream).toList();
            routes.remove("");
            if (protocol.filter(ApplicationProtocol::takesWholePort).isPresent() && listenPort.isEmpty()) {
                String label = protocol.get().label();
                throw new BadValueException(
                        "a " + label + " application needs its own port on the load balancer: write " + name + "="
                                + port + "/" + label + "@PORT, with a PORT such as 8500");
            }
            return new ApplicationFlag(
                    name,
                    port,
                    protocol,
                    listenPort,
                    List.copyOf(routes.keySet()),
                    paths.equals(List.of("/")) ? List.of() : paths);
        }

        private String withoutListenPort(String part) throws BadValueException {
            int at = part.indexOf('@');
            if (at < 0) {
                return part;
            }
            int named = NetworkTypes.PORT.parse(part.substring(at + 1));
            if (listenPort.isPresent() && listenPort.get() != named) {
                throw new BadValueException("an application can have only one listen port, not " + listenPort.get()
                        + " and " + named + "; use --app twice with two names");
            }
            listenPort = Optional.of(named);
            return part.substring(0, at);
        }
    }
}
