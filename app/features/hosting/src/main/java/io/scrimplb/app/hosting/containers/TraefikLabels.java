package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.TraefikDefinitions.Definition;
import io.scrimplb.app.hosting.containers.TraefikDefinitions.Shared;
import io.scrimplb.app.hosting.containers.TraefikRule.Coverage;
import io.scrimplb.app.hosting.containers.TraefikRule.Reach;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Installation;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates a container's Traefik 2 or 3 labels into Scrimp's application settings. A label that has no translation is
 * an error, except for a fixed set of harmless labels, which are ignored.
 */
final class TraefikLabels {
    private static final String PREFIX = "traefik.";
    private static final Pattern PART =
            Pattern.compile("traefik\\.http\\.(routers|services|middlewares)\\.([^.]+)\\.(.+)");

    /** Matches the names that users invent for Traefik's constraints, and none of Traefik's own labels. */
    private static final Pattern INVENTED = Pattern.compile(
            "(?i)traefik\\.(?!.*middleware)(?!(https?|tcp|udp|tls|docker|frontend|backend|port|protocol|weight|enabled?)(\\.|$))[\\w-]+(\\.[\\w-]+)?");

    /**
     * Traefik router settings that are ignored rather than rejected, because they do not affect access control.
     * An example is the certificate settings (Scrimp manages certificates itself).
     */
    private static final Pattern HARMLESS =
            Pattern.compile("tls|tls\\.certresolver|tls\\.domains.*|rulesyntax|observability\\..*");

    static final String TRANSPORT = "loadbalancer.serverstransport";
    static final String PASS_HOST = "loadbalancer.passhostheader";
    static final String SET_TWICE = " (set twice)";

    private static final Map<String, String> SERVICE_KEYS = Map.of(
            "loadbalancer.server.port", "port",
            "loadbalancer.server.scheme", "protocol",
            "loadbalancer.healthcheck.path", "health.path",
            "loadbalancer.healthcheck.hostname", "health.host",
            "loadbalancer.healthcheck.interval", "health.interval",
            "loadbalancer.healthcheck.timeout", "health.timeout");

    /** Matches the usual spellings of a rule for all hosts, such as {@code HostRegexp(`{host:.+}`)}. */
    private static final Pattern ANY_HOST =
            Pattern.compile("(?i)HostRegexp\\([`\"](\\{\\w+:)?\\^?\\.[+*]\\$?}?[`\"]\\)");

    /** The number of the first translated filter. The container's own {@code scrimp.filters.N} come before it. */
    static final int FIRST_FILTER = 9000;

    /** Maximum number of middlewares of one router, including those in chains. It also ends a circular chain. */
    private static final int MAX_MIDDLEWARES = 64;

    private static final Pattern WILDCARD = Pattern.compile("\\*(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?){2,10}");

    /** The kinds of middleware that are known not to restrict access. */
    private static final Set<String> OPEN_MIDDLEWARES = Set.of(
            "buffering",
            "circuitbreaker",
            "compress",
            "contenttype",
            "errors",
            "headers",
            "redirectscheme",
            "retry",
            "stripprefix");

    /** Matches the keys of a service that are known not to restrict access. */
    static final Pattern OPEN_SERVICE_KEY =
            Pattern.compile("loadbalancer\\.(server\\.(port|scheme|weight|preservepath|tls)"
                    + "|serverstransport|strategy|passhostheader|terminationdelay"
                    + "|((passive)?healthcheck|sticky|responseforwarding|proxyprotocol)(\\..+)?)");

    /** Matches the keys of a service that name another server or another service. */
    static final Pattern DIVERTING_SERVICE_KEY = Pattern.compile(
            "loadbalancer\\.servers?(\\[[0-9]+])?\\.(url|address)|(weighted|highestrandomweight|mirroring|failover)\\..+");

    private static final Pattern SERVICE_LABEL = Pattern.compile("traefik\\.(http|tcp|udp)\\.services\\.[^.]+\\.(.+)");

    /** Matches the labels outside of routers that are known not to restrict access, including those of Traefik 1. */
    private static final Pattern OPEN_LABEL = Pattern.compile(
            "traefik\\.(enabled?|(docker|swarm|tls\\.stores)\\..*"
                    + "|(http|tcp)\\.middlewares\\.[^.]+\\..+"
                    + "|(http|tcp|udp)\\.services\\.[^.]+\\." + OPEN_SERVICE_KEY.pattern()
                    + "|([^.]+\\.)?(port|protocol|weight|backend(\\..*)?"
                    + "|frontend\\.(passhostheader|passtlscert|priority|(errors|headers)\\..*|redirect\\.(entrypoint|permanent))))");

    private static final Pattern ROUTER_KEY = Pattern.compile("traefik\\.(http|tcp|udp)\\.routers\\.[^.]+\\.(.+)");

    private static final Pattern RULE_LABEL = Pattern.compile("(?i)traefik\\.http\\.routers\\.[^.]+\\.rule");

    /** Routers are compared in pairs, so {@code tls} and {@code priority} are derived from the keys only once. */
    record Router(
            String name,
            Map<String, String> keys,
            TraefikRule rule,
            TraefikMiddlewares middlewares,
            boolean tls,
            long priority) {
        Router(String name, Map<String, String> keys, TraefikRule rule, TraefikMiddlewares middlewares) {
            this(name, keys, rule, middlewares, usesTls(keys), priorityOf(keys));
        }

        /** Returns Traefik's priority, which by default is the length of the rule. */
        private static long priorityOf(Map<String, String> keys) {
            String written = keys.getOrDefault("priority", "");
            return written.matches("-?[1-9][0-9]{0,17}")
                    ? Long.parseLong(written)
                    : keys.getOrDefault("rule", "").length();
        }

        boolean hasProtectionOf(Router other) {
            return other.middlewares.protection().stream().allMatch(middlewares::enforces);
        }

        /** Returns whether Traefik may prefer this router for a request that {@code other} matches too. */
        boolean mayWinOver(Router other) {
            return priority() >= other.priority() || (tls && !other.tls);
        }

        /** Returns whether Traefik is certain to prefer this router for a request that {@code other} matches too. */
        boolean winsOver(Router other) {
            boolean sameScheme = tls
                    || !other.tls
                    || (!keys.containsKey("entrypoints")
                            && other.keys.keySet().stream().noneMatch(key -> key.startsWith("tls")));
            return sameScheme && !onlyRedirects() && priority() > other.priority();
        }

        boolean onlyRedirects() {
            return middlewares.redirects() && !tls;
        }

        /** Returns whether this is the HTTP router of a pair, and {@code other} can safely serve in its place. */
        boolean yieldsTo(Router other) {
            return !tls
                    && other.tls
                    && other.rule.includes(rule)
                    && other.hasProtectionOf(this)
                    && !middlewares.filters().equals(other.middlewares.filters());
        }
    }

    private final Container container;
    private final TraefikLabelAdvice advice;
    private final boolean optsIn;
    private final boolean disabled;

    /**
     * The label values. The label {@code traefik.http.KIND.NAME.KEY} is stored under KIND, then NAME, then KEY, all in
     * lower case.
     */
    private final Map<String, Map<String, Map<String, String>>> parts = new HashMap<>();

    /** The names of all labels, in lower case. */
    private final NavigableSet<String> labelNames = new TreeSet<>();

    private final Set<String> refusals = new LinkedHashSet<>();

    /** The labels that belong to no HTTP router, service or middleware. */
    private final Map<String, String> unknown = new TreeMap<>();

    /** The first reason why each middleware has no translation. */
    private final Map<String, String> unmapped = new TreeMap<>();

    /** What {@code docker.entrypoints} lacks. */
    private final List<Problem> entryPointProblems = new ArrayList<>();

    /** Whether a router has neither a rule nor a default domain. */
    private boolean lacksRule;

    /** The names of the routers whose rules cannot become routes. */
    private final List<String> unsupportedRules = new ArrayList<>();

    /** The routers that become routes. */
    private final List<Router> routers = new ArrayList<>();

    /** The routers that redirect to HTTPS, whether or not they become routes. */
    private final List<Router> redirects = new ArrayList<>();

    /** The result of {@link #service} for each router's name. */
    private final Map<String, Map<String, String>> services = new HashMap<>();

    TraefikLabels(Container container) {
        this.container = container;
        this.advice = new TraefikLabelAdvice(container);
        Map<String, String> labels = new TreeMap<>();
        container.labels().forEach((label, value) -> {
            String name = label.toLowerCase(Locale.ROOT);
            labelNames.add(name);
            String earlier = labels.putIfAbsent(name, value.strip());
            if (earlier != null && !earlier.equals(value.strip())) {
                // No label with this name is supported, so whatever depends on the ambiguous label is refused.
                labels.put(name + SET_TWICE, QuotedText.MASK);
            }
        });
        labels.keySet().removeIf(label -> !label.startsWith(PREFIX) || label.startsWith("traefik.docker."));
        String enable = labels.remove("traefik.enable");
        this.optsIn = enable != null && TraefikOptions.isTrue(enable);
        this.disabled = enable != null && !optsIn;
        if (labels.keySet().stream().anyMatch(PART.asMatchPredicate())) {
            // Many Compose files still have these labels of Traefik 1, which later versions ignore.
            labels.keySet().removeAll(List.of("traefik.port", "traefik.backend", "traefik.protocol", "traefik.weight"));
        }
        labels.forEach(this::store);
    }

    private void store(String label, String value) {
        Matcher part = PART.matcher(label);
        if (part.matches()) {
            all(part.group(1))
                    .computeIfAbsent(part.group(2), name -> new TreeMap<>())
                    .put(part.group(3), value);
        } else {
            unknown.put(label, value);
        }
    }

    private void refuseUnknownLabels(DockerConfig config, Shared shared) {
        boolean hasWebsites = !all("routers").isEmpty() || !all("services").isEmpty();
        Set<String> protocols = new HashSet<>();
        Map<String, String> inventedLabels = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        inventedLabels().forEach(label -> inventedLabels.putIfAbsent(label, label));
        unknown.forEach((label, value) -> {
            String protocol = label.split("\\.", -1)[1];
            Optional<String> invented = Optional.ofNullable(inventedLabels.get(label + "=" + value));
            if (protocol.equals("tcp") || protocol.equals("udp")) {
                if (protocols.add(protocol)) {
                    refuse(label, value, advice.forPort(protocol, hasWebsites));
                }
            } else if (invented.isPresent()) {
                refuse(label, value, "; " + TraefikAdvice.constraint(invented.get()));
            } else if (restricts(label, value, config, shared)) {
                refuse(label, value, TraefikLabelAdvice.forUnknown());
            } else {
                refuse(label, value, hasWebsites ? "; correct or remove it" : Translation.replacement("domains"));
            }
        });
    }

    /** Recognizes Traefik's own container by its official image, or by the router of its dashboard. */
    static boolean isTraefikItself(Container container) {
        return "Traefik".equals(container.labels().get("org.opencontainers.image.title"))
                || container.labels().containsValue("api@internal");
    }

    /** Returns the labels that may be meant for a constraint, as NAME=VALUE. */
    List<String> inventedLabels() {
        return container.labels().entrySet().stream()
                .filter(label -> INVENTED.matcher(label.getKey()).matches())
                .map(label -> label.getKey() + "=" + label.getValue().strip())
                .toList();
    }

    /** Returns the options of the middlewares that the container defines for others, by name. */
    Map<String, Map<String, String>> definedMiddlewares() {
        return disabled ? Map.of() : all("middlewares");
    }

    /** Returns the wildcards in {@code tls.domains}. Traefik uses their certificates for all containers. */
    Set<String> wildcards() {
        return all("routers").values().stream()
                .flatMap(router -> router.entrySet().stream())
                .filter(key -> key.getKey().startsWith("tls.domains"))
                .flatMap(key -> names(key.getValue()).stream())
                .filter(WILDCARD.asMatchPredicate())
                .collect(Collectors.toSet());
    }

    /** Returns whether the labels can affect other containers. */
    boolean hasDefinitions() {
        return !definedMiddlewares().isEmpty() || !wildcards().isEmpty();
    }

    boolean isRouted() {
        return optsIn || !all("routers").isEmpty();
    }

    /** Returns the members of a chain, or an empty list for any other middleware. */
    static List<String> chained(Map<String, String> options) {
        String members = options.get("chain.middlewares");
        return members != null && options.size() == 1 ? names(members) : List.of();
    }

    /** Returns the settings that {@link #translate} has missed, for {@link TraefikAdvice} to complete. */
    private List<Problem> missingSettings() {
        List<Problem> problems = new ArrayList<>(entryPointProblems);
        if (lacksRule) {
            problems.add(HostingProblem.CONTAINER_RULE_MISSING.of(
                    arg("containers", ContainerRefusals.nameOf(container)),
                    arg("file", Installation.CURRENT.configurationFile()),
                    arg("advice", ""),
                    arg("domains", "")));
        }
        unmapped.forEach((middleware, reason) -> problems.add(HostingProblem.CONTAINER_MIDDLEWARE_UNMAPPED.of(
                arg("containers", ContainerRefusals.nameOf(container)),
                arg("file", Installation.CURRENT.configurationFile()),
                arg("middleware", UntrustedText.printable(middleware)),
                arg("reason", UntrustedText.printable(reason)),
                arg("advice", ""))));
        return problems;
    }

    private void refuseUnknownEntryPoint() {
        entryPointProblems.add(HostingProblem.CONTAINER_ENTRY_POINT_UNKNOWN.of(
                arg("containers", ContainerRefusals.nameOf(container)),
                arg("file", Installation.CURRENT.configurationFile()),
                arg("advice", ""),
                arg("choices", "")));
    }

    /**
     * Names a label, or those of one router, that may restrict access, even if {@code traefik.enable} is false.
     *
     * @param shared the definitions that other containers have for the {@link #usedMiddlewares}
     * @param published the domains at which the container would be served
     */
    Optional<String> restriction(DockerConfig config, Shared shared, List<String> published) {
        Predicate<String> leavesOpen = leavesOpen(Set.copyOf(published));
        return container.labels().entrySet().stream()
                .filter(label -> !RULE_LABEL.matcher(label.getKey()).matches() || !leavesOpen.test(label.getValue()))
                .filter(label -> restricts(
                        label.getKey().toLowerCase(Locale.ROOT),
                        label.getValue().strip(),
                        config,
                        shared))
                .map(Map.Entry::getKey)
                .findFirst()
                .or(() -> all("routers").entrySet().stream()
                        .filter(router ->
                                entryPoints(router.getValue()).isEmpty() && isPrivate(router.getValue(), config))
                        .map(router -> labelsOfRouter(router.getKey()))
                        .findFirst());
    }

    /**
     * Names a label that sends the container's requests to another server, even if {@code traefik.enable} is false. That
     * server may be a login proxy, which forwards to the container only the requests that it admits.
     */
    Optional<String> diversion(Shared shared) {
        return container.labels().entrySet().stream()
                .filter(label -> diverts(
                        label.getKey().toLowerCase(Locale.ROOT),
                        label.getValue().strip(),
                        shared))
                .map(Map.Entry::getKey)
                .min(Comparator.naturalOrder());
    }

    private boolean diverts(String label, String value, Shared shared) {
        Matcher router = ROUTER_KEY.matcher(label);
        Matcher service = SERVICE_LABEL.matcher(label);
        if (value.isEmpty() || value.endsWith("@internal")) {
            return false;
        }
        return router.matches()
                ? router.group(2).equals("service") && leadsElsewhere(label, router.group(1), value, shared)
                : service.matches()
                        && DIVERTING_SERVICE_KEY.matcher(service.group(2)).matches();
    }

    /** Returns whether the label for a router's service keeps some requests from the container. */
    private boolean leadsElsewhere(String label, String protocol, String service, Shared shared) {
        String router = label.split("\\.", -1)[3];
        return !isOwnService(protocol, service)
                && !(protocol.equals("http")
                        && onlyRedirectsToTwin(all("routers").getOrDefault(router, Map.of()), shared));
    }

    /**
     * Returns whether a plain HTTP router redirects to another with the same rule, which leads to the container. Its own
     * service then gets no requests, and is often {@code noop@internal}.
     */
    private boolean onlyRedirectsToTwin(Map<String, String> router, Shared shared) {
        boolean hasTwin = all("routers").values().stream()
                .anyMatch(other -> other.containsKey("rule")
                        && other.get("rule").equals(router.get("rule"))
                        && serviceNames(other).stream().allMatch(service -> isOwnService("http", service)));
        boolean redirects = middlewareNames(router).stream()
                .anyMatch(name -> "noop@internal".equals(router.get("service"))
                        || definitions(name, shared).stream()
                                .anyMatch(found -> found.options().containsKey("redirectscheme.scheme")));
        return hasTwin && redirects && !usesTls(router);
    }

    /** Returns whether the container's labels define a service, or Traefik creates it because they define none. */
    private boolean isOwnService(String protocol, String written) {
        String name = DockerConfig.traefikName(written);
        String prefix = PREFIX + protocol + ".services.";
        return hasLabelStartingWith(prefix)
                ? hasLabelStartingWith(prefix + name + ".")
                : name.equals(defaultServiceName());
    }

    private boolean hasLabelStartingWith(String prefix) {
        String next = labelNames.ceiling(prefix);
        return next != null && next.startsWith(prefix);
    }

    private String defaultServiceName() {
        String service = container.labels().get(ContainerLabels.COMPOSE + "service");
        String project = container.labels().get(ContainerLabels.COMPOSE + "project");
        String name = service == null || project == null ? container.name() : service + "-" + project;
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
    }

    private String labelsOfRouter(String name) {
        String labels = container.labels().keySet().stream()
                .filter(label -> label.toLowerCase(Locale.ROOT).startsWith("traefik.http.routers." + name + "."))
                .sorted()
                .collect(Collectors.joining(", "));
        // Traefik creates a router for a container that has none.
        return labels.isEmpty() ? PREFIX + "*" : labels;
    }

    /**
     * Returns a test of whether a rule keeps no request from these domains. A domain that no router serves in full may be
     * the new name of a restricted one.
     */
    private Predicate<String> leavesOpen(Set<String> domains) {
        if (domains.isEmpty() || domains.stream().anyMatch(domain -> domain.startsWith("*"))) {
            return rule -> false;
        }
        Set<String> unserved = new LinkedHashSet<>(domains);
        for (Map<String, String> router : all("routers").values()) {
            TraefikRule.reach(router.getOrDefault("rule", ""))
                    .select(Coverage.ALL, unserved)
                    .toList()
                    .forEach(unserved::remove);
        }
        return rule -> {
            Reach reach = TraefikRule.reach(rule);
            return reach.select(Coverage.SOME, domains).findAny().isEmpty()
                    && reach.select(Coverage.NONE, unserved).findAny().isEmpty();
        };
    }

    /** A label may restrict access unless it is known not to. */
    private boolean restricts(String label, String value, DockerConfig config, Shared shared) {
        if (!label.startsWith(PREFIX) || value.isEmpty()) {
            return false;
        }
        if (label.endsWith(".frontend.rule")) {
            return !value.matches("Host:[^;]*");
        }
        if (label.endsWith(".frontend.entrypoints")) {
            return !TraefikEntryPoints.isPublic(names(value), config);
        }
        if (label.equals("traefik.domain") && value.contains(".")) {
            // This is Traefik 1's default domain. A single word may be meant for a constraint.
            return false;
        }
        Matcher router = ROUTER_KEY.matcher(label);
        if (!router.matches()) {
            return !OPEN_LABEL.matcher(label).matches()
                    && !TraefikAdvice.PUBLIC_LABEL.matcher(label + "=" + value).matches()
                    && config.constraint()
                            .filter(constraint -> constraint.label().equalsIgnoreCase(label))
                            .isEmpty();
        }
        boolean http = router.group(1).equals("http");
        return switch (router.group(2).replaceFirst("\\[[0-9]+]$", "")) {
            case "middlewares" ->
                !http
                        || !names(value).stream()
                                .allMatch(name -> config.middlewares().containsKey(name)
                                        ? config.middlewares().get(name).stream()
                                                .noneMatch(DockerConfig::restricts)
                                        : isOpen(definitions(name, shared)));
            case "entrypoints" -> http && !TraefikEntryPoints.isPublic(names(value), config);
            case "rule" -> TraefikRule.parse(value).isEmpty() && !isReplacedByOwnRoutes(value);
            case "tls.options" -> !value.equals("default");
            case "service" -> leadsElsewhere(label, router.group(1), value, shared);
            case "priority", "tls.passthrough" -> false;
            default -> !HARMLESS.matcher(router.group(2)).matches();
        };
    }

    /** Returns whether a rule has only hosts, or also paths if the container has its own label for them. */
    private boolean isReplacedByOwnRoutes(String rule) {
        boolean hasPaths = container.labels().keySet().stream().anyMatch(label -> label.startsWith("scrimp.paths"));
        return TraefikRule.usesOnly(rule, hasPaths ? "(Host|Path)\\w*" : "Host\\w*");
    }

    private static boolean isOpen(List<Definition> middleware) {
        return !middleware.isEmpty()
                && middleware.stream()
                        .flatMap(definition -> definition.options().keySet().stream())
                        .allMatch(option -> OPEN_MIDDLEWARES.contains(option.split("\\.", -1)[0]));
    }

    List<String> usedEntryPoints() {
        List<String> used = new ArrayList<>();
        all("routers").values().forEach(router -> used.addAll(entryPoints(router)));
        unknown.forEach((label, value) -> {
            if (label.endsWith(".frontend.entrypoints")) {
                used.addAll(names(value));
            }
        });
        return used;
    }

    /** Returns whether a router, which may be the one that Traefik creates, names no entry point. */
    boolean usesAllEntryPoints() {
        return all("routers").isEmpty()
                ? optsIn || !all("services").isEmpty()
                : all("routers").values().stream()
                        .anyMatch(router -> entryPoints(router).isEmpty());
    }

    List<String> usedMiddlewares() {
        return Stream.concat(
                        all("routers").values().stream().map(TraefikLabels::middlewareNames),
                        all("middlewares").values().stream().map(TraefikLabels::chained))
                .flatMap(List::stream)
                .toList();
    }

    private static List<String> middlewareNames(Map<String, String> router) {
        return router.containsKey("middlewares") ? names(router.get("middlewares")) : List.of();
    }

    /**
     * Translates the labels. May be called only once.
     *
     * @param application the name for the default domain
     */
    Translation translate(DockerConfig config, String application, Shared shared) {
        if (disabled) {
            return Translation.NONE;
        }
        config.constraint()
                .ifPresent(constraint -> unknown.remove(constraint.label().toLowerCase(Locale.ROOT)));
        refuseUnknownLabels(config, shared);
        Optional<String> defaultRule =
                config.domainOf(application).filter(domain -> optsIn).map("Host(`%s`)"::formatted);
        if (all("routers").isEmpty() && refusals.isEmpty()) {
            // A container that only defines middlewares, as Traefik's own often does, is not an application.
            if (all("services").isEmpty() && (!optsIn || !all("middlewares").isEmpty())) {
                return Translation.NONE;
            }
            all("routers").put("NAME", new TreeMap<>());
        }
        List<Map<String, String>> unserved = new ArrayList<>();
        all("routers").forEach((name, keys) -> {
            defaultRule.ifPresent(rule -> keys.putIfAbsent("rule", rule));
            List<List<SettingsLayer.Filter>> filters = TraefikEntryPoints.filters(entryPoints(keys), config);
            if (filters.size() > 1) {
                entryPointProblems.add(HostingProblem.CONTAINER_ENTRY_POINTS_DIFFER.of(
                        arg("containers", ContainerRefusals.nameOf(container)),
                        arg("file", Installation.CURRENT.configurationFile()),
                        arg("advice", TraefikAdvice.combinedEntryPoints(entryPoints(keys), config))));
            }
            if (filters.isEmpty() && !config.entrypoints().isEmpty()) {
                unserved.add(keys);
            } else {
                keys.forEach((key, value) -> check(name, key, value, config));
                router(name, keys, middlewares(keys, config, shared)).ifPresent(routers::add);
            }
        });
        if (all("routers").values().stream().anyMatch(keys -> isPrivate(keys, config))) {
            // The redirect may lead to the private router, so it must not become a route to the container.
            routers.removeIf(
                    router -> router.onlyRedirects() && !router.middlewares().hasPrivateEntryPoint());
        }
        // The entry point itself may redirect, so the HTTP router of a pair is not served without the HTTPS router.
        for (Map<String, String> other : unserved) {
            boolean tls = usesTls(other);
            TraefikRule.parse(other.getOrDefault("rule", ""))
                    .ifPresent(rule -> routers.removeIf(router -> isHttpHalf(router, rule, tls)));
        }
        List<Router> all = List.copyOf(routers);
        routers.removeIf(router -> all.stream()
                .anyMatch(
                        other -> router.yieldsTo(other) || redirectsTo(router, other) || isAlsoPublic(router, other)));
        routers.forEach(router -> routers.forEach(other -> checkOverlap(router, other)));
        unsupportedRules.forEach(name -> refuseRule(name, config));
        if (routers.isEmpty() && refusals.isEmpty() && !lacksRule) {
            if (unserved.isEmpty()) {
                refusals.add("its routers only redirect to https");
            } else {
                refuseUnknownEntryPoint();
            }
        }
        return new Translation(applications(), List.copyOf(refusals), missingSettings());
    }

    /** Returns the routers that {@link #translate} has turned into routes. */
    List<Router> routers() {
        return routers;
    }

    /** Merges routers that differ only in their domains into one application. */
    private Map<String, Map<String, String>> applications() {
        Map<Map<String, String>, Set<String>> domains = new LinkedHashMap<>();
        Map<Map<String, String>, String> names = new HashMap<>();

        Set<TraefikRule> served = new HashSet<>();
        // A Traefik site often has a second router with the same rule that redirects to HTTPS. Sort such routers last,
        // so that they are skipped as duplicates.
        routers.sort(Comparator.comparing(router -> router.middlewares().redirects()));
        Optional<Router> firstRedirect =
                routers.stream().flatMap(router -> redirectOf(router).stream()).findFirst();
        for (Router router : routers) {
            TraefikRule rule = router.rule();
            if (served.add(router.rule()) || !router.middlewares().redirects()) {
                Map<String, String> application = new HashMap<>(service(router));
                application.put("paths", String.join(",", rule.paths()));
                if (rule.domains().isEmpty()) {
                    // This keeps the routers for all hosts in an application of their own.
                    application.put("domains", "");
                }
                // A router that no redirect matches follows the others, so that they can remain one application.
                if (redirectOf(router)
                        .or(() -> firstRedirect)
                        .filter(redirect -> redirect.middlewares().hasTemporaryRedirect())
                        .isPresent()) {
                    application.put("temporary-redirect", "true");
                }
                int number = FIRST_FILTER;
                for (Map<String, String> filter : filters(router)) {
                    String prefix = "filters." + number++ + ".";
                    filter.forEach((key, value) -> application.put(prefix + key, value));
                }
                names.putIfAbsent(application, router.name());

                domains.computeIfAbsent(application, same -> new LinkedHashSet<>())
                        .addAll(rule.domains());
            }
        }
        Map<String, Map<String, String>> applications = new LinkedHashMap<>();
        domains.forEach((application, hosts) -> {
            Map<String, String> whole = new HashMap<>(application);
            whole.putIfAbsent("domains", String.join(",", hosts));
            whole.remove("domains", "");
            applications.put(names.size() == 1 ? "" : names.getOrDefault(application, ""), whole);
        });
        return applications;
    }

    /** Returns the router with which Traefik redirects the HTTP requests for {@code target}. */
    private Optional<Router> redirectOf(Router target) {
        return redirects.stream()
                .filter(redirect -> target.rule().hasRouteWithin(redirect.rule()))
                .max(Comparator.comparing((Router redirect) -> !redirect.tls()).thenComparingLong(Router::priority));
    }

    /**
     * Returns a router's filters, including the protection of other routers whose requests it may receive. Traefik's
     * prefix {@code /admin} matches {@code /admin.php}, which our route does not. The protected application can also
     * lose its route, for example because another container has its name.
     */
    private List<Map<String, String>> filters(Router router) {
        List<Map<String, String>> filters = new ArrayList<>(router.middlewares().protection());
        for (Router other : routers) {
            List<Map<String, String>> conditions = other.rule().conditionsWithin(router.rule());
            if (conditions.isEmpty() || router.hasProtectionOf(other) || !other.mayWinOver(router)) {
                continue;
            }
            List<Map<String, String>> missing =
                    new ArrayList<>(other.middlewares().protection());
            missing.removeIf(router.middlewares()::enforces);
            missing.addAll(other.middlewares().requestHeaders());
            for (Map<String, String> condition : conditions) {
                for (Map<String, String> filter : missing) {
                    Map<String, String> conditional = new HashMap<>(filter);
                    conditional.remove("when");
                    conditional.putAll(condition);
                    filters.add(conditional);
                }
            }
        }
        List<Map<String, String>> own = router.middlewares().filters();
        filters.addAll(own.subList(router.middlewares().protection().size(), own.size()));
        return filters;
    }

    /**
     * Returns empty if a router's rule is refused, or if the router only redirects HTTP to HTTPS. Such a router often
     * has a broad rule, so turning it into a route would send unintended requests to the container.
     */
    private Optional<Router> router(String name, Map<String, String> keys, TraefikMiddlewares middlewares) {
        String written = keys.get("rule");
        Optional<TraefikRule> rule = Optional.ofNullable(written).flatMap(TraefikRule::parse);
        if (middlewares.hasRedirect()
                && written != null
                && (rule.isPresent() || ANY_HOST.matcher(written).matches())) {
            redirects.add(new Router(name, keys, rule.orElse(TraefikRule.EVERYTHING), middlewares));
        }
        if (middlewares.redirects() && !usesTls(keys) && keys.containsKey("entrypoints")) {
            return Optional.empty();
        }
        if (written == null) {
            lacksRule = true;
        } else if (rule.isEmpty()) {
            unsupportedRules.add(name);
        }
        return rule.map(parsed -> new Router(name, keys, parsed, middlewares));
    }

    /** Translates a router's middlewares. The operator's mapping takes precedence over the labels. */
    private TraefikMiddlewares middlewares(Map<String, String> router, DockerConfig config, Shared shared) {
        var middlewares = new TraefikMiddlewares(unmapped::putIfAbsent);
        TraefikEntryPoints.filters(entryPoints(router), config).stream()
                .findFirst()
                .ifPresent(middlewares::addEntryPoint);
        List<String> names = new ArrayList<>(middlewareNames(router));
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            List<Definition> found = definitions(name, shared);
            List<SettingsLayer.Filter> mapped = config.middlewares().get(name);
            if (name.isEmpty() || names.size() > MAX_MIDDLEWARES) {
                refusals.add("a list of middlewares has an empty name, a circular chain or over " + MAX_MIDDLEWARES
                        + " names");
                break;
            } else if (mapped != null) {
                middlewares.addMapped(mapped);
                if (mapped.isEmpty() && mayRedirect(router, found, config)) {
                    middlewares.assumeRedirect();
                }
            } else if (found.isEmpty()) {
                unmapped.put(name, "no container defines it in its labels");
            } else if (found.size() > 1) {
                refusals.add(
                        UntrustedText.printable("the middleware " + name + " is defined differently by the containers "
                                + found.stream()
                                        .map(Definition::container)
                                        .sorted()
                                        .limit(2)
                                        .collect(Collectors.joining(" and "))
                                + "; rename or remove one definition"));
            } else if (chained(found.get(0).options()).isEmpty()) {
                middlewares.add(name, found.get(0).options());
            } else {
                names.addAll(i + 1, chained(found.get(0).options()));
            }
        }
        return middlewares;
    }

    /**
     * Returns whether an ignored middleware, such as {@code https@file}, may be all that keeps a plain HTTP router from
     * bypassing the container's other routers.
     */
    private boolean mayRedirect(Map<String, String> router, List<Definition> middleware, DockerConfig config) {
        return !usesTls(router)
                && all("routers").values().stream().anyMatch(other -> usesTls(other) || isPrivate(other, config))
                && middleware.stream()
                        .flatMap(definition -> definition.options().keySet().stream())
                        .allMatch(option -> option.matches("(redirect|chain).*"));
    }

    /** Returns the distinct definitions of a middleware. Redirects are not compared, since they add no filter. */
    private List<Definition> definitions(String middleware, Shared shared) {
        List<Definition> others = shared.middlewares().getOrDefault(middleware, List.of());
        Map<String, String> own = keys("middlewares", middleware);
        if (own.isEmpty()) {
            return others;
        }
        return Stream.concat(
                        Stream.of(new Definition(container.name(), own)),
                        others.stream()
                                .filter(other ->
                                        !other.options().equals(own) && !own.containsKey("redirectscheme.scheme")))
                .toList();
    }

    /**
     * Returns whether a router without entry points is meant only to redirect to {@code other}. Serving it would bypass
     * the other router's protection.
     */
    private static boolean redirectsTo(Router router, Router other) {
        return router.onlyRedirects() && other.tls() && !router.hasProtectionOf(other);
    }

    private static boolean isHttpHalf(Router router, TraefikRule otherRule, boolean otherUsesTls) {
        return !router.tls()
                && router.rule().sharesRouteWith(otherRule)
                && (otherUsesTls || TraefikEntryPoints.CONVENTIONAL.containsAll(entryPoints(router.keys())));
    }

    /** Returns whether {@code other} serves the routes of a private router on a public HTTPS entry point. */
    private boolean isAlsoPublic(Router router, Router other) {
        return router.middlewares().hasPrivateEntryPoint()
                && !other.middlewares().hasPrivateEntryPoint()
                && other.tls()
                && other.rule().includes(router.rule())
                && service(router).equals(service(other));
    }

    /** Refuses a pair of routers if a request could pass other filters here than in Traefik. */
    private void checkOverlap(Router router, Router other) {
        boolean ambiguous = router.rule().sharesRouteWith(other.rule())
                && !router.middlewares().filters().equals(other.middlewares().filters());
        boolean bypasses = router.rule().takesRequestsFrom(other.rule())
                && !router.hasProtectionOf(other)
                && other.mayWinOver(router);
        if (ambiguous || bypasses) {
            refusals.add("the routers "
                    + UntrustedText.printable(
                            Stream.of(router, other).map(Router::name).sorted().collect(Collectors.joining(" and ")))
                    + " match the same requests but have different middlewares; keep only the stricter router."
                    + " To exempt some clients or paths, write its middleware in docker.middlewares, with an unless that also names the domain."
                    + " If the routers differ only in their entry points, give one router all of them");
        } else if (!service(router).equals(service(other))
                || (router.rule().domains().isEmpty()
                        && other.hasProtectionOf(router)
                        && !router.middlewares()
                                .filters()
                                .equals(other.middlewares().filters()))) {
            TraefikConflicts.ofPriority(router, other, other.name()).ifPresent(refusals::add);
        }
    }

    private static boolean usesTls(Map<String, String> router) {
        return !router.getOrDefault("tls", "false").matches("(?i)false|f|0")
                || router.keySet().stream().anyMatch(key -> key.startsWith("tls."))
                || !Collections.disjoint(TraefikEntryPoints.TLS, entryPoints(router));
    }

    private static List<String> entryPoints(Map<String, String> router) {
        return router.containsKey("entrypoints") ? names(router.get("entrypoints")) : List.of();
    }

    /** Returns whether the user has named the entry points, and the router uses no public one. */
    private static boolean isPrivate(Map<String, String> router, DockerConfig config) {
        return !config.entrypoints().isEmpty() && !TraefikEntryPoints.isPublic(entryPoints(router), config);
    }

    private void check(String router, String key, String value, DockerConfig config) {
        boolean honoured = switch (key) {
            case "rule", "service", "middlewares", "priority" -> true;
            case "entrypoints" ->
                !config.entrypoints().isEmpty() || TraefikEntryPoints.CONVENTIONAL.containsAll(names(value));
            case "tls.options" -> value.equals("default");
            default -> HARMLESS.matcher(key).matches();
        };
        if (!honoured && key.equals("entrypoints")) {
            refuseUnknownEntryPoint();
        } else if (!honoured) {
            refuseRouterKey(router, key, value);
        }
    }

    /**
     * Translates a router's service into Scrimp LB labels. As in Traefik, the port defaults to the lowest exposed port.
     */
    private Map<String, String> service(Router router) {
        return services.computeIfAbsent(router.name(), name -> translateService(router));
    }

    private Map<String, String> translateService(Router router) {
        List<String> named = serviceNames(router.keys());
        if (named.size() > 1 || !named.stream().allMatch(service -> isOwnService("http", service))) {
            refuseRouterKey(router.name(), "service", router.keys().getOrDefault("service", ""));
        }
        Map<String, String> labels = new HashMap<>();
        container.exposed().stream()
                .min(Comparator.naturalOrder())
                .ifPresent(port -> labels.put("port", port.toString()));
        named.stream()
                .limit(1)
                .forEach(service -> keys("services", service).forEach((key, value) -> {
                    if (SERVICE_KEYS.containsKey(key)) {
                        labels.put(SERVICE_KEYS.get(key), value);
                    } else if (key.startsWith("loadbalancer.sticky") && !value.equals("false")) {
                        labels.put("sticky", "true");
                    } else if (!isRedundant(key, value)) {
                        refuse(
                                "traefik.http.services." + service + "." + key,
                                value,
                                advice.forService(key, router, routers));
                    }
                }));
        return labels;
    }

    private List<String> serviceNames(Map<String, String> router) {
        String written = router.getOrDefault("service", "");
        return written.isEmpty() ? List.copyOf(all("services").keySet()) : names(written);
    }

    /** Returns whether a key of a service states our default, or the container has the label that replaces it. */
    private boolean isRedundant(String key, String value) {
        return key.equals(TRANSPORT)
                ? container.labels().keySet().stream().anyMatch(label -> label.startsWith("scrimp.backend-tls"))
                : key.equals(PASS_HOST) && value.equals("true");
    }

    /**
     * Parses a comma-separated list of names and strips the suffix {@code @docker}. A suffix such as {@code @file} is
     * kept, because it refers to a definition outside the container's labels.
     */
    private static List<String> names(String list) {
        return Stream.of(list.split(",", -1)).map(DockerConfig::traefikName).toList();
    }

    /** Returns the options of all {@code routers}, {@code services} or {@code middlewares}, by name. */
    private Map<String, Map<String, String>> all(String kind) {
        return parts.computeIfAbsent(kind, none -> new TreeMap<>());
    }

    private Map<String, String> keys(String kind, String name) {
        return all(kind).getOrDefault(name, Map.of());
    }

    private void refuseRule(String name, DockerConfig config) {
        Map<String, String> keys = keys("routers", name);
        String rule = keys.getOrDefault("rule", "");
        // A plain HTTP router may only redirect, and must not take the place of an HTTPS router.
        List<Router> siblings =
                routers.stream().filter(other -> other.tls() || !usesTls(keys)).toList();
        boolean restricted = keys.containsKey("middlewares") || !TraefikEntryPoints.isPublic(entryPoints(keys), config);
        String remedy = advice.forRule(
                rule, siblings, other -> serviceNames(other.keys()).equals(serviceNames(keys)), restricted);
        refuse("traefik.http.routers." + name + ".rule", rule, remedy);
    }

    private void refuseRouterKey(String router, String key, String value) {
        refuse("traefik.http.routers." + router + "." + key, value, advice.forRouter(key, value));
    }

    private void refuse(String label, String value, String remedy) {
        refusals.add(Translation.refusal(label, TraefikRule.withoutSecrets(value)) + UntrustedText.printable(remedy));
    }
}
