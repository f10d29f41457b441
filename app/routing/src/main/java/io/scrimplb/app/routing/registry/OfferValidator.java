package io.scrimplb.app.routing.registry;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.VersionRange;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.NamedEndpoint;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.PathPrefix;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.SpecValidator;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.seed.io.JsonTrees;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates announced applications against the operator's policy and the member's join token. The result for each
 * application is an {@code Offer}.
 *
 * <p>Announcements are untrusted, so every name, domain and path is checked here, regardless of earlier checks. This
 * keeps malformed values out of the proxy's configuration, metric labels and logs.
 */
final class OfferValidator {
    /** The path prefix that CAs use to validate domains (RFC 8555, 8.3). */
    private static final String CHALLENGES = "/.well-known/acme-challenge";

    /** Maximum number of names listed in a message. Further names are only counted. */
    private static final int MAX_LISTED = 3;

    private static final int MIN_WEIGHT = 0;
    static final int MAX_WEIGHT = 1_000;
    private static final Set<String> LOCAL_HOSTS = Set.of("localhost", "127.0.0.1");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
    private static final int MAX_DOMAIN_LENGTH = 253;
    private static final Pattern IPV6_DOMAIN = Pattern.compile("\\[[0-9a-f:.]{2,45}]");
    private static final Pattern PATH = Pattern.compile("/[\\x21-\\x7e]{0,1023}");

    /**
     * Maximum number of entries in the cache of parsed settings. Few are needed, because backends that announce
     * identical settings share an entry.
     */
    private static final int MAX_KNOWN = 256;

    /**
     * Heap limit for the cache of parsed settings. The cache needs its own limit because it also holds the settings of
     * rejected applications, which do not count toward any member's quota.
     */
    private static final int MAX_KNOWN_BYTES = 512 * 1024;

    private final ClaimPolicy policy;
    private final TokenDomains tokens;
    /**
     * Cache of parsed settings, which lets applications with equal settings share one object. Other threads also use
     * the cache when they preview a change.
     */
    private final Map<SettingsText, ReadSettings> known = new HashMap<>();

    private long knownBytes;

    /**
     * A key in the cache of parsed settings.
     *
     * @param application the application's name if the operator overrides its settings. Otherwise empty, so that
     *     applications with identical settings share a cache entry
     */
    private record SettingsText(
            String application, @Nullable String own) {}

    /** @param faults one line for each setting that was ignored */
    private record ReadSettings(Optional<ApplicationSettings> settings, List<String> faults) {}

    OfferValidator(ClaimPolicy policy, TokenDomains tokens) {
        this.tokens = tokens;
        this.policy = policy;
    }

    static boolean isValidName(String name) {
        return NAME.matcher(name).matches();
    }

    String name(Application application, Claims rights) {
        return application.name();
    }

    /**
     * Validates an application announced by a member.
     *
     * @param name the result of {@link #name}
     * @param verdict the application's address, or the reason why it was rejected
     * @param rights the rights granted by the member's join token; unlimited if it has no token
     */
    Offer announced(
            Source origin, String name, Application application, EndpointAddressRules.Verdict verdict, Claims rights) {
        List<Problem> refusals = new ArrayList<>();
        String source = origin.handle();
        InetSocketAddress endpoint = verdict.address();
        Optional<ConnectionTerms> connection = connection(source, application.options(), refusals);
        String own = application.options().settings();

        Optional<ApplicationSettings> settings = settings(source, name, own, refusals);
        Request request = new Request(application, false, rights);
        Optional<String> foreign = rights.unlimited() ? Optional.empty() : foreignHost(source, own, endpoint, rights);
        if (foreign.isPresent()) {
            refusals.add(RegistryProblem.REWRITE_HOST_NOT_ALLOWED.of(source, printable(foreign.get())));
            settings = Optional.empty();
        }
        if (!rights.unlimited() && settings.isPresent() && namesListFile(name, settings.get())) {
            refusals.add(RegistryProblem.LIST_FILE_NOT_ALLOWED.of(source));
            settings = Optional.empty();
        }
        if (!application.hasPort()
                && application.endpoint() == null
                && settings.filter(all -> all.filters().stream().noneMatch(RespondSpec.class::isInstance))
                        .isPresent()) {
            refusals.add(RegistryProblem.APPLICATION_PORT_MISSING.of(source));
        }
        if (verdict.refusal() != null) {
            Problem refusal = application.host() != null
                    ? RegistryProblem.ENDPOINT_ADDRESS_REFUSED.of(source)
                    : RegistryProblem.ADDRESS_REFUSED.of(
                            source, origin instanceof Source.Lease ? "address" : "advertise-address");
            refusals.add(refusal.withCause(verdict.refusal()));
        }
        return offer(
                source,
                application,
                request,
                endpoint == null ? List.of() : List.of(endpoint),
                connection,
                settings,
                refusals);
    }

    /**
     * Checks whether a tenant rewrites the Host header to a name that it does not own, and returns the first such name.
     * Such a rewrite could reach other sites on a shared server.
     *
     * <p>A rewrite to {@code localhost} is allowed for endpoints on the tenant's own machine, such as those behind its
     * tunnel.
     */
    private Optional<String> foreignHost(
            String source, @Nullable String own, @Nullable InetSocketAddress endpoint, Claims rights) {
        List<FilterSpec> filters = new ArrayList<>(filters(source, own));
        filters.removeAll(filters(source, null));
        boolean local = endpoint != null
                && (TunnelAddress.is(endpoint.getAddress())
                        || endpoint.getAddress().isLoopbackAddress());
        return filters.stream()
                .map(filter -> filter.unconditional() instanceof RewriteSpec rewrite ? rewrite.hostWithoutPort() : "")
                .filter(host -> !host.isEmpty()
                        && !(LOCAL_HOSTS.contains(host)
                                ? local
                                : rights.allowsDomain(host)
                                        && policy.allowsDomain(host)
                                        && !tokens.isOutranked(rights, host)))
                .findFirst();
    }

    /** Returns whether a filter that the operator has not set names a file on the load balancer. */
    private boolean namesListFile(String name, ApplicationSettings settings) {
        List<FilterSpec> filters = new ArrayList<>(settings.filters());
        settings("", name, null, new ArrayList<>()).ifPresent(operators -> filters.removeAll(operators.filters()));
        return !ClientListSpec.files(filters).isEmpty();
    }

    private List<FilterSpec> filters(String source, @Nullable String own) {
        return settings(source, "", own, new ArrayList<>())
                .map(ApplicationSettings::filters)
                .orElse(List.of());
    }

    /** Validates a static backend. It needs no permission for its routes, but must be well-formed. */
    Offer fromFile(StaticBackend backend) {
        Application application = backend.application();
        List<Problem> refusals = new ArrayList<>();
        List<InetSocketAddress> endpoints = new ArrayList<>();
        for (InetSocketAddress address : new LinkedHashSet<>(backend.addresses())) {
            if (address.isUnresolved()) {
                refusals.add(RegistryProblem.STATIC_ADDRESS_UNRESOLVED.of(printable(address.getHostString())));
            } else {
                endpoints.add(address);
            }
        }
        Optional<ConnectionTerms> connection = connection("static-backends", application.options(), refusals);
        String own = application.options().settings();
        Optional<ApplicationSettings> settings = settings("static-backends", application.name(), own, refusals);
        return offer(
                Offer.STATIC,
                application,
                new Request(application, true, Claims.UNLIMITED),
                endpoints,
                connection,
                settings,
                refusals);
    }

    private static Offer.@Nullable Container container(Application application) {
        NamedEndpoint endpoint = application.endpoint();
        if (endpoint == null || endpoint.createdMillis() == 0) {
            return null;
        }
        String written = application.options().settings();
        JsonTrees json = new JsonTrees();
        List<String> protective = new ArrayList<>();
        try {
            for (Map.Entry<String, JsonNode> setting :
                    json.readTree(written == null ? "{}" : written).properties()) {
                if (ApplicationSettings.protects(setting.getKey())) {
                    protective.add(setting.getKey() + json.text(setting.getValue()));
                }
            }
        } catch (JsonProcessingException unreadable) {
            // Safe to ignore, because a container with unreadable settings gets no requests anyway.
            return null;
        }
        return new Offer.Container(
                endpoint.createdMillis(),
                endpoint.observedMillis(),
                endpoint.wasNew(),
                Offer.hash(protective.stream().sorted().toList()));
    }

    static Optional<LocalContent> content(ApplicationOptions options) {
        return Optional.ofNullable(options.content())
                .map(content -> new LocalContent(
                        content.id(),
                        content.substitutes(),
                        Optional.ofNullable(content.rewrites()).map(OfferValidator::rewrites),
                        content.scripts()));
    }

    private static LocalContent.Rewrites rewrites(ApplicationOptions.Rewrites announced) {
        return new LocalContent.Rewrites(
                announced.replacements().stream()
                        .map(each -> new LocalContent.Replacement(each.from(), each.to(), each.ofAllPaths()))
                        .toList(),
                announced.complete());
    }

    /**
     * Parses the settings for connecting to an endpoint. Returns empty if the CA certificates are invalid, because the
     * endpoint's certificate could then not be verified.
     */
    private static Optional<ConnectionTerms> connection(
            String source, ApplicationOptions options, List<Problem> refusals) {
        try {
            return Optional.of(ConnectionTerms.of(options));
        } catch (PemException e) {
            refusals.add(RegistryProblem.BACKEND_CA_INVALID.of(source, String.valueOf(e.getMessage())));
            return Optional.empty();
        }
    }

    /**
     * Parses an application's settings. Returns empty if the filters cannot be parsed, because ignoring them could
     * leave the application unprotected.
     */
    private synchronized Optional<ApplicationSettings> settings(
            String source, String application, @Nullable String own, List<Problem> refusals) {
        if (known.size() >= MAX_KNOWN || knownBytes > MAX_KNOWN_BYTES) {
            knownBytes = 0;
            known.clear();
        }
        String decided = policy.defaults().decides(application) ? application : "";
        ReadSettings read = known.computeIfAbsent(new SettingsText(decided, own), text -> {
            knownBytes += ApplicationCost.settings(own);
            List<String> faults = new ArrayList<>();
            return new ReadSettings(
                    policy.defaults().of(text.application(), text.own(), faults::add),
                    faults.stream().limit(MAX_LISTED).toList());
        });
        Optional<ApplicationSettings> settings = read.settings();

        for (String fault : read.faults()) {
            refusals.add(
                    settings.isPresent()
                            ? RegistryProblem.SETTING_INVALID.of(source, fault)
                            : RegistryProblem.FILTERS_INVALID.of(source, fault));
        }
        return settings;
    }

    private static List<VersionRange> ranges(ApplicationOptions options) {
        return options.compatibleWith().isEmpty()
                ? List.of()
                : options.compatibleWith().stream().map(VersionRange::new).toList();
    }

    private static int weight(int wanted) {
        return Math.max(MIN_WEIGHT, Math.min(MAX_WEIGHT, wanted));
    }

    /**
     * The port, domains and paths requested by an application.
     *
     * @param permitted true to allow any port, domain and path, because the operator defined the application
     * @param rights the rights granted by the backend's join token
     */
    private record Request(
            @Nullable Integer listenPort, List<String> domains, List<String> paths, boolean permitted, Claims rights) {
        Request(Application application, boolean permitted, Claims rights) {
            this(application.listenPort(), application.domains(), application.paths(), permitted, rights);
        }

        boolean isUsableAs(ApplicationProtocol protocol) {
            return protocol != ApplicationProtocol.TLS || !domains.isEmpty();
        }
    }

    /** Returns the default listen port for a protocol. TLS passthrough uses the HTTPS port. */
    private int defaultPort(ApplicationProtocol protocol) {
        return protocol == ApplicationProtocol.TLS ? policy.tls().httpsPort() : policy.defaultListenPort();
    }

    /**
     * Returns the routes to block while an application is down or misconfigured. Only routes permitted by {@code
     * rights} are included, so a tenant cannot block someone else's site.
     */
    RouteSet routes(ClosedPath.Place place, Claims rights) {
        Request request = new Request(place.listenPort(), place.domains(), place.paths(), place.permitted(), rights);
        return routes("", place.protocol(), request, new ArrayList<>());
    }

    /**
     * Returns whether an application has its own protection, such as a password or an allow list. Global default
     * filters do not count. To be safe, returns true if the settings cannot be parsed.
     *
     * @param own the application's settings as JSON, or null
     */
    boolean isProtected(String name, @Nullable String own) {
        List<FilterSpec> common = policy.defaults().settings().filters();
        return settings("", name, own, new ArrayList<>())
                .map(settings -> settings.filters().stream()
                        .anyMatch(filter ->
                                !common.contains(filter) && ApplicationSettings.outlastsItsApplication(filter)))
                .orElse(true);
    }

    /** Returns the requested routes that are permitted, and adds a line to {@code refusals} for each rejection. */
    private RouteSet routes(String source, ApplicationProtocol protocol, Request request, List<Problem> refusals) {
        int asked = request.listenPort() == null ? defaultPort(protocol) : request.listenPort();
        // If the requested port is used only for redirects to HTTPS, serve the application on the HTTPS port instead.
        boolean moved = !protocol.takesWholePort() && policy.tls().movesToHttps(asked);
        int port = moved ? policy.tls().httpsPort() : asked;
        RouteSet routes = RouteSet.NONE;
        if (!request.isUsableAs(protocol)) {
            refusals.add(RegistryProblem.DOMAINS_MISSING.of(source));
        } else if (port < 0 || port > 65_535) {
            refusals.add(RegistryProblem.LISTEN_PORT_INVALID.of(source, port));
        } else if (!request.permitted() && !policy.allowsPort(port)) {
            refusals.add(
                    RegistryProblem.LISTEN_PORT_NOT_ALLOWED.of(source, port).withCauses(redirection(asked, port)));
        } else if (!request.rights().allowsPort(port)) {
            List<String> allowed =
                    request.rights().ports().stream().map(PortRange::toString).toList();
            refusals.add(RegistryProblem.LISTEN_PORT_NOT_IN_TOKEN
                    .of(source, port, listed(allowed))
                    .withCauses(redirection(asked, port)));
        } else if (protocol.takesWholePort()) {
            routes = whole(source, port, protocol, request.rights(), refusals);
        } else if (protocol == ApplicationProtocol.TLS) {
            routes = RouteSet.passthrough(port, hosts(source, request, refusals));
        } else {
            routes = http(source, port, request, refusals);
        }
        return routes;
    }

    /**
     * Assembles an application's validated endpoints, routes and settings.
     *
     * <p>After a serious error, such as invalid settings, the result has routes but no endpoints. Requests then fail
     * instead of reaching another application.
     */
    private Offer offer(
            String source,
            Application application,
            Request request,
            List<InetSocketAddress> endpoints,
            Optional<ConnectionTerms> connection,
            Optional<ApplicationSettings> settings,
            List<Problem> refusals) {
        ApplicationProtocol protocol = application.protocol();
        RouteSet routes = routes(source, protocol, request, refusals);
        Optional<String> pattern =
                request.paths().stream().filter(PathPrefix::isPattern).findFirst();
        pattern.ifPresent(path -> refusals.add(RegistryProblem.PATH_IS_PATTERN.of(
                source, printable(path), printable(PathPrefix.beforePattern(path)))));
        Branch branch = application.branch();
        Offer.Terms terms = new Offer.Terms(
                branch == null ? weight(application.weight()) : branch.weight(),
                ApplicationVersion.of(application.name(), application.version()),
                ranges(application.options()),
                connection.orElse(ConnectionTerms.DEFAULT),
                settings,
                application.options().settings(),
                application.listenPort(),
                branch,
                source.equals(Offer.STATIC) ? "" : application.endpointName(),
                content(application.options()),
                container(application),
                application.options().definedIn(),
                null);
        boolean usable = connection.isPresent() && settings.isPresent() && pattern.isEmpty();
        return new Offer(
                source,
                protocol,
                request.isUsableAs(protocol),
                usable ? List.copyOf(endpoints) : List.of(),
                routes,
                request.rights(),
                terms,
                List.copyOf(refusals),
                List.of());
    }

    private static List<Problem> redirection(int asked, int port) {
        return asked == port ? List.of() : List.of(RegistryProblem.LISTEN_PORT_REDIRECTS.of(asked));
    }

    private static RouteSet whole(
            String source, int port, ApplicationProtocol protocol, Claims rights, List<Problem> refusals) {
        if (rights.allowsWholePort(port)) {
            return RouteSet.whole(ListenPort.of(port, protocol));
        }
        RegistryProblem code =
                rights.namesPorts() ? RegistryProblem.WHOLE_PORT_IS_SHARED : RegistryProblem.WHOLE_PORT_NOT_IN_TOKEN;
        refusals.add(code.of(source, protocol.label(), port, listed(rights.domains())));
        return RouteSet.NONE;
    }

    /** Returns the requested hosts that are valid and permitted. */
    private Set<String> hosts(String source, Request request, List<Problem> refusals) {
        Set<String> hosts = new LinkedHashSet<>();
        List<String> malformed = new ArrayList<>();
        List<String> forbidden = new ArrayList<>();
        List<String> beyondToken = new ArrayList<>();
        List<String> ofOthers = new ArrayList<>();
        for (String domain : request.domains().isEmpty() ? List.of("*") : request.domains()) {
            String host = domain.toLowerCase(Locale.ROOT);
            host = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
            if (!isDomain(host)) {
                malformed.add(domain);
            } else if (!request.permitted() && !policy.allowsDomain(host)) {
                forbidden.add(called(host));
            } else if (!request.rights().allowsDomain(host)) {
                beyondToken.add(called(host));
            } else if (tokens.isOutranked(request.rights(), host)) {
                ofOthers.add(host);
            } else {
                hosts.add(host);
            }
        }
        if (!malformed.isEmpty()) {
            refusals.add(RegistryProblem.DOMAINS_INVALID.of(source, listed(malformed)));
        }
        if (!forbidden.isEmpty()) {
            refusals.add(RegistryProblem.DOMAINS_NOT_ALLOWED.of(source, listed(forbidden)));
        }
        if (!beyondToken.isEmpty()) {
            refusals.add(RegistryProblem.DOMAINS_NOT_IN_TOKEN.of(
                    source, listed(beyondToken), listed(request.rights().domains())));
        }
        if (!ofOthers.isEmpty()) {
            refusals.add(RegistryProblem.DOMAINS_OF_OTHER_TOKEN.of(source, listed(ofOthers)));
        }
        return hosts;
    }

    private static boolean isDomain(String host) {
        return host.startsWith("[")
                ? IPV6_DOMAIN.matcher(host).matches()
                : host.length() <= MAX_DOMAIN_LENGTH && SpecValidator.isHost(host);
    }

    private RouteSet http(String source, int port, Request request, List<Problem> refusals) {
        Set<String> hosts = hosts(source, request, refusals);
        SortedSet<String> paths = new TreeSet<>();
        List<String> malformed = new ArrayList<>();
        for (String path : request.paths().isEmpty() ? List.of("/") : request.paths()) {
            String prefix = withoutTrailingSlash(path);
            if (PathPrefix.isPattern(path)) {
                // Treat the unsupported pattern /admin/* as /admin. If we ignored the pattern, requests for /admin
                // could go to another application that requires no login.
                prefix = PathPrefix.beforePattern(path);
            }
            if (!PATH.matcher(path).matches()) {
                malformed.add(path);
            } else if (!request.permitted() && (prefix.equals(CHALLENGES) || prefix.startsWith(CHALLENGES + "/"))) {
                refusals.add(RegistryProblem.PATH_RESERVED_FOR_ACME.of(source, printable(path)));
            } else {
                paths.add(prefix);
            }
        }
        if (!malformed.isEmpty()) {
            refusals.add(RegistryProblem.PATHS_INVALID.of(source, listed(malformed)));
        }
        return RouteSet.http(port, hosts, List.copyOf(paths));
    }

    private static String called(String host) {
        return host.equals(Claims.ANY_DOMAIN) ? "'any host'" : host;
    }

    /**
     * Removes trailing slashes from a path prefix. Prefixes match whole segments, so {@code /api/} and {@code /api} are
     * the same route.
     */
    private static String withoutTrailingSlash(String path) {
        int end = path.length();
        while (end > 1 && path.charAt(end - 1) == '/') {
            end--;
        }
        return path.substring(0, end);
    }

    /** Formats the first few names for safe use in a log line. */
    static String listed(List<String> names) {
        return listed(names, MAX_LISTED);
    }

    /** Joins up to {@code limit} names with commas for a message, and says how many more there are. */
    static String listed(List<String> names, int limit) {
        StringBuilder text = new StringBuilder();
        for (String name : names.subList(0, Math.min(limit, names.size()))) {
            text.append(text.isEmpty() ? "" : ", ").append(printable(name));
        }
        int rest = names.size() - limit;
        return rest > 0 ? text + " and " + rest + " more" : text.toString();
    }

    /** Sanitizes untrusted text for logging by restricting it to printable ASCII and truncating it to 64 characters. */
    static String printable(String text) {
        StringBuilder clean = new StringBuilder();
        for (int i = 0; i < Math.min(text.length(), 64); i++) {
            char c = text.charAt(i);
            clean.append(c >= ' ' && c < 0x7f ? c : '?');
        }
        return text.length() > 64 ? clean + "…" : clean.toString();
    }
}
