package io.scrimplb.app.hosting.containers;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.ContainerLabels.Labelled;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes the configuration that replaces a Traefik middleware, as JSON that is also valid YAML. It proposes an empty list
 * only for a middleware that is known to restrict nothing.
 */
record TraefikAdvice(TraefikDefinitions definitions, List<Neighbour> containers) {
    /** A container of the engine, and the names of the middlewares that it uses. */
    record Neighbour(String name, ContainerLabels labels, Set<String> middlewares) {}

    /** Matches a {@code forwardauth} address that has no password and no unknown parameter, which may be a secret. */
    private static final Pattern ADDRESS =
            Pattern.compile("https?://(?<host>[\\w.-]+)(:(?<port>[0-9]{1,5}))?(/[\\w./-]*)?"
                    + "(?:[?&](?:rd|authelia_url|allowed_\\w+)=[^&\\s]*)*+");

    private static final Pattern HEADERS_NAME =
            Pattern.compile("((middlewares?|default|sec|secure|security)[-_]?){0,3}(headers?|hsts)(@\\w+)?");
    private static final Pattern LOGIN_NAME = Pattern.compile("auth|login|sso|oidc");
    private static final Pattern PRIVATE_LABEL = Pattern.compile("(?i)intern|intra|priv|local|lan|vpn|tail|home|false");

    private static final String TRAEFIK_FORWARD_AUTH_PORT = "4181";

    /** Returns the problem with its advice, if it is about a middleware. */
    Problem complete(Problem problem) {
        if (!problem.is(HostingProblem.CONTAINER_MIDDLEWARE_UNMAPPED)) {
            return problem;
        }
        String name = problem.argument("middleware");
        return problem.withArgument("advice", UntrustedText.printable(replacement(name)));
    }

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
            case "basicauth", "digestauth" -> template(name, "'auth': {'users': {'NAME': 'HASH'}}");
            case "ipallowlist", "ipwhitelist" -> template(name, "'allow': ['ADDRESS/BITS']");
            case "headers" -> template(name, "'headers': {'response': {'set': {'HEADER NAME': 'VALUE'}}}");
            case "redirectregex", "redirectscheme" ->
                davRedirect(name, options)
                        .orElseGet(
                                () -> template(name, "'when': {'paths': 'PATH'}, 'respond': {'location': 'URL'}")
                                        + " If it only redirects to HTTPS, write []. To redirect a whole domain, such as www, write [], take it out of the rule, and run 'scrimp add www=DOMAIN --redirect URL'.");
            case "replacepath", "replacepathregex" ->
                davRedirect(name, options)
                        .orElseGet(() ->
                                template(name, "'when': {'exact-paths': 'PATH'}, 'rewrite': {'path': 'NEW PATH'}"));
            case "addprefix" -> template(name, "'when': {'paths': '/'}, 'rewrite': {'path': 'PREFIX'}");
            case "stripprefix", "stripprefixregex" ->
                template(name, "'when': {'paths': 'PATH'}, 'rewrite': {'path': '/'}");
            default -> byName(name);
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

    /** Guesses what an unknown middleware does. Unless its name rules that out, the guess restricts access. */
    private static String byName(String name) {
        String login = "[{'auth': {'login': 'sso'}}]";
        String filters = LOGIN_NAME.matcher(name).find() ? login : "[{'allow': ['private']}]";
        if (HEADERS_NAME.matcher(name).matches()) {
            filters = "[{'headers': {'response': {'set': {'X-Content-Type-Options': 'nosniff'}}}}]";
        }
        return mapping(name, json(filters))
                + " That is a guess from its name, so compare it with Traefik's definition."
                + json(" For a login that you define in logins, write " + login + ". For an allow list, write"
                        + " [{'allow': ['192.0.2.0/24']}]. If it restricts nothing, write [].");
    }

    /** Returns the setting for a label, given as NAME=VALUE. A label that may mark private containers is not filled in. */
    static String constraint(String label) {
        boolean doubtful = PRIVATE_LABEL.matcher(label).find();
        return UntrustedText.printable(
                "if a label marks your public containers, give it to all of them, also to those with scrimp labels. Then add this to the configuration and restart: "
                        + json("'docker': {'constraint': {'label': %s, 'filters': [{'allow': ['private']}]}}")
                                .formatted(TextNode.valueOf(doubtful ? "NAME=VALUE" : label))
                        + (doubtful ? ", with that label in place of NAME=VALUE" : ""));
    }

    /** Returns the setting that makes unknown entry points private, and leaves the others as they are. */
    static String entryPoints(List<String> names, DockerConfig config) {
        ObjectNode mapping = Json.object();
        if (config.entrypoints().isEmpty()) {
            TraefikEntryPoints.CONVENTIONAL.forEach(mapping::putArray);
        }
        names.stream()
                .filter(name -> !mapping.has(name))
                .forEach(name ->
                        mapping.putArray(name).addObject().putArray("allow").add("private"));
        return UntrustedText.printable(json(
                        "merge this into the configuration and restart, with [] for each public entry point: 'docker': {'entrypoints': ")
                + mapping + "}");
    }

    private String forwardAuth(String middleware, TraefikOptions options) {
        String name = ContainerLabels.fitting(middleware, ContainerLabels.MAX_NAME_CHARS);
        List<Neighbour> users = containers.stream()
                .filter(container -> container.middlewares().contains(middleware))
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
        Map<String, String> byService = new HashMap<>();
        for (Neighbour container : containers) {
            boolean named = container.name().equals(host)
                    || container.labels().service().endsWith("/" + host);
            for (Labelled labelled : container.labels().parsed()) {
                Application application = labelled.config();
                boolean matches = named
                        ? application.applicationPort() == port
                        : address.group("port") == null
                                && application.domains().contains(host)
                                && container.labels().parsed().size() == 1
                                && !container.middlewares().contains(middleware);
                if (matches) {
                    byService.putIfAbsent(container.labels().service(), application.name());
                }
            }
        }
        return byService.values().stream().findFirst().filter(only -> byService.size() == 1);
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
