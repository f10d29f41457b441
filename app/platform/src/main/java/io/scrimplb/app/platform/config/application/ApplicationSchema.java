package io.scrimplb.app.platform.config.application;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationOptions.ProxyProtocol;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.config.settings.RolloutSchema;
import io.scrimplb.app.platform.config.settings.Setting;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The keys of an application, in the configuration of a backend or in an application file. */
public final class ApplicationSchema {

    public static final Key<String> NAME = Key.of(
                    "name",
                    ScalarTypes.NAME,
                    "Name of the application. For a file in application-config-dir, the default is the"
                            + " file name. If several backends announce the same name, requests are balanced"
                            + " across them. You can also define an application several times on one machine, with"
                            + " the same name, domains and paths but different addresses.")
            .mandatory();
    public static final Key<Integer> LISTEN_PORT = Key.of(
            "listen-port",
            NetworkTypes.PORT,
            "Port on which clients reach the application at the load balancer. Default: the HTTPS port if"
                    + " there are certificates, otherwise the HTTP port. Required for the protocols 'tcp' and"
                    + " 'udp'.");
    public static final Key<Integer> APPLICATION_PORT = Key.of(
                    "port",
                    NetworkTypes.PORT,
                    "Port on which the application listens on the backend's machine. Can be omitted only if 'files'"
                            + " or 'address' is set, or if a filter responds to all requests.")
            .alias("application-port");
    static final ScalarType<ApplicationProtocol> PROTOCOL_NAME =
            ScalarTypes.choice("protocol", ApplicationProtocol.class);
    public static final Key<ApplicationProtocol> PROTOCOL = Key.of(
                    "protocol",
                    PROTOCOL_NAME,
                    "Protocol that the application speaks. 'h2c' is HTTP/2 in clear text. 'tls' forwards TLS"
                            + " connections without decrypting them. For udp, see [UDP](../how-to/udp.md).")
            .defaultsTo("http");
    public static final Key<List<String>> DOMAINS = Key.of(
                    "domains",
                    ListType.narrowing("domains", NetworkTypes.DOMAIN_OR_ADDRESS),
                    "Host names of the application, such as www.example.com or *.example.com. Default: any.")
            .alias("domain");
    static final Key<List<String>> PATHS = Key.of(
                    "paths",
                    ListType.narrowing("paths", ScalarTypes.PATH_PREFIX),
                    "Path prefixes of the application. For example, /admin also matches /admin/users; patterns are not"
                            + " supported.")
            .defaultsTo("/");
    static final Key<String> VERSION = Key.of(
            "version",
            ScalarTypes.VERSION,
            "Version of the application, such as 1.4.2. A new version that is incompatible with the"
                    + " current one is put on hold, and gets no regular traffic. See"
                    + " [Versions](../how-to/versions.md).");
    static final Key<Integer> WEIGHT = Key.of(
                    "weight",
                    ScalarTypes.integer(0, 1000),
                    "Share of the requests, relative to the weights of the other endpoints. With 0, the"
                            + " endpoint serves only clients that already have a sticky session with it.")
            .defaultsTo("100");
    static final Key<PemTypes.Authorities> CA = Key.of(
            "ca",
            PemTypes.AUTHORITIES,
            "PEM file with the CA that signed the application's certificate. The file is read on the"
                    + " machine where this setting is defined. If the application is defined in"
                    + " application-config-dir, changes to the PEM file apply without a restart. Default: the CAs"
                    + " that Java trusts.");
    static final Key<String> SERVER_NAME = Key.of(
            "server-name",
            NetworkTypes.EXACT_DOMAIN,
            "Server name that the load balancer sends (SNI). The application's certificate must match this name. Default:"
                    + " the host of the URL in 'address', otherwise"
                    + " the host of a 'rewrite' filter without a condition, otherwise the first domain that is not a"
                    + " wildcard, otherwise the address.");
    static final Key<Boolean> INSECURE = Key.of(
                    "insecure",
                    ScalarTypes.BOOLEAN,
                    "Accepts any certificate. Anyone between the load balancer and the application can then read and"
                            + " change the traffic.")
            .defaultsTo("false");
    static final Key<Values> BACKEND_TLS = Key.of(
            "backend-tls",
            ObjectType.optional(CA, SERVER_NAME, INSECURE),
            "How the load balancer checks the application's certificate. Applies only if 'protocol' is 'https'.");
    static final Key<ProxyProtocol> PROXY_PROTOCOL = Key.of(
            "proxy-protocol",
            ScalarTypes.choice("version", ProxyProtocol.class),
            "Sends the client's address at the start of each connection to the application (PROXY protocol)."
                    + " Off by default.");
    static final Key<Duration> HSTS_MAX_AGE = Key.of(
                    "max-age",
                    ScalarTypes.duration(Duration.ZERO, Duration.ofDays(3650)),
                    "How long browsers remember to use https. 0s clears the setting in the browser.")
            .mandatory();
    static final Key<Boolean> HSTS_SUBDOMAINS = Key.of(
                    "include-subdomains", ScalarTypes.BOOLEAN, "Applies to all subdomains too.")
            .defaultsTo("false");
    static final Key<Values> HSTS = Key.of(
            "hsts",
            ObjectType.optional(HSTS_MAX_AGE, HSTS_SUBDOMAINS),
            "Tells browsers to use only https (Strict-Transport-Security). Off by default.");

    /** The keys shared by backend applications and entries of {@code static-backends}. */
    private static final List<Key<?>> COMMON = List.of(
            LISTEN_PORT,
            PROTOCOL,
            DOMAINS,
            PATHS,
            VERSION,
            RolloutSchema.COMPATIBLE_WITH,
            WEIGHT,
            BACKEND_TLS,
            PROXY_PROTOCOL,
            HSTS);

    /** HTTP-only settings. They are invalid with the protocols {@code tcp}, {@code tls} and {@code udp}. */
    static final List<Key<?>> HTTP_ONLY = Stream.concat(
                    Stream.of(HSTS),
                    SettingsSchema.OWN.stream()
                            .filter(key -> SettingsSchema.names(Setting.Trait.NEEDS_HTTP)
                                    .contains(key.name())))
            .toList();

    /** Additional keys that are invalid for udp. */
    static final List<Key<?>> NOT_FOR_UDP = Stream.concat(
                    Stream.of(PROXY_PROTOCOL, SleepSchema.SLEEP_AFTER),
                    SettingsSchema.OWN.stream()
                            .filter(key -> SettingsSchema.names(Setting.Trait.NEEDS_CONNECTIONS)
                                    .contains(key.name())))
            .toList();

    /** The keys that decide which requests an application gets. */
    static final ObjectType ROUTES = ObjectType.optional(LISTEN_PORT, PROTOCOL, DOMAINS, PATHS);

    /** The name of a placeholder whose definition has no valid name. */
    private static final String UNNAMED = "unnamed";

    /** The keys that another member may set. None of them names a directory, a socket or a unit. */
    static final ObjectType REMOTE = withCommon(NAME, APPLICATION_PORT);

    public static final ObjectType APPLICATION = withCommon(
            NAME,
            APPLICATION_PORT,
            LocalTargetSchema.CONTAINER,
            LocalTargetSchema.ADDRESS,
            LocalTargetSchema.FILES,
            SleepSchema.SLEEP_AFTER,
            SleepSchema.UNIT);

    /**
     * Returns the schema of an application file. In such a file, the name is optional and defaults to the file name.
     */
    public static ObjectType inFile() {
        List<Key<?>> keys = new ArrayList<>(APPLICATION.keys());
        keys.set(keys.indexOf(NAME), NAME.optional());
        return new ObjectType(false, keys);
    }

    /** Returns an application type with the given keys followed by all common keys. */
    public static ObjectType withCommon(Key<?>... first) {
        List<Key<?>> keys = new ArrayList<>(List.of(first));
        keys.addAll(COMMON);
        keys.addAll(SettingsSchema.OWN);
        return new ObjectType(false, keys);
    }

    private ApplicationSchema() {}

    /** Returns one definition for each endpoint of the application. */
    public static List<Application> toConfigs(Values values, AllowedDirs allowed) {
        return LocalTargetSchema.atEachAddress(toConfig(values, allowed), values, allowed);
    }

    /**
     * Converts a backend's application settings to a definition. A version suffix in the name is removed, and is used
     * as the version unless the {@code version} key is set. The caller must apply the {@code address} key.
     */
    static Application toConfig(Values values, AllowedDirs allowed) {
        Application written = toDefinition(values, allowed);
        String version = values.find(VERSION)
                .or(() -> ApplicationVersion.versionIn(written.name()))
                .orElse(null);
        return written.withName(ApplicationVersion.nameIn(written.name())).withVersion(version);
    }

    /**
     * Builds a definition from the keys that applications and static backends have in common. Unlike {@code toConfig},
     * this does not split a version off the name. The result has no addresses, so the caller must add those of a static
     * backend.
     */
    public static Application toDefinition(Values values, AllowedDirs allowed) {
        Application application = routed(values.need(NAME), values)
                .withPort(values.find(APPLICATION_PORT).orElse(Application.NO_PORT))
                .withVersion(values.find(VERSION).orElse(null))
                .withWeight(values.need(WEIGHT))
                .withOptions(options(values))
                .withSleep(SleepSchema.toConfig(values));
        return LocalTargetSchema.toTarget(values, allowed)
                .map(application::withTarget)
                .orElse(application);
    }

    /**
     * Returns a {@linkplain Application#closed placeholder} for an invalid definition. Returns empty if the definition
     * names no route, or if one of the {@link #ROUTES} is itself invalid.
     */
    public static Optional<Application> placeholder(Values values) {
        boolean namesRoute = Stream.of(DOMAINS, PATHS, LISTEN_PORT).anyMatch(values::has);
        if (!namesRoute
                || ROUTES.keys().stream()
                        .anyMatch(key -> values.has(key) && values.find(key).isEmpty())) {
            return Optional.empty();
        }
        String name = values.find(NAME).map(ApplicationVersion::nameIn).orElse(UNNAMED);
        ProblemList problems = new ProblemList();
        new ApplicationChecks(problems).checkRoutes(values);
        return problems.isEmpty() ? Optional.of(routed(name, values).closed(0)) : Optional.empty();
    }

    private static Application routed(String name, Values values) {
        return Application.named(name)
                .withProtocol(protocol(values))
                .withDomains(values.need(DOMAINS).stream().distinct().toList())
                .withPaths(values.need(PATHS))
                .withListenPort(values.find(LISTEN_PORT).orElse(null));
    }

    /** Returns the protocol named by the key {@code protocol}, or else by a URL in {@code address}. */
    public static ApplicationProtocol protocol(Values values) {
        return (values.has(PROTOCOL)
                        ? values.find(PROTOCOL)
                        : LocalTargetSchema.urls(values).stream().findFirst().map(TargetUrl::protocol))
                .orElse(ApplicationProtocol.HTTP);
    }

    /**
     * Writes an application with the keys of {@link #REMOTE}, as the inverse of {@link #toDefinition}. Its CA is given as
     * certificates, not as a file name.
     */
    static ObjectNode toJson(Application application) {
        ApplicationOptions options = application.options();
        ObjectNode json = (ObjectNode) ConfigJson.toJson(options.settings().written());
        json.put(NAME.name(), application.name());
        if (application.protocol() != ApplicationProtocol.HTTP) {
            json.put(PROTOCOL.name(), application.protocol().label());
        }
        json.put(LISTEN_PORT.name(), application.listenPort());
        json.put(APPLICATION_PORT.name(), application.hasPort() ? application.applicationPort() : null);
        json.put(VERSION.name(), application.version());
        json.put(WEIGHT.name(), application.weight());
        application.domains().forEach(json.putArray(DOMAINS.name())::add);
        // A placeholder must name a route, so the default path is omitted only if there is a domain.
        if (application.domains().isEmpty() || !application.paths().equals(List.of("/"))) {
            application.paths().forEach(json.putArray(PATHS.name())::add);
        }
        options.compatibleWith().forEach(json.putArray(RolloutSchema.COMPATIBLE_WITH.name())::add);
        ApplicationOptions.BackendTls tls = options.backendTls();
        if (tls != null) {
            json.putObject(BACKEND_TLS.name())
                    .put(CA.name(), tls.ca())
                    .put(SERVER_NAME.name(), tls.serverName())
                    .put(INSECURE.name(), tls.insecure());
        }
        if (options.proxyProtocol() != null) {
            json.put(PROXY_PROTOCOL.name(), options.proxyProtocol().label());
        }
        ApplicationOptions.Hsts hsts = options.hsts();
        if (hsts != null) {
            json.putObject(HSTS.name())
                    .put(HSTS_MAX_AGE.name(), hsts.maxAgeSeconds() + "s")
                    .put(HSTS_SUBDOMAINS.name(), hsts.includeSubdomains());
        }
        return json.removeIf(value -> value.isNull() || (value.isArray() && value.isEmpty()));
    }

    /** Returns the keys with which another machine defines the same application, apart from its name and its target. */
    public static ObjectNode portableKeys(Application application) {
        ObjectNode json = toJson(application).remove(List.of(NAME.name(), APPLICATION_PORT.name()));
        if (application.weight() == Application.DEFAULT_WEIGHT) {
            json.remove(WEIGHT.name());
        }
        if (json.get(BACKEND_TLS.name()) instanceof ObjectNode tls) {
            tls.removeNulls();
        }
        return json;
    }

    /**
     * Lists the options that a definition sets and that have no layers of defaults and overrides, such as {@code
     * backend-tls}. Its routes and its target are not included.
     */
    public static List<EffectiveValue> optionValues(Application application, ValueOrigin origin) {
        ObjectNode json = toJson(application);
        if (json.get(BACKEND_TLS.name()) instanceof ObjectNode tls && tls.hasNonNull(CA.name())) {
            // Only the machine of the definition knows the name of the file.
            tls.put(CA.name(), "(a CA file)");
        }
        List<EffectiveValue> values = new ArrayList<>();
        for (Key<?> key : List.of(PROTOCOL, BACKEND_TLS, PROXY_PROTOCOL, HSTS, RolloutSchema.COMPATIBLE_WITH)) {
            addValues(key.name(), json.path(key.name()), origin, values);
        }
        return values;
    }

    private static void addValues(String path, JsonNode value, ValueOrigin origin, List<EffectiveValue> values) {
        if (value.isObject()) {
            value.forEachEntry((key, part) -> addValues(path + "." + key, part, origin, values));
        } else if (value.isArray()) {
            values.add(new EffectiveValue(
                    path, value.valueStream().map(JsonNode::asText).toList().toString(), origin));
        } else if (value.isTextual() || value.booleanValue()) {
            values.add(new EffectiveValue(path, value.asText(), origin));
        }
    }

    static ApplicationOptions options(Values values) {
        List<Optional<String>> hosts = LocalTargetSchema.urls(values).stream()
                .map(TargetUrl::serverName)
                .distinct()
                .toList();
        String host = hosts.size() == 1 ? hosts.get(0).orElse(null) : null;
        return new ApplicationOptions(
                values.find(BACKEND_TLS)
                        .map(tls -> new ApplicationOptions.BackendTls(
                                tls.find(CA).map(PemTypes.Authorities::pem).orElse(null),
                                tls.find(SERVER_NAME).orElse(host),
                                tls.need(INSECURE)))
                        .orElse(host == null ? null : new ApplicationOptions.BackendTls(null, host, false)),
                values.find(PROXY_PROTOCOL).orElse(null),
                values.find(HSTS)
                        .map(hsts -> new ApplicationOptions.Hsts(
                                hsts.need(HSTS_MAX_AGE).toSeconds(), hsts.need(HSTS_SUBDOMAINS)))
                        .orElse(null),
                settings(values),
                values.need(RolloutSchema.COMPATIBLE_WITH),
                null,
                "");
    }

    /**
     * Returns the settings written in an application's definition, which are announced to the load balancers. If the
     * application serves files and does not configure compression, the result also turns compression on.
     */
    private static SettingsLayer settings(Values values) {
        SettingsLayer written = SettingsSchema.toLayer(values);

        return values.has(LocalTargetSchema.FILES)
                ? written.over(SettingsSchema.compression(true, values.origin()))
                : written;
    }
}
