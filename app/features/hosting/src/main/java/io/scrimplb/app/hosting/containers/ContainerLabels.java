package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.TraefikDefinitions.Shared;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.application.ApplicationLabels;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The result of parsing one container's labels.
 *
 * @param applications the defined applications; empty if there are any problems
 * @param problems the reasons why the container cannot be served
 * @param closed placeholders to announce if the container cannot be served. They block its routes, so that its requests
 *     do not go to another application
 * @param service "project/service" for a Compose container, otherwise the container's name
 * @param routers the Traefik routers from which the routes were translated, if any
 * @param parsed the applications whose labels are valid, even if the container is refused
 */
record ContainerLabels(
        List<Labelled> applications,
        List<Problem> problems,
        List<Application> closed,
        String service,
        boolean fromTraefik,
        List<TraefikLabels.Router> routers,
        List<Labelled> parsed) {
    /**
     * An application defined by a container's labels.
     *
     * @param settings the parsed settings, with built-in defaults applied
     * @param ownHashes the hashes of the access filters that do not come from Traefik's labels
     */
    record Labelled(Application config, ApplicationSettings settings, List<String> ownHashes) {}

    static final ContainerLabels NONE =
            new ContainerLabels(List.of(), List.of(), List.of(), "", false, List.of(), List.of());
    static final String COMPOSE = "com.docker.compose.";

    /** The labels that identify a Compose service. */
    static final List<String> SERVICE = List.of(COMPOSE + "project", COMPOSE + "service");

    private static final String PREFIX = ApplicationLabels.ROOT + ".";
    static final int MAX_NAME_CHARS = 64;
    private static final int MAX_PROBLEMS = 5;

    private static final String NAME = "name";
    private static final String UDP_PORT = "/udp";
    private static final Set<String> DOMAINS = Set.of("domains", "domain");
    static final Pattern FILTER_NUMBER = Pattern.compile("filters[.\\[]([0-9]{1,4})");
    private static final Set<String> PATHS = Set.of("paths");
    private static final Set<String> PORT = Set.of("port", "application-port");
    private static final Set<String> ROUTES = Set.of("domains", "domain", "paths", "listen-port");

    /** @param shared the definitions that other containers have for the Traefik middlewares that this one names */
    static ContainerLabels read(Container container, DockerConfig config, Shared shared) {
        Map<String, String> own = new HashMap<>();
        container.labels().forEach((label, value) -> {
            if (label.startsWith(PREFIX)) {
                own.put(label.substring(PREFIX.length()), value);
            }
        });
        String enable = own.remove("enable");
        // Ignore disabled containers, and the one-off containers that 'compose run' creates to run a command. These
        // inherit the service's labels, and would otherwise be mistaken for instances of the service.
        if ("false".equalsIgnoreCase(enable) || isOneOff(container)) {
            return NONE;
        }
        String name = name(container);
        var traefikLabels = new TraefikLabels(container);
        Translation traefik = config.readsTraefik() ? traefikLabels.translate(config, name, shared) : Translation.NONE;
        boolean virtualHost =
                config.labels().contains(DockerConfig.Labels.VIRTUAL_HOST) && traefik.equals(Translation.NONE);
        Translation foreign =
                has(own, DOMAINS) ? Translation.NONE : virtualHost ? VirtualHostVariables.of(container) : traefik;
        boolean translated = !foreign.equals(Translation.NONE);
        if (own.isEmpty() && enable == null && !translated) {
            return NONE;
        }
        Optional<String> defaultDomain = config.domainOf(name);
        if (enable != null && !translated && !has(own, ROUTES) && defaultDomain.isPresent()) {
            own.put("domains", defaultDomain.get());
        }
        String shownName = UntrustedText.printable(container.name());
        List<Problem> problems = new ArrayList<>(foreign.missingSettings());
        foreign.refusals()
                .forEach(why -> problems.add(HostingProblem.CONTAINER_LABEL_UNSUPPORTED.of(
                        arg("containers", ContainerRefusals.nameOf(container)), arg("reason", why))));
        boolean fromTraefik = translated && !virtualHost;
        if (enable != null && !enable.equalsIgnoreCase("true")) {
            problems.add(HostingProblem.CONTAINER_LABEL_INVALID.of(arg(
                    "error",
                    SettingProblem.VALUE_INVALID.at(
                            new ValueOrigin.Container(container.name()),
                            PREFIX + "enable",
                            "must be true or false, not " + QuotedText.quote(enable)))));
        }
        Map<String, Map<String, String>> wanted = translated ? foreign.applications() : Map.of("", Map.of());
        List<Labelled> applications = new ArrayList<>();
        List<Application> closed = new ArrayList<>();
        wanted.forEach((part, theirs) -> {
            Map<String, String> labels = new HashMap<>(theirs);
            if (has(own, PORT)) {
                labels.keySet().removeAll(PORT);
            }
            labels.putAll(own);
            config.constraint().ifPresent(constraint -> labels.putAll(filtersOf(constraint, container)));
            if (config.traefikWildcards() && !shared.wildcards().isEmpty()) {
                labels.putIfAbsent("wildcards", String.join(",", shared.wildcards()));
            }
            labels.put(NAME, name(container, own.get(NAME), wanted.size() > 1 || !virtualHost ? part : ""));
            try {
                applications.add(application(container, labels, wanted.size() > 1));
            } catch (ConfigException bad) {
                bad.problems()
                        .forEach(problem ->
                                problems.add(HostingProblem.CONTAINER_LABEL_INVALID.of(arg("error", problem))));
            }
            ApplicationLabels.placeholder(container.name(), labels).ifPresent(closed::add);
        });
        List<String> published = applications.stream()
                .flatMap(labelled -> labelled.config().domains().stream())
                .toList();
        boolean replacesTraefik = !fromTraefik || overrides(own, traefik);
        Optional<String> diversion = traefikLabels.diversion(shared).filter(label -> replacesTraefik);
        Optional<String> lost = diversion
                .or(() -> traefikLabels.restriction(config, shared, published).filter(label -> replacesTraefik))
                .or(() -> VirtualHostVariables.restriction(container).filter(variable -> !(translated && virtualHost)));
        HostingProblem loss = diversion.isPresent()
                ? HostingProblem.CONTAINER_REQUESTS_DIVERTED
                : HostingProblem.CONTAINER_PROTECTION_IGNORED;
        lost.ifPresent(label ->
                problems.add(loss.of(arg("container", shownName), arg("label", UntrustedText.printable(label)))));
        return new ContainerLabels(
                problems.isEmpty() ? applications : List.of(),
                problems.stream().distinct().limit(MAX_PROBLEMS).toList(),
                closed,
                service(container),
                fromTraefik,
                fromTraefik && !has(own, PATHS) ? traefikLabels.routers() : List.of(),
                applications);
    }

    /** Returns the labels of the filters that a constraint gives to a container. They precede the translated filters. */
    private static Map<String, String> filtersOf(DockerConfig.Constraint constraint, Container container) {
        Map<String, String> labels = new HashMap<>();
        if (!constraint.value().equals(container.labels().get(constraint.label()))) {
            int number = TraefikLabels.FIRST_FILTER - constraint.filters().size();
            for (SettingsLayer.Filter filter : constraint.filters()) {
                String prefix = "filters." + number++ + ".";
                TraefikMiddlewares.labelsOf(filter).forEach((key, value) -> labels.put(prefix + key, value));
            }
        }
        return labels;
    }

    /** Returns whether the container's own labels would change which requests pass the translated filters. */
    private static boolean overrides(Map<String, String> own, Translation translation) {
        long ports = translation.applications().values().stream()
                .map(labels -> labels.get("port"))
                .distinct()
                .count();
        boolean changesFilter = own.keySet().stream().anyMatch(ContainerLabels::isTranslatedFilter);
        return has(own, PATHS) || (has(own, PORT) && ports > 1) || changesFilter;
    }

    /** Returns true if the container can be ignored: its labels define no application and have no errors. */
    boolean isEmpty() {
        return applications.isEmpty() && problems.isEmpty();
    }

    /** Returns the port on which all of the container's routes listen, or empty for the default port. */
    Optional<Integer> listenPort() {
        return closed.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(closed.get(0).listenPort());
    }

    /** Returns a copy with no applications and with {@code reason} added to the problems. */
    ContainerLabels refused(Problem reason) {
        List<Problem> all = new ArrayList<>(problems);
        all.add(reason);
        return new ContainerLabels(List.of(), all, closed, service, fromTraefik, routers, parsed);
    }

    /**
     * Returns "project/service" for a Compose container, or else the container's name. Used to distinguish unrelated
     * containers that declare the same application name.
     */
    static String service(Container container) {
        return container.labels().containsKey(COMPOSE + "service")
                ? SERVICE.stream()
                        .map(label -> container.labels().getOrDefault(label, ""))
                        .collect(Collectors.joining("/"))
                : ContainerName.of(container).base();
    }

    static boolean isOneOff(Container container) {
        return "true".equalsIgnoreCase(container.labels().get(COMPOSE + "oneoff"));
    }

    private static Labelled application(Container container, Map<String, String> written, boolean sharesKeys)
            throws ConfigException {
        Map<String, String> labels = new HashMap<>(written);
        for (String key : PORT) {
            String port = labels.getOrDefault(key, "");
            // Accept the PORT/udp syntax of docker run -p.
            if (port.endsWith(UDP_PORT)
                    && labels.getOrDefault("protocol", "udp").equalsIgnoreCase("udp")) {
                labels.putAll(Map.of(key, port.substring(0, port.length() - UDP_PORT.length()), "protocol", "udp"));
            }
        }
        boolean udp = "udp".equalsIgnoreCase(labels.get("protocol"));
        Set<Integer> exposed = udp ? container.exposedUdp() : container.exposed();
        boolean portKnown = has(labels, PORT) || exposed.size() == 1;
        if (!has(labels, PORT)) {
            labels.put("port", exposed.stream().findFirst().orElse(1).toString());
        }

        // Parse before checking for required labels, so that a misspelled label is not reported as missing.
        Application config = ApplicationLabels.read(container.name(), labels, sharesKeys);
        if (!has(labels, ROUTES)) {
            throw missing(
                    container,
                    "domains",
                    "is required; without it the container would receive the requests for all unknown hosts");
        }
        if (!portKnown) {
            throw missing(
                    container,
                    "port",
                    "is required, because the container exposes "
                            + (!exposed.isEmpty()
                                    ? "several ports: " + QuotedText.line(exposed.toString())
                                    : udp
                                            ? "no UDP port"
                                            : container.exposedUdp().isEmpty()
                                                    ? "no port"
                                                    : "only UDP; write it as "
                                                            + container
                                                                    .exposedUdp()
                                                                    .iterator()
                                                                    .next() + UDP_PORT));
        }
        Application own = !config.options().settings().accessHashes().isEmpty()
                        && labels.keySet().removeIf(ContainerLabels::isTranslatedFilter)
                ? ApplicationLabels.read(container.name(), labels, sharesKeys)
                : config;
        return new Labelled(
                config,
                ApplicationDefaults.BUILT_IN.of(config).orElseThrow(),
                own.options().settings().accessHashes());
    }

    private static boolean isTranslatedFilter(String label) {
        Matcher number = FILTER_NUMBER.matcher(label);
        return number.lookingAt() && Integer.parseInt(number.group(1)) >= TraefikLabels.FIRST_FILTER;
    }

    private static ConfigException missing(Container container, String key, String message) {
        return new ConfigException(List.of(
                SettingProblem.VALUE_INVALID.at(new ValueOrigin.Container(container.name()), PREFIX + key, message)));
    }

    /** Returns whether any label sets one of the given keys or a value nested under it. */
    private static boolean has(Map<String, String> labels, Set<String> keys) {
        return labels.keySet().stream().anyMatch(label -> keys.contains(label.split("[.\\[]", -1)[0]));
    }

    static String name(Container container) {
        return name(container, container.labels().get(PREFIX + NAME), "");
    }

    /**
     * Returns the application name. The default includes the Compose project, because service names such as {@code web}
     * are used by many projects.
     */
    private static String name(Container container, @Nullable String written, String part) {
        if (written != null && part.isEmpty()) {
            return written;
        }
        String project = container.labels().getOrDefault(COMPOSE + "project", "");
        String service = container.labels().get(COMPOSE + "service");
        String base = service == null
                ? ContainerName.of(container).base()
                : project.isEmpty() || project.equals(service) ? service : project + "-" + service;
        return fitting(Objects.requireNonNullElse(written, base) + (part.isEmpty() ? "" : "-" + part), MAX_NAME_CHARS);
    }

    /**
     * Converts text to a valid name by replacing illegal characters. Names that are too long are truncated and given a
     * hash suffix to keep them unique.
     */
    static String fitting(String text, int chars) {
        String name = UntrustedText.identifier(text);
        return name.length() <= chars
                ? name
                : name.substring(0, chars - 9) + "-" + Integer.toHexString(text.hashCode());
    }
}
