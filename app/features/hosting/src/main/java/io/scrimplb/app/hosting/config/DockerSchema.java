package io.scrimplb.app.hosting.config;

import io.scrimplb.app.hosting.config.DockerConfig.Labels;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.application.ApplicationLabels;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.io.KebabCase;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Defines the Docker settings. */
public final class DockerSchema implements ConfigSection {
    private static final String TCP = "tcp://";

    private static final ScalarType<SocketAddress> ADDRESS =
            new ScalarType<>("unix:PATH or tcp://HOST:PORT", DockerSchema::parseSocket);
    private static final Key<Boolean> ENABLED = Key.of(
                    "enabled", ScalarTypes.BOOLEAN, "Whether to watch the container engine for containers.")
            .defaultsTo("true");
    private static final Key<List<Labels>> LABELS = Key.of(
            "labels",
            new ListType<>("scrimp, traefik, virtual-host", ScalarTypes.choice("kind of labels", Labels.class)),
            "Additional label formats to read. 'traefik' reads Traefik's labels, and 'virtual-host' reads"
                    + " nginx-proxy's environment variables.");
    private static final Key<SocketAddress> SOCKET = Key.of(
            "socket",
            ADDRESS,
            "Address of the container engine. Default: DOCKER_HOST, otherwise the usual sockets of"
                    + " Docker and Podman.");
    private static final Key<Boolean> TRUST_IMAGES = Key.of(
                    "trust-images",
                    ScalarTypes.BOOLEAN,
                    "Whether to trust the labels and variables that a container inherits from its image."
                            + " If true, the author of any image that you run can choose its application name"
                            + " and domains.")
            .defaultsTo("false");
    private static final Key<String> DEFAULT_DOMAIN = Key.of(
            "default-domain",
            new ScalarType<>("domain with {name}", DockerSchema::parseDomainPattern),
            "Domain of a container that names none and has the label scrimp.enable=true or"
                    + " traefik.enable=true, such as {name}.example.com. {name} is the application's name.");
    private static final Key<Map<String, List<Values>>> ENTRYPOINTS = Key.of(
                    "entrypoints",
                    new MapType<>(
                            "names and lists of filters, or list of names",
                            new ScalarType<>("name", DockerSchema::parseEntryPoints),
                            FilterSchema.FILTERS,
                            true),
                    "Traefik's entry points, each with the filters for its routers. An entry point without filters is public."
                            + " Routers that use only other entry points are not served."
                            + " A name such as lan+websecure has the filters for the routers on both, if the two restrict access differently."
                            + " Default: web, websecure, web-secure, http and https.")
            .protective();
    private static final Key<String> CONSTRAINT_LABEL = Key.of(
                    "label",
                    new ScalarType<>("NAME=VALUE", DockerSchema::parseLabel),
                    "The label of the public containers, such as traefik.external=true.")
            .mandatory();
    private static final Key<List<Values>> CONSTRAINT_FILTERS = Key.of(
                    "filters",
                    FilterSchema.FILTERS,
                    "Filters for the containers that lack the label, or have another value. One of them must restrict access.")
            .mandatory();
    private static final Key<Values> CONSTRAINT = Key.of(
                    "constraint",
                    ObjectType.optional(CONSTRAINT_LABEL, CONSTRAINT_FILTERS),
                    "Makes every container that is served by its labels private, unless it has a certain label. See"
                            + " [Public and private sites](../how-to/private-sites.md).")
            .protective();
    private static final Key<Boolean> TRAEFIK_CONFIRMED = Key.of(
                    "traefik-confirmed",
                    ScalarTypes.BOOLEAN,
                    "Whether to serve containers by Traefik's labels without waiting for 'scrimp confirm'.")
            .defaultsTo("false");
    private static final Key<Boolean> TRAEFIK_WILDCARDS = Key.of(
                    "traefik-wildcards",
                    ScalarTypes.BOOLEAN,
                    "Whether to order the wildcards in Traefik's tls.domains labels. If false, each host gets its own"
                            + " certificate, and its name appears in the public certificate logs.")
            .defaultsTo("true");
    private static final Key<Map<String, List<Values>>> MIDDLEWARES = Key.of(
            "middlewares",
            new MapType<>(
                    "names and lists of filters",
                    new ScalarType<>("name", DockerConfig::traefikName),
                    FilterSchema.FILTERS),
            "Filters that replace Traefik's middlewares, by names such as authelia or errors@file. An empty list"
                    + " ignores the middleware. Like labels, these filters cannot name files.");
    private static final ObjectType TYPE = ObjectType.withShorthand(
            ENABLED,
            SOCKET,
            LABELS,
            TRUST_IMAGES,
            DEFAULT_DOMAIN,
            ENTRYPOINTS,
            CONSTRAINT,
            TRAEFIK_CONFIRMED,
            TRAEFIK_WILDCARDS,
            MIDDLEWARES);

    private static final Key<Values> KEY = Key.of(
            DockerConfig.NAME,
            TYPE,
            "Serves Docker or Podman containers according to their labels. Access to the engine's socket is"
                    + " equivalent to root. Off by default. See [Containers](../how-to/docker.md).");

    @Override
    public Key<Values> key() {
        return KEY;
    }

    @Override
    public Place place() {
        return Place.BACKEND;
    }

    /**
     * Converts the {@code --docker} and {@code --no-docker} flags to settings. For example, {@code --docker=traefik}
     * sets {@code enabled} to true and {@code labels} to {@code traefik}.
     */
    @Override
    public Optional<Mapping> fromFlags(Overrides flags) {
        if (flags.docker().isEmpty()) {
            return Optional.empty();
        }
        String labels = flags.docker().get();
        if (labels.equals(Overrides.NO_DOCKER)) {
            ValueOrigin off = new ValueOrigin.Flag("--no-docker");
            return Optional.of(Mapping.of(off, Map.of(ENABLED.name(), Scalar.of(off, "false"))));
        }
        ValueOrigin flag = new ValueOrigin.Flag("--docker");
        Scalar on = Scalar.of(flag, "true");
        return Optional.of(Mapping.of(
                flag,
                labels.equals(KebabCase.of(Labels.SCRIMP))
                        ? Map.of(ENABLED.name(), on)
                        : Map.of(ENABLED.name(), on, LABELS.name(), Sequence.ofCommaSeparated(labels, flag))));
    }

    @Override
    public DockerConfig toConfig(Values docker, Values root) {
        return new DockerConfig(
                docker.need(ENABLED),
                docker.find(SOCKET),
                Set.copyOf(docker.need(LABELS)),
                docker.need(TRUST_IMAGES),
                docker.find(DEFAULT_DOMAIN),
                filtersByName(docker.need(ENTRYPOINTS)),
                docker.need(TRAEFIK_CONFIRMED),
                docker.need(TRAEFIK_WILDCARDS),
                filtersByName(docker.need(MIDDLEWARES)),
                docker.find(CONSTRAINT).map(DockerSchema::constraint),
                Optional.empty(),
                0);
    }

    private static DockerConfig.Constraint constraint(Values values) {
        String[] label = values.need(CONSTRAINT_LABEL).split("=", 2);
        return new DockerConfig.Constraint(label[0], label[1], filters(values.need(CONSTRAINT_FILTERS)));
    }

    private static Map<String, List<SettingsLayer.Filter>> filtersByName(Map<String, List<Values>> written) {
        Map<String, List<SettingsLayer.Filter>> filters = new HashMap<>();
        written.forEach((name, entries) -> filters.put(name, filters(entries)));
        return filters;
    }

    private static List<SettingsLayer.Filter> filters(List<Values> entries) {
        return entries.stream()
                .flatMap(entry -> FilterSchema.byKind(entry).stream())
                .toList();
    }

    @Override
    public void check(Values docker, Values root, ProblemList problems) {
        Stream.of(ENTRYPOINTS, MIDDLEWARES)
                .flatMap(key -> docker.find(key).orElse(Map.of()).values().stream())
                .forEach(entries -> entries.forEach(entry -> ApplicationLabels.checkFilter(entry, problems)));
        docker.find(CONSTRAINT).ifPresent(constraint -> {
            List<Values> entries = constraint.find(CONSTRAINT_FILTERS).orElse(List.of());
            entries.forEach(entry -> ApplicationLabels.checkFilter(entry, problems));
            if (problems.isEmpty() && filters(entries).stream().noneMatch(DockerConfig::restricts)) {
                problems.add(
                        constraint.origin(),
                        constraint.path(CONSTRAINT_FILTERS),
                        "must restrict access, as [{allow: private}] does");
            }
        });
    }

    private static String parseEntryPoints(String text) throws BadValueException {
        Set<String> names = new TreeSet<>();
        for (String name : text.split("\\+", -1)) {
            names.add(DockerConfig.traefikName(ScalarTypes.NAME.parse(name)));
        }
        return String.join("+", names);
    }

    private static String parseLabel(String text) throws BadValueException {
        if (!text.matches("[^=\\s]+=\\S.*")) {
            throw new BadValueException(
                    "must be a label and its value, such as traefik.external=true, not " + QuotedText.quote(text));
        }
        return text;
    }

    private static String parseDomainPattern(String text) throws BadValueException {
        if (!text.contains("{name}") || text.contains("*")) {
            throw new BadValueException("must be a pattern such as {name}.example.com, not " + QuotedText.quote(text));
        }
        NetworkTypes.DOMAIN.parse(text.replace("{name}", "name"));
        return text;
    }

    /** Parses an address in the format of {@code DOCKER_HOST}. */
    public static SocketAddress parseSocket(String text) throws BadValueException {
        if (text.startsWith(TCP)) {
            HostPort address = NetworkTypes.HOST_PORT.parse(text.substring(TCP.length()));
            return InetSocketAddress.createUnresolved(address.host(), address.port());
        }
        String path = text.replaceFirst("^unix:(//)?", "");
        if (!path.startsWith("/")) {
            throw new BadValueException("must be a socket such as unix:///run/docker.sock, or tcp://HOST:PORT, not "
                    + QuotedText.quote(text));
        }
        return UnixDomainSocketAddress.of(ScalarTypes.FILE.parse(path));
    }
}
