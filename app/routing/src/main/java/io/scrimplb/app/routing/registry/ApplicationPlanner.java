package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.app.routing.registry.ProblemFinder.Finding;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTimeouts;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds each application's status and upstream. The upstream consists of endpoints, filters and health checks. If an
 * application's inputs have not changed, the previous result is reused. Immutable.
 */
final class ApplicationPlanner {

    private static final Comparator<EndpointSpec> ENDPOINT_ORDER = Comparator.comparing(EndpointSpec::member)
            .thenComparing(endpoint -> endpoint.address().toString());

    /**
     * The default health check, which only opens a connection. It is what an application gets with {@code "health":
     * {}}.
     */
    private static final Optional<HealthCheckSpec> CONNECT = ApplicationDefaults.BUILT_IN
            .with("{\"health\": {}}", refusal -> {})
            .flatMap(settings -> settings.health().check());

    /**
     * The result of planning one application.
     *
     * @param upstream the endpoints and forwarding settings for the proxy, or null if the application has no routes
     * @param findings the application's problems, such as a skipped endpoint or a forbidden domain
     * @param ownSettings the settings written in the application's definition, without inherited defaults; null if
     *     there are none
     */
    record Planned(
            RegisteredApplication application,
            @Nullable UpstreamSpec upstream,
            List<Finding> findings,
            ApplicationStatus status,
            RegistryStatus.@Nullable OwnSettings ownSettings,
            long heapBytes) {}

    private final Sources sources;
    private final RegistryPolicy policy;
    private final EndpointAddressRules addresses;
    private final OperatorDecisions decisions;
    private final Map<ListenPort, ListenerSpec> listeners;
    private final Moment now;
    private final Set<String> suspected = new HashSet<>();
    private final Set<String> leaving = new HashSet<>();
    private final Map<String, EndpointStatus.Origin> origins = new HashMap<>();

    /**
     * The inputs shared by all applications, such as the listeners. If any of them changes, every cached plan must be
     * recomputed.
     */
    private final List<Object> commonInputs;

    ApplicationPlanner(
            Sources sources,
            PlanPolicy policy,
            OperatorDecisions decisions,
            Map<ListenPort, ListenerSpec> listeners,
            Moment now) {
        this.sources = sources;
        this.policy = policy.operator();
        this.addresses = policy.addresses();
        this.decisions = decisions;
        this.listeners = listeners;
        this.now = now;
        for (MemberSource known : sources.present()) {
            if (known.suspected()) {
                suspected.add(known.handle());
            }
            if (known.saidGoodbye()) {
                leaving.add(known.handle());
            }
        }
        sources.members()
                .forEach(known -> origins.put(known.handle(), new EndpointStatus.Origin(known.name(), "", "")));
        commonInputs = List.of(
                listeners,
                suspected,
                leaving,
                addresses.local(),
                decisions.members(),
                decisions.maintenanceEnd(),
                now.startedAt());
    }

    /**
     * Returns the cached {@code results} that are still valid. Reconfiguring one application invalidates only its own
     * result. A global change, such as a new listener, invalidates them all.
     *
     * @param other the planner that computed {@code results}
     */
    List<Planned> reusable(ApplicationPlanner other, List<Planned> results) {
        Set<String> reconfigured = policy.differences(other.policy).orElse(null);
        if (reconfigured == null || !commonInputs.equals(other.commonInputs)) {
            return List.of();
        }
        return reconfigured.isEmpty()
                ? results
                : results.stream()
                        .filter(result ->
                                !reconfigured.contains(result.application().name()))
                        .toList();
    }

    /**
     * Plans all applications and returns the results sorted by name.
     *
     * @param memo the results that can be reused from the previous plan, also sorted by name; see {@link #reusable}
     */
    List<Planned> planAll(ApplicationTable table, AssignedRoutes assigned, List<Planned> memo) {
        List<Planned> results = new ArrayList<>(table.applications().size());
        int index = 0;
        for (RegisteredApplication application : table.applications().values()) {
            String name = application.name();
            Planned known = null;
            while (known == null && index < memo.size()) {
                Planned candidate = memo.get(index);
                if (candidate.application() == application) {
                    known = candidate;
                } else if (candidate.application().name().compareTo(name) > 0) {
                    break;
                }
                index++;
            }
            RouteList routes = assigned.of(name);
            boolean unchanged = known != null && known.status().routes() == routes;
            results.add(
                    unchanged ? known : plan(application, routes, table.quota().cost()));
        }
        return results;
    }

    private Planned plan(RegisteredApplication application, RouteList routes, ApplicationCost cost) {
        List<Finding> findings = new ArrayList<>();
        UpstreamSpec upstream = routes.isEmpty() ? null : upstream(application, routes.hosts(), findings);
        ProblemFinder.checkOffers(application, findings);
        Offer decisive = application.decisiveOffer().orElse(null);
        String written = decisive == null ? null : decisive.terms().written();
        return new Planned(
                application,
                upstream,
                List.copyOf(findings),
                status(application, routes),
                decisive == null || written == null ? null : new RegistryStatus.OwnSettings(decisive.source(), written),
                application.bytes(cost));
    }

    private ApplicationStatus status(RegisteredApplication application, RouteList routes) {
        List<EndpointStatus> endpoints = new ArrayList<>();
        for (Offer offer : application.servingOffers()) {
            String version = offer.terms().version().text();
            String name = offer.terms().endpointName();
            String definedIn = offer.terms().definedIn();
            if (offer.onlyResponds()) {
                endpoints.add(new EndpointStatus(
                        offer.source(),
                        EndpointStatus.RESPONDS,
                        offer.terms().weight(),
                        null,
                        false,
                        0,
                        Map.of(),
                        "",
                        EndpointStatus.Origin.NONE.withDefinedIn(definedIn),
                        null));
            }
            for (InetSocketAddress endpoint : offer.endpoints()) {
                endpoints.add(new EndpointStatus(
                        offer.source(),
                        AddressText.of(endpoint),
                        decisions.weight(application.name(), offer, endpoint),
                        version.isEmpty() ? null : version,
                        suspected.contains(offer.source()) || leaving.contains(offer.source()),
                        0,
                        Map.of(),
                        name.equals(Integer.toString(endpoint.getPort())) ? "" : name,
                        origins.getOrDefault(offer.source(), EndpointStatus.Origin.NONE)
                                .withDefinedIn(definedIn),
                        endpoint));
            }
        }
        endpoints.sort(Comparator.comparing(EndpointStatus::member).thenComparing(EndpointStatus::address));
        ApplicationProtocol protocol = application.protocol();
        Optional<Uptime> forgotten =
                application.rememberedUntil(policy.retention().rememberFor());
        return new ApplicationStatus(
                application.name(),
                protocol == null ? null : protocol.label(),
                routes,
                endpoints,
                endpoints.isEmpty() ? forgotten.map(now::toDate).orElse(null) : null,
                0,
                application.rollout().status());
    }

    /** @param hosts the hosts whose HTTP requests are routed to the application */
    private UpstreamSpec upstream(RegisteredApplication application, Set<String> hosts, List<Finding> findings) {

        ApplicationProtocol protocol = Objects.requireNonNullElse(application.protocol(), ApplicationProtocol.HTTP);
        boolean http = protocol.isHttp();
        Optional<MaintenanceSpec> maintenance = decisions.maintenance(application.name());
        List<EndpointSpec> endpoints = new ArrayList<>();
        List<Offer> serving = application.servingOffers();
        Optional<Offer> decisive = application.decisiveOffer();
        ApplicationSettings settings = decisive.flatMap(offer -> offer.terms().settings())
                .or(() -> policy.claims().operatorSettings(application.name()))
                .orElse(policy.claims().defaults().settings());
        List<FilterSpec> inForce = application
                .filters()
                .orElseGet(() -> ApplicationFilters.remembered(
                        application.lastFilters().orElse(settings.filters()), settings.filters()));
        // Do not queue requests until we know the application's filters. A queued request is not filtered again, so it
        // could skip a login that we learn about later.
        QueueSpec queue = application.lastFilters().isPresent()
                ? settings.queue()
                : settings.queue().withoutWaiting();
        HealthSpec health = health(checked(application, settings.health()), protocol);
        double scale = weightScale(application.name(), serving);
        for (Offer offer : serving) {
            Branch branch = offer.terms().branch();
            // A backend may override the application's health check, for example when a new release moves /health. The
            // trust check keeps a tenant from overriding the operator's health check.
            Optional<HealthCheckSpec> ownCheck = offer.terms()
                    .settings()
                    .flatMap(own -> health(own.health(), protocol).check())
                    .filter(own -> !offer.isChild() && !health.check().equals(Optional.of(own)))
                    .filter(own -> settings.health().check().isEmpty()
                            || application.mostTrusted().contains(offer));
            for (InetSocketAddress endpoint : offer.endpoints()) {
                ListenerSpec listener = listenerAt(ListenPort.of(endpoint.getPort(), protocol));
                if (listener != null && addresses.isBoundAt(listener.address(), endpoint)) {
                    // Skip an endpoint that is one of the load balancer's own listeners. The load balancer would
                    // otherwise forward a request to itself until it ran out of connections.
                    findings.add(new Finding(RegistryProblem.ENDPOINT_IS_LISTENER.about(
                            application.name(), offer.source(), endpoint.getPort())));
                    continue;
                }
                int weight = decisions.weight(application.name(), offer, endpoint);
                endpoints.add(new EndpointSpec(
                        offer.source(),
                        endpoint,
                        weight == 0 ? 0 : (int) Math.max(1, Math.round(scale * weight)),
                        suspected.contains(offer.source())
                                || (branch != null && branch.state() == Branch.State.DOUBTED),
                        leaving.contains(offer.source()),
                        // A non-HTTP application cannot show a maintenance page. Disable its endpoints instead, unless
                        // some clients are exempt from the maintenance.
                        !http
                                        && maintenance
                                                .filter(spec -> spec.allowed().isEmpty())
                                                .isPresent()
                                ? AdminState.DISABLED
                                : decisions.state(application.name(), offer, endpoint),
                        offer.terms().version().text(),
                        Optional.ofNullable(branch).map(ApplicationPlanner::child),
                        ownCheck,
                        offer.terms().endpointName(),
                        offer.terms().content()));
            }
        }
        endpoints.sort(ENDPOINT_ORDER);

        ConnectionTerms terms = decisive.map(offer -> terms(application, offer, hosts, findings))
                .orElse(ConnectionTerms.DEFAULT);
        Optional<String> domain = decisive.flatMap(Offer::firstDomain);
        List<FilterSpec> filters = new ArrayList<>(inForce);
        filters.removeIf(PlainHttp.WANTED::equals);
        if (http) {
            maintenance.ifPresent(spec -> filters.add(afterAccessControl(filters), spec));
        } else {
            // Drop the default HTTP filters, because they cannot work on a non-HTTP application. However, a tenant must
            // not escape the operator's login by choosing TLS passthrough. In that case we keep "auth", which makes the
            // proxy reject the application.
            policy.claims().defaults().settings().filters().stream()
                    .filter(common ->
                            !common.judgesConnections() || (protocol.takesWholePort() && AuthSpec.isAuth(common)))
                    .forEach(filters::remove);
            maintenance
                    .filter(spec -> !spec.allowed().isEmpty())
                    .ifPresent(spec -> filters.add(0, new AllowSpec(spec.allowed())));
        }
        terms.hsts().ifPresent(filters::add);
        filters.replaceAll(filter -> filter.map(each -> boundTo(application, each)));
        return new UpstreamSpec(
                application.name(),
                settings.balance(),
                endpoints,
                terms.toSpec(protocol, domain, filters),
                health.with(decisive.map(offer -> site(offer.routes())).orElse(SiteSpec.UNKNOWN))
                        .with(decisive.map(offer -> timeoutsOf(offer.terms().settings()))
                                .orElse(health.timeouts())),
                queue,
                filters,
                application.plan().split());
    }

    /**
     * Returns the listener on a TCP or UDP port, or null if there is none. If HTTP/3 is enabled, an HTTPS listener is
     * returned for both its TCP port and the UDP port with the same number.
     */
    private @Nullable ListenerSpec listenerAt(ListenPort port) {
        return policy.claims().tls().http3()
                        && listeners.get(ListenPort.tcp(port.number())) instanceof HttpListenerSpec http
                        && http.tls()
                ? http
                : listeners.get(port);
    }

    /**
     * Completes a filter with facts about its application. Compression and rate limits need to know the tenant, and
     * rewrites need to know the application's paths.
     */
    private static FilterSpec boundTo(RegisteredApplication application, FilterSpec filter) {
        if (filter instanceof RewriteSpec rewrite) {
            return rewrite.orWith(application.paths());
        }
        return filter;
    }

    private SiteSpec site(RouteSet routes) {
        boolean secure = listeners.get(routes.listenPort()) instanceof HttpListenerSpec http && http.tls();
        return new SiteSpec(checkedHost(routes.hosts()), routes.port(), secure);
    }

    /** Returns the host for health checks: the first exact domain, or else a name matching the first wildcard. */
    static Optional<String> checkedHost(Collection<String> domains) {
        return domains.stream()
                .filter(host -> !host.startsWith("*") && !host.startsWith("["))
                .findFirst()
                .or(() -> domains.stream()
                        .filter(host -> host.startsWith("*."))
                        .findFirst()
                        .map(host -> "www" + host.substring(1)));
    }

    private static ChildSpec child(Branch branch) {
        return new ChildSpec(branch.endpoints(), branch.path().size(), branch.state() != Branch.State.STOPPED);
    }

    /**
     * Returns a scale factor that keeps all endpoint weights within the proxy's maximum. A child load balancer can
     * exceed the maximum, because its weight is the sum of its endpoints' weights.
     */
    private double weightScale(String application, List<Offer> serving) {
        int largest = OfferValidator.MAX_WEIGHT;
        for (Offer offer : serving) {
            if (offer.isChild() && !offer.endpoints().isEmpty()) {
                largest = Math.max(
                        largest,
                        decisions.weight(application, offer, offer.endpoints().get(0)));
            }
        }
        return (double) OfferValidator.MAX_WEIGHT / largest;
    }

    /**
     * Adds a default TCP health check where one is needed. Servers registered through the admin API have no backend
     * process to monitor them. Without a health check, their failure would go unnoticed.
     */
    private HealthSpec checked(RegisteredApplication application, HealthSpec wanted) {
        boolean needed = wanted.check().isEmpty()
                && application.offersInUse().stream()
                        .anyMatch(offer -> sources.get(offer.source()) instanceof Source.Lease);
        return needed ? wanted.with(CONNECT) : wanted;
    }

    /**
     * Adapts a health check to the application's protocol. An HTTP application keeps the check unchanged. For other
     * protocols over TCP, the check only opens a connection. For UDP, the check is removed.
     */
    static HealthSpec health(HealthSpec wanted, ApplicationProtocol protocol) {
        return wanted.with(wanted.check()
                .filter(check -> protocol.usesTcp())
                .map(check -> new HealthCheckSpec(
                        check.path().filter(path -> protocol.isHttp()),
                        check.host(),
                        check.expectedStatus(),
                        check.interval(),
                        check.timeout(),
                        check.up(),
                        check.down())));
    }

    /**
     * Returns the application's connection settings (TLS, PROXY protocol and HSTS).
     *
     * <p>A backend must not force HTTPS on someone else's subdomains. For example, {@code includeSubDomains} on
     * example.com is dropped unless the backend may claim {@code *.example.com}.
     *
     * @param decisive the application definition that supplies the settings
     */
    private ConnectionTerms terms(
            RegisteredApplication application, Offer decisive, Set<String> hosts, List<Finding> findings) {
        ConnectionTerms terms = decisive.terms().connection();
        if (decisive.isStatic()
                || terms.hsts().filter(HstsSpec::includeSubDomains).isEmpty()
                || (!hosts.isEmpty() && hosts.stream().allMatch(host -> mayClaimBelow(host, decisive)))) {
            return terms;
        }
        findings.add(
                new Finding(RegistryProblem.HSTS_SUBDOMAINS_NOT_ALLOWED.about(application.name(), decisive.source())));
        return terms.withoutSubdomains();
    }

    private boolean mayClaimBelow(String host, Offer offer) {
        String below = host.startsWith("*.") ? host : "*." + host;
        return !host.equals(Claims.ANY_DOMAIN)
                && policy.claims().allowsDomain(below)
                && offer.rights().allowsDomain(below);
    }

    /**
     * Returns the index after the last filter that controls access. The maintenance filter is inserted there, so that
     * only clients who may use the application see its maintenance page.
     */
    private static int afterAccessControl(List<FilterSpec> filters) {
        int index = filters.size();
        while (index > 0 && filters.get(index - 1).protection() != FilterSpec.Protection.ACCESS) {
            index--;
        }
        return index;
    }

    private static EndpointTimeouts timeoutsOf(Optional<ApplicationSettings> settings) {
        return settings.map(all -> all.health().timeouts()).orElse(EndpointTimeouts.NONE);
    }
}
