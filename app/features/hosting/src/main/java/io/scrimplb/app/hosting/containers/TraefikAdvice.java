package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.ContainerLabels.Labelled;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SettingsLayer.Filter;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.net.URI;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes the configuration that replaces a Traefik middleware or entry point, as JSON that is also valid YAML. It proposes an empty list
 * only for a middleware that is known to restrict nothing. What only the user knows is left as a blank, with which the
 * configuration does not load.
 */
final class TraefikAdvice {
    /** A container of the engine, and the names of the middlewares that it uses. */
    record Neighbour(Container container, ContainerLabels labels, Set<String> middlewares) {}

    /** Matches a {@code forwardauth} address that has no password and no unknown parameter, which may be a secret. */
    private static final Pattern ADDRESS =
            Pattern.compile("https?://(?<host>[\\w.-]+)(:(?<port>[0-9]{1,5}))?(?<path>/[\\w./-]*)?"
                    + "(?:[?&](?:rd|authelia_url|allowed_\\w+)=[^&\\s]*)*+");

    /** Matches a label that says that its container is public, such as {@code traefik.external=true}. */
    static final Pattern PUBLIC_LABEL = Pattern.compile(
            "(?i)traefik\\.((public|external|exposed?)=true|(constraint[\\w-]*|tags?)=((traefik|proxy)-)?(public|external))");

    private static final String EXAMPLE_DEFAULT_DOMAIN = "{name}.example.com";

    /** That many domains of 40 characters leave half of a backend's report for the rest of the problem. */
    private static final int MAX_LISTED_DOMAINS = 12;

    private static final String CHOICE = "CHOICE";
    private static final String PASSWORD = "{'users': {'NAME': 'HASH'}}";
    private static final String CHOICES =
            json("[{'auth': {'login': 'LOGIN NAME'}}] for a login that you define in logins;"
                    + " [{'auth': " + PASSWORD + "}] for a password; [{'allow': ['ADDRESS/BITS']}] for an allow list;"
                    + " or [] if it restricts nothing");

    private static final String TRAEFIK_FORWARD_AUTH_PORT = "4181";

    private final DockerConfig config;
    private final TraefikDefinitions definitions;
    private final List<Neighbour> containers;

    TraefikAdvice(DockerConfig config, TraefikDefinitions definitions, List<Neighbour> containers) {
        this.config = config;
        this.definitions = definitions;
        this.containers = containers;
    }

    /** Returns the problem with its advice, if that depends on other containers. */
    Problem complete(Problem problem) {
        if (problem.is(HostingProblem.CONTAINER_ENTRY_POINT_UNKNOWN)) {
            return problem.withArgument("advice", unknownEntryPoints()).withArgument("choices", CHOICES);
        }
        if (problem.is(HostingProblem.CONTAINER_RULE_MISSING)) {
            return withDefaultDomains(problem);
        }
        if (!problem.is(HostingProblem.CONTAINER_MIDDLEWARE_UNMAPPED)) {
            return problem;
        }
        String name = problem.argument("middleware");
        String replacement = replacement(name);
        if (!replacement.isEmpty()) {
            return problem.withArgument("advice", UntrustedText.printable(replacement));
        }
        return HostingProblem.CONTAINER_MIDDLEWARE_UNKNOWN.of(
                arg("containers", problem.argument("containers")),
                arg("middleware", name),
                arg("reason", problem.argument("reason")),
                arg("file", problem.argument("file")),
                arg("advice", mapping(name, TextNode.valueOf(CHOICE).toString())),
                arg("choices", CHOICES));
    }

    /** Names the default domains of the containers without a rule, because they may differ from Traefik's. */
    private Problem withDefaultDomains(Problem problem) {
        String pattern = config.defaultDomain().orElse(EXAMPLE_DEFAULT_DOMAIN);
        List<String> domains = containers.stream()
                .filter(neighbour -> neighbour.labels().problems().stream()
                        .anyMatch(refusal -> refusal.is(HostingProblem.CONTAINER_RULE_MISSING)))
                .map(neighbour -> DockerConfig.domainOf(pattern, ContainerLabels.name(neighbour.container())))
                .distinct()
                .sorted()
                .toList();
        String listed = Problem.listed(domains, MAX_LISTED_DOMAINS);
        if (config.defaultDomain().isPresent()) {
            return HostingProblem.CONTAINER_NOT_ENABLED.of(
                    arg("containers", problem.argument("containers")), arg("domains", listed));
        }
        return problem.withArgument("advice", json("'docker': {'default-domain': '" + pattern + "'}"))
                .withArgument("domains", listed);
    }

    /** Returns an empty string if the labels do not tell what the middleware does. */
    private String replacement(String name) {
        var all = new TraefikOptions(definitions.optionsOf(name));
        String kind = all.left().stream().findFirst().orElse("").split("\\.", -1)[0];
        var options = new TraefikOptions(all.below(kind + "."));
        all.ignore(kind, "true");
        return switch (all.left().isEmpty() ? kind : "") {
            case "forwardauth" -> forwardAuth(name, options);
            case "errors", "retry", "circuitbreaker", "contenttype" -> mapping(name, "[]");
            case "compress" -> mapping(name, json("[{'compress': true}]"));
            case "buffering" ->
                mapping(
                        name,
                        positive(options, "maxrequestbodybytes")
                                .map(bytes -> json("[{'body-bytes': %s}]").formatted(bytes))
                                .orElse("[]"));
            case "ratelimit" ->
                mapping(
                        name,
                        positive(options, "average")
                                .map(average -> json("[{'rate-limit': {'requests': %s, 'per': '%s', 'burst': %s}}]")
                                        .formatted(
                                                average,
                                                options.text("period")
                                                        .orElse("1")
                                                        .replaceFirst("[0-9]$", "$0s"),
                                                positive(options, "burst").orElse(average)))
                                .orElse("[]"));
            case "basicauth", "digestauth" -> template(name, "'auth': " + PASSWORD);
            case "ipallowlist", "ipwhitelist" -> template(name, "'allow': ['ADDRESS/BITS']");
            case "headers" -> template(name, "'headers': {'response': {'set': {'HEADER NAME': 'VALUE'}}}");
            case "redirectregex", "redirectscheme" ->
                davRedirect(name, options)
                        .orElseGet(
                                () -> template(name, "'when': {'exact-paths': 'PATH'}, 'respond': {'location': 'URL'}")
                                        + " If it only redirects to HTTPS, write []. To redirect a whole domain, such as www, write [], take it out of the rule, and run 'scrimp add www=DOMAIN --redirect URL'.");
            case "replacepath", "replacepathregex" ->
                davRedirect(name, options)
                        .orElseGet(() ->
                                template(name, "'when': {'exact-paths': 'PATH'}, 'rewrite': {'path': 'NEW PATH'}"));
            case "addprefix" -> template(name, "'when': {'paths': '/'}, 'rewrite': {'path': 'PREFIX'}");
            case "stripprefix", "stripprefixregex" ->
                template(name, "'when': {'paths': 'PATH'}, 'rewrite': {'path': '/'}");
            default -> "";
        };
    }

    /** Recognizes the middleware from Nextcloud's manual, which leads calendar and contact clients to its DAV server. */
    private static Optional<String> davRedirect(String name, TraefikOptions options) {
        boolean recognized = options.text("regex").orElse("").matches(".*well-known/.*dav.*")
                && options.text("replacement").orElse("").matches("(https?://[^/]+)?/remote\\.php/dav/?");
        String filters = json("[{'when': {'exact-paths': ['/.well-known/carddav', '/.well-known/caldav']},"
                + " 'respond': {'status': 301, 'location': '/remote.php/dav/'}}]");
        return recognized ? Optional.of(mapping(name, filters)) : Optional.empty();
    }

    /** Returns the setting for a label, given as NAME=VALUE. A label that may mark private containers is not filled in. */
    static String constraint(String label) {
        boolean doubtful = !PUBLIC_LABEL.matcher(label).matches();
        return UntrustedText.printable(
                "if a label marks your public containers, give it to all of them, also to those with scrimp labels. Then add this to the configuration and restart: "
                        + json("'docker': {'constraint': {'label': %s, 'filters': [{'allow': ['private']}]}}")
                                .formatted(TextNode.valueOf(doubtful ? "NAME=VALUE" : label))
                        + (doubtful ? ", with that label in place of NAME=VALUE" : "")
                        + json(". The network 'private' includes every container, and excludes Tailscale"));
    }

    /** Asks about every entry point in use, because one with a conventional name may have middlewares too. */
    private String unknownEntryPoints() {
        List<TraefikLabels> served = containers.stream()
                .filter(neighbour -> !neighbour.labels().isEmpty())
                .map(neighbour -> new TraefikLabels(neighbour.container()))
                .toList();
        Set<String> used = new HashSet<>();
        served.forEach(labels -> used.addAll(labels.usedEntryPoints()));
        // A router that names no entry point is public so far. It would otherwise be left with only the private ones.
        if (config.entrypoints().isEmpty()
                && Collections.disjoint(TraefikEntryPoints.TLS, used)
                && served.stream().anyMatch(TraefikLabels::usesAllEntryPoints)) {
            used.add("websecure");
        }
        ObjectNode mapping = Json.object();
        used.stream()
                .filter(name -> !name.isEmpty() && !config.entrypoints().containsKey(name))
                .sorted()
                .forEach(name -> mapping.put(name, CHOICE));
        return UntrustedText.printable(json("'docker': {'entrypoints': ") + mapping + "}");
    }

    /**
     * Returns the setting for the routers on several entry points that restrict access differently. The entry points keep
     * their own filters, so that no other router admits more clients. The user must type the network, because the one in
     * an allow list may include the containers, which would then skip the login.
     */
    static String combinedEntryPoints(List<String> names, DockerConfig config) {
        List<Filter> beyondAllowLists = TraefikEntryPoints.filters(names, config).stream()
                .map(filters -> filters.stream().filter(DockerConfig::restricts).toList())
                .filter(filters -> !filters.stream().allMatch(filter -> isUnconditional(filter, "allow")))
                .flatMap(List::stream)
                .toList();
        String filters = json("'FILTERS'");
        if (beyondAllowLists.isEmpty()) {
            filters = json("[{'allow': ['ADDRESS/BITS']}]");
        } else if (beyondAllowLists.size() == 1 && isUnconditional(beyondAllowLists.get(0), "auth")) {
            JsonNode auth = ConfigJson.toJson(beyondAllowLists.get(0).written()).path("auth");
            if (!auth.has("client-ca")) {
                filters = json("[{'unless': {'clients': ['ADDRESS/BITS']}, 'auth': %s}]")
                        .formatted(auth.has("login") ? auth : json(PASSWORD));
            }
        }
        return UntrustedText.printable(json("'docker': {'entrypoints': {'%s': %s}}")
                .formatted(TraefikEntryPoints.combination(names, config), filters));
    }

    private static boolean isUnconditional(Filter filter, String kind) {
        return filter.written().entries().keySet().equals(Set.of(kind));
    }

    private String forwardAuth(String middleware, TraefikOptions options) {
        String name = ContainerLabels.fitting(middleware, ContainerLabels.MAX_NAME_CHARS);
        List<Neighbour> users = containers.stream()
                .filter(neighbour -> neighbour.middlewares().contains(middleware))
                .toList();
        Matcher address = ADDRESS.matcher(options.text("address").orElse(""));
        boolean shown = address.matches();
        Optional<String> application = shown ? applicationAt(address, middleware) : Optional.empty();
        List<String> headers = options.list("authresponseheaders");

        ObjectNode login =
                Json.object().put("name", name).put("url", shown ? address.group() : "ADDRESS FROM THE LABEL");
        application.ifPresent(found -> login.put("application", found));
        // With oauth2-proxy, an 'errors' middleware turns the 401 into the sign-in page.
        if (users.stream()
                .flatMap(user -> user.middlewares().stream())
                .anyMatch(other -> definitions
                        .optionsOf(other)
                        .getOrDefault("errors.query", "")
                        .startsWith("/oauth2/"))) {
            login.put("sign-in", "/oauth2/start?rd={url}");
        }
        headers.forEach(login.putArray("headers")::add);
        // A login that sets these headers removes the client's own on all its domains, so it gets no wildcard.
        boolean exact = headers.stream().anyMatch(header -> header.matches("(?i)authorization|cookie"));
        users.stream()
                .flatMap(user -> user.labels().closed().stream())
                .flatMap(routes -> routes.domains().stream())
                .map(host -> exact ? host : host.replaceFirst("^[^.]+(?=\\..+\\.[a-z])", "*"))
                .distinct()
                .sorted()
                .forEach(login.putArray("domains")::add);

        String auth = json("'auth': {'login': '" + name + "'}");
        // A login service is exempt from its own login, except on named paths. This one needs it for its callback.
        String callback = shown && TRAEFIK_FORWARD_AUTH_PORT.equals(address.group("port"))
                ? json(", {'when': {'exact-paths': '/_oauth'}, " + auth + "}")
                : "";
        return mapping(middleware, "[{" + auth + "}" + callback + "]")
                + json(" On each load balancer, also add: 'logins': [") + login + "]"
                + (application.isPresent()
                        ? ""
                        : " If only containers can reach that URL, publish its port and use that address.");
    }

    /** Returns the application at an address, unless there is any doubt. The wrong one could admit everybody. */
    private Optional<String> applicationAt(Matcher address, String middleware) {
        String host = address.group("host");
        int port = Integer.parseInt(Objects.requireNonNullElse(address.group("port"), "80"));
        String path = URI.create("http://host" + Objects.requireNonNullElse(address.group("path"), "/"))
                .normalize()
                .getPath();
        Optional<String> route = longestPrefix(host, path).filter(prefix -> coversWholeSegments(prefix, path));
        Map<String, String> byService = new HashMap<>();
        for (Neighbour neighbour : containers) {
            boolean named = neighbour.container().name().equals(host)
                    || neighbour.labels().service().endsWith("/" + host);
            for (Labelled labelled : neighbour.labels().parsed()) {
                Application application = labelled.config();
                boolean matches = named
                        ? application.applicationPort() == port
                        : address.group("port") == null
                                && application.domains().contains(host)
                                && route.filter(application.paths()::contains).isPresent()
                                && neighbour.labels().parsed().size() == 1
                                && !neighbour.middlewares().contains(middleware);
                if (matches) {
                    byService.putIfAbsent(neighbour.labels().service(), application.name());
                }
            }
        }
        return byService.values().stream().findFirst().filter(only -> byService.size() == 1);
    }

    /** Returns the prefix that gets a path in Traefik. Refused containers count, and so do parts of a segment. */
    private Optional<String> longestPrefix(String host, String path) {
        return containers.stream()
                .flatMap(neighbour -> neighbour.labels().closed().stream())
                .filter(routes -> routes.domains().contains(host))
                .flatMap(routes -> routes.paths().stream())
                .filter(path::startsWith)
                .max(Comparator.comparingInt(String::length));
    }

    private static boolean coversWholeSegments(String prefix, String path) {
        return prefix.endsWith("/") || (path + "/").startsWith(prefix + "/");
    }

    private static Optional<String> positive(TraefikOptions options, String name) {
        return options.text(name).filter(number -> number.matches("[1-9][0-9]*"));
    }

    private static String template(String middleware, String filter) {
        return mapping(middleware, json("[{" + filter + "}]")) + " Replace the words in capitals.";
    }

    private static String mapping(String middleware, String filters) {
        return json("'docker': {'middlewares': {%s: %s}}").formatted(TextNode.valueOf(middleware), filters);
    }

    private static String json(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }
}
