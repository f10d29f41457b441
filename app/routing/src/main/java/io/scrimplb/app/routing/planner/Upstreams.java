package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.EndpointOverride;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.PlainHttp;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.Capacity;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.HstsSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.PathPrefix;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Turns an application into the proxy's upstream: its endpoints, filters and health checks. */
final class Upstreams {

    /** The highest weight that the proxy accepts. */
    private static final int MAX_WEIGHT = 1_000;

    private static final Comparator<EndpointSpec> ENDPOINT_ORDER = Comparator.comparing(EndpointSpec::member)
            .thenComparing(endpoint -> endpoint.address().toString());

    /** The check that an application gets with {@code "health": {}}, which only opens a connection. */
    private static final Optional<HealthCheckSpec> CONNECT = ApplicationSettings.connectionCheck();

    /** The UDP ports of DNS, portmap, NTP, SNMP, LDAP, SSDP and memcached, which can amplify attacks (CISA TA14-017A). */
    private static final Set<Integer> AMPLIFIERS = Set.of(53, 111, 123, 161, 389, 1900, 11211);

    private final RegistryPolicy policy;
    private final EndpointAddressRules addresses;
    private final Listeners listeners;
    private final Findings findings;

    private final Set<String> withMaintenanceList = new HashSet<>();

    Upstreams(PlanSettings settings, Listeners listeners, Findings findings) {
        this.policy = settings.policy();
        this.addresses = settings.addresses();
        this.listeners = listeners;
        this.findings = findings;
    }

    /** @param maintenance empty unless the application is offline for maintenance */
    UpstreamSpec build(MergedApplication application, Optional<MaintenanceSpec> maintenance) {
        Candidate first = application.first();
        ApplicationProtocol protocol = first.application().protocol();

        ConnectionTerms connection = connection(first);
        List<FilterSpec> filters = filters(first, maintenance);
        connection.hsts().ifPresent(filters::add);
        if (protocol.takesWholePort() && filters.stream().noneMatch(AllowSpec.class::isInstance)) {
            application.members().forEach(this::reportOpenPort);
        }

        if (usesResources(first.settings().balance())) {
            reportUnknownResources(application);
        }
        EndpointPolicy endpointPolicy = first.settings().endpointPolicy();
        // No backend process watches the server of a lease, so only a check can notice that it has failed.
        if (endpointPolicy.check().isEmpty()
                && application.members().stream()
                        .anyMatch(member -> member.source().kind() == Source.Kind.LEASE)) {
            endpointPolicy = endpointPolicy.with(CONNECT);
        }
        List<String> hosts = first.hosts();
        int port = first.routes().get(0).port();
        endpointPolicy = endpointPolicy(endpointPolicy, protocol)
                .with(new SiteSpec(checkedHost(hosts), port, listeners.isEncrypted(port)));

        // Only HTTP can show a maintenance page.
        boolean disabled = !protocol.isHttp()
                && maintenance.filter(spec -> spec.allowed().isEmpty()).isPresent();
        return new UpstreamSpec(
                first.name(),
                first.settings().balance(),
                endpoints(application, endpointPolicy, disabled),
                connection.toSpec(protocol, exactDomain(hosts), filters),
                endpointPolicy,
                first.settings().queue().withStarting(isStarting(application)),
                filters,
                application.rollout().plan().split());
    }

    private static boolean isStarting(MergedApplication application) {
        return application.members().stream().anyMatch(Candidate::isStarting);
    }

    private static boolean usesResources(BalancePolicy policy) {
        return (policy instanceof BalancePolicy.Sticky sticky ? sticky.first() : policy)
                instanceof BalancePolicy.DominantResource;
    }

    private static Optional<Capacity> capacity(Candidate member) {
        return Optional.ofNullable(member.application().endpoint()).map(NamedEndpoint::capacity);
    }

    private void reportUnknownResources(MergedApplication application) {
        if (application.members().stream()
                        .mapToInt(member -> member.endpoints().size())
                        .sum()
                > 1) {
            application.members().stream()
                    .filter(member -> member.source().kind() != Source.Kind.MEMBER
                            && capacity(member).isEmpty())
                    .findFirst()
                    .ifPresent(member -> findings.add(
                            member.definition(),
                            RegistryProblem.RESOURCES_UNKNOWN.of(
                                    arg("source", member.definition().place()))));
        }
    }

    /** See {@link Plan#hasMaintenanceList}. */
    boolean hasMaintenanceList(String name) {
        return withMaintenanceList.contains(name);
    }

    private List<FilterSpec> filters(Candidate first, Optional<MaintenanceSpec> maintenance) {
        ApplicationProtocol protocol = first.application().protocol();
        List<FilterSpec> filters = new ArrayList<>(first.settings().filters());
        filters.removeIf(PlainHttp.WANTED::equals);
        if (first.isChild()) {
            // The child runs the application's filters, so only the child can tell who may get a stored response.
            filters.removeIf(filter -> filter.unconditional() instanceof CacheSpec);
        }
        if (protocol.isHttp()) {
            maintenance.ifPresent(spec -> filters.add(afterAccessControl(filters), spec));
        } else {
            // Default filters that need HTTP do not apply. A default login stays for TLS passthrough, so that the
            // proxy closes the connections instead of serving a domain without it.
            policy.claims().defaults().settings().filters().stream()
                    .filter(common -> protocol.takesWholePort()
                            ? !(common.unconditional() instanceof ClientListSpec)
                            : !common.appliesToConnections())
                    .forEach(filters::remove);
            maintenance.filter(spec -> !spec.allowed().isEmpty()).ifPresent(spec -> {
                filters.add(0, new AllowSpec(spec.allowed()));
                withMaintenanceList.add(first.name());
            });
        }
        filters.replaceAll(filter ->
                filter.map(inner -> inner instanceof RewriteSpec rewrite ? rewrite.orWith(paths(first)) : inner));
        return filters;
    }

    private static List<String> paths(Candidate candidate) {
        return candidate.routes().stream()
                .map(Route::path)
                .filter(path -> PathPrefix.fault(path) == null)
                .distinct()
                .sorted()
                .toList();
    }

    /** Only the clients who may use an application see its maintenance page. */
    private static int afterAccessControl(List<FilterSpec> filters) {
        int index = filters.size();
        while (index > 0 && filters.get(index - 1).protection() != FilterSpec.Protection.ACCESS) {
            index--;
        }
        return index;
    }

    /** A backend may force HTTPS on subdomains only if it would be allowed to serve them. */
    private ConnectionTerms connection(Candidate first) {
        ConnectionTerms terms = first.connection();
        Source source = first.source();
        if (source.kind() == Source.Kind.STATIC
                || terms.hsts().filter(HstsSpec::includeSubDomains).isEmpty()
                || first.hosts().stream().allMatch(host -> allowsSubdomains(source, host))) {
            return terms;
        }
        findings.add(
                first.definition(), RegistryProblem.HSTS_SUBDOMAINS_NOT_ALLOWED.of(arg("source", source.handle())));
        return terms.withoutSubdomains();
    }

    private boolean allowsSubdomains(Source source, String host) {
        String below = host.startsWith("*.") ? host : "*." + host;
        return !host.equals(Claims.ANY_DOMAIN)
                && policy.claims().allowsDomain(below)
                && source.claims().allowsDomain(below);
    }

    private List<EndpointSpec> endpoints(
            MergedApplication application, EndpointPolicy endpointPolicy, boolean disabled) {
        // The weight of a child load balancer is the sum of its endpoints' weights, and can exceed the maximum.
        int largest = MAX_WEIGHT;
        for (Candidate member : application.members()) {
            for (InetSocketAddress address : member.endpoints()) {
                largest = Math.max(largest, weight(member, address));
            }
        }
        SortedSet<EndpointSpec> endpoints = new TreeSet<>(ENDPOINT_ORDER);
        for (Candidate member : application.members()) {
            for (InetSocketAddress address : member.endpoints()) {
                if (isOwnListener(address, member.application().protocol())) {
                    findings.add(
                            member.definition(),
                            RegistryProblem.ENDPOINT_IS_LISTENER.of(
                                    arg("source", member.source().handle()), arg("port", address.getPort())));
                } else {
                    int weight = weight(member, address);
                    int scaled =
                            weight == 0 ? 0 : (int) Math.max(1, Math.round((double) weight * MAX_WEIGHT / largest));
                    endpoints.add(endpoint(
                            member,
                            address,
                            scaled,
                            disabled ? AdminState.DISABLED : state(member, address),
                            endpointPolicy,
                            application.first().isCached() ? instance(member.application()) : ""));
                }
            }
        }
        return List.copyOf(endpoints);
    }

    private boolean isOwnListener(InetSocketAddress address, ApplicationProtocol protocol) {
        return listeners
                .find(ListenPort.of(address.getPort(), protocol))
                .filter(listener -> addresses.isBoundAt(listener.addresses(), address))
                .isPresent();
    }

    private static EndpointSpec endpoint(
            Candidate member,
            InetSocketAddress address,
            int weight,
            AdminState state,
            EndpointPolicy common,
            String instance) {
        Application application = member.application();
        Source source = member.source();
        Optional<Branch> branch = Optional.ofNullable(application.branch());
        // An endpoint keeps its own check, because a new release may have moved /health.
        Optional<HealthCheckSpec> ownCheck = endpointPolicy(member.settings().endpointPolicy(), application.protocol())
                .check()
                .filter(check -> branch.isEmpty() && !common.check().equals(Optional.of(check)));
        return new EndpointSpec(
                source.handle(),
                address,
                weight,
                source.presence() == Source.Presence.SUSPECTED
                        || branch.filter(child -> child.state() == Branch.State.DOUBTED)
                                .isPresent(),
                source.presence() == Source.Presence.LEAVING,
                state,
                member.version().text(),
                branch.map(child ->
                        new ChildSpec(child.endpoints(), child.path().size(), child.state() != Branch.State.STOPPED)),
                ownCheck,
                endpointName(member),
                content(application.options()),
                application.isUnhealthy(),
                capacity(member),
                instance);
    }

    /**
     * Tells apart the programs that follow each other at one address. A container has the time of its creation. The time
     * of a file is left out, because it also changes when the file is saved unchanged, or for another application.
     */
    private static String instance(Application application) {
        String announced = application.options().instance();
        return application.isContainer() ? application.origin().timeMillis() + "/" + announced : announced;
    }

    static String endpointName(Candidate member) {
        return member.source().kind() == Source.Kind.STATIC
                ? ""
                : member.application().endpointName();
    }

    /** Returns an endpoint's weight before scaling. */
    int weight(Candidate member, InetSocketAddress address) {
        Branch branch = member.application().branch();
        return override(member, address)
                .weight()
                .orElse(branch == null ? member.application().weight() : branch.weight());
    }

    /** Returns whether the operator has drained or disabled an endpoint or its machine. */
    AdminState state(Candidate member, InetSocketAddress address) {
        Source source = member.source();
        AdminState ofMachine = source.kind() == Source.Kind.MEMBER
                ? policy.shared().member(source.machine(), source.handle())
                : AdminState.ENABLED;
        return override(member, address).state().or(ofMachine);
    }

    private EndpointOverride override(Candidate member, InetSocketAddress address) {
        SharedConfig.ApplicationOverride override = policy.shared().application(member.name());
        return override.endpoints().isEmpty() ? EndpointOverride.NONE : override.endpoint(AddressText.of(address));
    }

    private void reportOpenPort(Candidate member) {
        ListenPort port = ListenPort.of(member.routes().get(0));
        for (InetSocketAddress endpoint : member.endpoints()) {
            if (port.udp() && (AMPLIFIERS.contains(port.number()) || AMPLIFIERS.contains(endpoint.getPort()))) {
                findings.add(member.definition(), RegistryProblem.UDP_PORT_MAY_AMPLIFY.of(arg("port", port)));
            }
        }
    }

    /** Adapts a health check to a protocol. Without HTTP it only opens a connection, and UDP has no check. */
    static EndpointPolicy endpointPolicy(EndpointPolicy wanted, ApplicationProtocol protocol) {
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

    /** Returns the first domain that is neither a wildcard nor an IPv6 address. */
    static Optional<String> exactDomain(List<String> domains) {
        return domains.stream()
                .filter(host -> !host.startsWith("*") && !host.startsWith("["))
                .findFirst();
    }

    /** Returns the host for health checks: the first exact domain, or else a name that matches the first wildcard. */
    static Optional<String> checkedHost(List<String> domains) {
        return exactDomain(domains)
                .or(() -> domains.stream()
                        .filter(host -> host.startsWith("*."))
                        .findFirst()
                        .map(host -> "www" + host.substring(1)));
    }

    static Optional<LocalContent> content(ApplicationOptions options) {
        return Optional.ofNullable(options.content())
                .map(content -> new LocalContent(
                        content.id(),
                        content.substitutes(),
                        Optional.ofNullable(content.rewrites()).map(Upstreams::rewrites),
                        content.scripts()));
    }

    private static LocalContent.Rewrites rewrites(ApplicationOptions.Rewrites announced) {
        return new LocalContent.Rewrites(
                announced.replacements().stream()
                        .map(replacement -> new LocalContent.Replacement(
                                replacement.from(), replacement.to(), replacement.ofAllPaths()))
                        .toList(),
                announced.complete());
    }
}
