package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.PathPrefix;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Accepts or refuses each definition as a whole, without looking at any other definition. */
final class Admission {

    /** The path prefix that CAs use to validate domains (RFC 8555, 8.3). */
    private static final String CHALLENGES = "/.well-known/acme-challenge/";

    private static final Set<String> LOCAL_HOSTS = Set.of("localhost", "127.0.0.1");

    /**
     * A refused definition.
     *
     * @param routes the requested routes that its source is allowed to use
     */
    record Refusal(Definition definition, List<Route> routes) {}

    private final PlanSettings settings;
    private final ClaimPolicy policy;
    private final Findings findings;
    private final List<Candidate> accepted = new ArrayList<>();
    private final List<Refusal> refused = new ArrayList<>();

    Admission(PlanSettings settings, Findings findings) {
        this.settings = settings;
        this.policy = settings.policy().claims();
        this.findings = findings;
    }

    List<Candidate> accepted() {
        return accepted;
    }

    List<Refusal> refused() {
        return refused;
    }

    void judge(Definition announced) {
        Definition definition = withLimitsBehindChild(announced);
        Application application = definition.application();
        Branch branch = application.branch();
        // As in BGP (RFC 4271, 9.1.2), an announcement that has already passed through this cluster reveals a loop.
        if (branch != null && !Collections.disjoint(branch.path(), settings.ownCluster())) {
            String loop = branch.path().stream()
                    .dropWhile(name -> !settings.ownCluster().contains(name))
                    .collect(Collectors.joining(" > "));
            findings.add(
                    definition,
                    RegistryProblem.TREE_LOOP.of(
                            arg("source", definition.source().handle()), arg("path", loop)));
            return;
        }

        List<Problem> faults = new ArrayList<>();
        List<Route> routes = routes(definition, faults);
        if (application.isClosed()) {
            // The source could not parse this definition, and reports the reason itself.
            refused.add(new Refusal(definition, routes));
            return;
        }
        List<InetSocketAddress> addresses = addresses(definition, faults);
        Optional<ApplicationSettings> effective = effectiveSettings(definition, faults);
        Optional<ConnectionTerms> connection = connection(definition, faults);
        if (definition.source().isLimited()) {
            checkLimitedSource(definition, addresses, faults);
        }
        if (!faults.isEmpty()) {
            faults.forEach(fault -> findings.add(definition, fault));
            refused.add(new Refusal(definition, routes));
            return;
        }
        accepted.add(new Candidate(
                definition,
                routes,
                ApplicationVersion.of(application.name(), application.version()),
                effective.orElseThrow(),
                connection.orElseThrow(),
                addresses,
                usable(definition, addresses),
                accessHashes(application, policy.defaults()),
                Offer.of(definition, settings.policy()),
                saysPublic(application)));
    }

    /** Returns the requested routes that a definition's source is allowed to use, without judging the definition. */
    List<Route> routesOf(Definition definition) {
        return routes(withLimitsBehindChild(definition), new ArrayList<>());
    }

    private boolean saysPublic(Application application) {
        Branch branch = application.branch();
        return SettingsSchema.saysPublic(policy.defaults().withoutDefaults(application))
                || (branch != null
                        && branch.access().filter(Branch.Access::isPublic).isPresent());
    }

    /** A limited backend gains no rights from the credential of the child load balancer to which it is attached. */
    private Definition withLimitsBehindChild(Definition definition) {
        Application application = definition.application();
        Branch branch = application.branch();
        if (branch == null || !branch.limited() || definition.source().isLimited()) {
            return definition;
        }
        boolean anyHost = application.domains().isEmpty();
        PortRange ports = anyHost
                ? PortRange.of(Objects.requireNonNullElse(application.listenPort(), policy.defaultListenPort()))
                : PortRange.ALL;
        return new Definition(
                application, definition.source().withClaims(new Claims(application.domains(), List.of(ports))));
    }

    private List<Route> routes(Definition definition, List<Problem> faults) {
        Application application = definition.application();
        ApplicationProtocol protocol = application.protocol();
        int asked = Objects.requireNonNullElse(
                application.listenPort(),
                protocol == ApplicationProtocol.TLS ? policy.tls().httpsPort() : policy.defaultListenPort());
        int port = !protocol.takesWholePort() && policy.tls().movesToHttps(asked)
                ? policy.tls().httpsPort()
                : asked;
        Optional<Problem> fault = portFault(definition.source(), protocol, port);
        if (fault.isPresent()) {
            faults.add(
                    asked == port
                            ? fault.get()
                            : fault.get().withCause(RegistryProblem.LISTEN_PORT_REDIRECTS.of(arg("port", asked))));
            return List.of();
        }
        if (protocol.takesWholePort()) {
            return List.of(Route.wholePort(port, !protocol.usesTcp()));
        }
        if (protocol == ApplicationProtocol.TLS && application.domains().isEmpty()) {
            faults.add(RegistryProblem.DOMAINS_MISSING.of(
                    arg("source", definition.source().handle())));
            return List.of();
        }
        Route.Kind kind = protocol.isHttp() ? Route.Kind.HTTP : Route.Kind.PASSTHROUGH;
        List<String> paths = paths(definition, faults);
        Set<Route> routes = new LinkedHashSet<>();
        for (String host : hosts(definition, faults)) {
            paths.forEach(path -> routes.add(new Route(kind, port, host, path)));
        }
        return List.copyOf(routes);
    }

    private Optional<Problem> portFault(Source source, ApplicationProtocol protocol, int port) {
        Claims claims = source.claims();
        if (source.kind() != Source.Kind.STATIC && !policy.allowsPort(claims, port)) {
            return Optional.of(
                    RegistryProblem.LISTEN_PORT_NOT_ALLOWED.of(arg("source", source.handle()), arg("port", port)));
        }
        if (!claims.allowsPort(port)) {
            return Optional.of(RegistryProblem.LISTEN_PORT_NOT_IN_TOKEN.of(
                    arg("source", source.handle()),
                    arg("port", port),
                    arg("allowed", Findings.listed(claims.ports()))));
        }
        if (protocol.takesWholePort() && !claims.allowsWholePort(port)) {
            RegistryProblem code = claims.namesPorts()
                    ? RegistryProblem.WHOLE_PORT_IS_SHARED
                    : RegistryProblem.WHOLE_PORT_NOT_IN_TOKEN;
            return Optional.of(code.of(
                    arg("source", source.handle()),
                    arg("protocol", protocol.label()),
                    arg("port", port),
                    arg("domains", Findings.listed(claims.domains()))));
        }
        return Optional.empty();
    }

    private List<String> hosts(Definition definition, List<Problem> faults) {
        Source source = definition.source();
        List<String> domains = definition.application().domains();
        List<String> hosts = new ArrayList<>();
        List<String> forbidden = new ArrayList<>();
        List<String> beyondCredential = new ArrayList<>();
        for (String host : domains.isEmpty() ? List.of(Claims.ANY_DOMAIN) : domains) {
            String shown = host.equals(Claims.ANY_DOMAIN) ? "'any host'" : host;
            Optional<LoginConfig> login =
                    source.isLimited() ? findLogin(config -> config.hosts().contains(host)) : Optional.empty();
            if (source.kind() != Source.Kind.STATIC && !policy.allowsDomain(host)) {
                forbidden.add(shown);
            } else if (!source.claims().allowsDomain(host)) {
                beyondCredential.add(shown);
            } else if (login.isPresent()) {
                faults.add(RegistryProblem.RESERVED_FOR_LOGIN.of(
                        arg("source", source.handle()),
                        arg("claim", host),
                        arg("login", login.get().name())));
            } else {
                hosts.add(host);
            }
        }
        if (!forbidden.isEmpty()) {
            faults.add(RegistryProblem.DOMAINS_NOT_ALLOWED.of(
                    arg("source", source.handle()), arg("domains", Findings.listed(forbidden))));
        }
        if (!beyondCredential.isEmpty()) {
            faults.add(RegistryProblem.DOMAINS_NOT_IN_TOKEN.of(
                    arg("source", source.handle()),
                    arg("domains", Findings.listed(beyondCredential)),
                    arg("allowed", Findings.listed(source.claims().domains()))));
        }
        return hosts;
    }

    private static List<String> paths(Definition definition, List<Problem> faults) {
        Source source = definition.source();
        List<String> written = definition.application().paths();
        List<String> paths = new ArrayList<>();
        for (String path : written.isEmpty() ? List.of("/") : written) {
            String prefix = withoutTrailingSlash(path);
            if (PathPrefix.isPattern(path)) {
                prefix = PathPrefix.beforePattern(path);
                faults.add(RegistryProblem.PATH_IS_PATTERN.of(
                        arg("source", source.handle()),
                        arg("pattern", QuotedText.line(path)),
                        arg("prefix", QuotedText.line(prefix))));
            }
            if (source.kind() != Source.Kind.STATIC && (prefix + '/').startsWith(CHALLENGES)) {
                faults.add(RegistryProblem.PATH_RESERVED_FOR_ACME.of(
                        arg("source", source.handle()), arg("path", QuotedText.line(path))));
            } else {
                paths.add(prefix);
            }
        }
        return paths;
    }

    /** Prefixes match whole segments, so {@code /api/} and {@code /api} are the same route. */
    static String withoutTrailingSlash(String path) {
        int end = path.length();
        while (end > 1 && path.charAt(end - 1) == '/') {
            end--;
        }
        return path.substring(0, end);
    }

    private List<InetSocketAddress> addresses(Definition definition, List<Problem> faults) {
        Application application = definition.application();
        Source source = definition.source();
        if (source.kind() == Source.Kind.STATIC) {
            // A failed lookup is an outage of one endpoint, not an error in the definition.
            definition.addresses().stream()
                    .filter(InetSocketAddress::isUnresolved)
                    .forEach(address -> findings.add(
                            definition,
                            RegistryProblem.STATIC_ADDRESS_UNRESOLVED.of(arg("host", address.getHostString()))));
            return definition.addresses().stream()
                    .filter(address -> !address.isUnresolved())
                    .toList();
        }
        if (!application.hasPort()) {
            return List.of();
        }
        EndpointAddressRules.Verdict verdict = settings.addresses().check(source, application);
        if (verdict.refusal() != null) {
            Problem fault = application.host() != null
                    ? RegistryProblem.ENDPOINT_ADDRESS_REFUSED.of(arg("source", source.handle()))
                    : RegistryProblem.ADDRESS_REFUSED.of(
                            arg("source", source.handle()),
                            arg("setting", source.kind() == Source.Kind.LEASE ? "address" : "advertise-address"));
            faults.add(fault.withCause(verdict.refusal()));
        }
        return Stream.ofNullable(verdict.address()).toList();
    }

    private List<InetSocketAddress> usable(Definition definition, List<InetSocketAddress> addresses) {
        boolean tcp = definition.application().protocol().usesTcp();
        return switch (definition.source().presence()) {
            case PRESENT, SUSPECTED, LEAVING -> addresses;
            // Nobody would tell us when the engine gives an address on a container network to another container.
            case ABSENT ->
                addresses.stream()
                        .filter(address -> !definition.application().isOnContainerNetwork())
                        .filter(address -> !(tcp && settings.unreachable().contains(address)))
                        .toList();
            case LOST, REMEMBERED -> List.of();
        };
    }

    private Optional<ApplicationSettings> effectiveSettings(Definition definition, List<Problem> faults) {
        Application application = definition.application();
        Source source = definition.source();
        Optional<ApplicationSettings> effective = policy.defaults().of(application);
        boolean hasTarget =
                source.kind() == Source.Kind.STATIC || application.hasPort() || application.endpoint() != null;
        if (effective.isEmpty()) {
            faults.add(RegistryProblem.FILTERS_INVALID.of(arg("source", source.handle())));
        } else if (!hasTarget && effective.get().filters().stream().noneMatch(RespondSpec.class::isInstance)) {
            faults.add(RegistryProblem.APPLICATION_PORT_MISSING.of(arg("source", source.handle())));
        }
        return effective;
    }

    private static Optional<ConnectionTerms> connection(Definition definition, List<Problem> faults) {
        try {
            return Optional.of(ConnectionTerms.of(definition.application().options()));
        } catch (PemException e) {
            faults.add(RegistryProblem.BACKEND_CA_INVALID.of(
                    arg("source", definition.source().handle()), arg("error", String.valueOf(e.getMessage()))));
            return Optional.empty();
        }
    }

    /** Refuses what would let a limited credential reach beyond its domains. */
    private void checkLimitedSource(Definition definition, List<InetSocketAddress> addresses, List<Problem> faults) {
        Source source = definition.source();
        String name = definition.application().name();
        findLogin(login -> login.isServedBy(name))
                .ifPresent(login -> faults.add(RegistryProblem.RESERVED_FOR_LOGIN.of(
                        arg("source", source.handle()), arg("claim", "the name " + name), arg("login", login.name()))));

        List<FilterSpec> filters = policy.defaults().ownFilters(definition.application());
        if (!ClientListSpec.files(filters).isEmpty()) {
            faults.add(RegistryProblem.LIST_FILE_NOT_ALLOWED.of(arg("source", source.handle())));
        }

        // With another Host header, a request could reach other sites of a server that the backend shares.
        boolean ownMachine = addresses.stream()
                .map(InetSocketAddress::getAddress)
                .allMatch(address -> TunnelAddress.is(address) || address.isLoopbackAddress());
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof RewriteSpec rewrite
                    && !rewrite.host().isEmpty()) {
                String host = rewrite.hostWithoutPort();
                boolean allowed = LOCAL_HOSTS.contains(host)
                        ? ownMachine
                        : source.claims().allowsDomain(host) && policy.allowsDomain(host);
                if (!allowed) {
                    faults.add(RegistryProblem.REWRITE_HOST_NOT_ALLOWED.of(
                            arg("source", source.handle()), arg("host", host)));
                }
            }
        }
    }

    private Optional<LoginConfig> findLogin(Predicate<LoginConfig> condition) {
        return settings.policy().forwarding().logins().stream()
                .filter(condition)
                .findFirst();
    }

    static Set<String> accessHashes(Application application, ApplicationDefaults defaults) {
        Branch branch = application.branch();
        String own = defaults.guardedSettings(application).accessHash() + (branch == null ? "" : branch.accessHash());
        return Stream.of(own, defaults.overrideSettings(application.name()).accessHash())
                .filter(hash -> !hash.isEmpty())
                .collect(Collectors.toSet());
    }
}
