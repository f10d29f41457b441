package io.scrimplb.app.core.config;

import io.scrimplb.app.core.config.ConfigSection.Place;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that configuration values are consistent with each other and with the role of the process. Missing values are
 * ignored.
 */
public final class ConfigChecks {
    /** Maximum number of entries in a filter list. */
    private static final int MAX_FILTERS = 32;

    private static final int MAX_COMPATIBLE_WITH = 8;

    /** Maximum number of combinations of a domain and a path in one application. */
    private static final int MAX_ROUTES = 10_000;

    private static final String NOT_FOR_UDP = "does not work with protocol udp; remove it";

    private final ProblemList problems;

    public ConfigChecks(ProblemList problems) {
        this.problems = problems;
    }

    /**
     * Checks the whole configuration.
     *
     * @param role the role being started, or empty if the command starts none
     */
    void check(Values root, Optional<Role> role, ConfigSchema schema) {
        role.ifPresent(wanted -> checkRole(root, wanted));
        checkProvider(root, ScrimpSchema.PROVIDER, ScrimpSchema.PROVIDER_CONFIG);
        checkAdmin(root, role);
        new SecretChecks(problems).check(root, role);
        checkBindAddress(root, ScrimpSchema.BIND_ADDRESS, SecretChecks.isClosed(root));
        root.find(ScrimpSchema.ADVERTISE_ADDRESS)
                .filter(address -> address.isAnyLocalAddress() || address.isMulticastAddress())
                .ifPresent(address -> problems.add(
                        root,
                        ScrimpSchema.ADVERTISE_ADDRESS,
                        "other members cannot reach " + address.getHostAddress() + "; use an address of this machine"));
        root.find(ScrimpSchema.LOAD_BALANCER_CONFIG).ifPresent(values -> checkLoadBalancer(values, root, schema));
        checkSections(Place.BACKEND, root, schema);
        root.find(ScrimpSchema.BACKEND_CONFIG)
                .flatMap(backend -> backend.find(ScrimpSchema.APPLICATIONS))
                .ifPresent(this::checkApplications);
    }

    /**
     * Checks a list of applications. Entries with the same name are treated as endpoints of a single application, so
     * they must be compatible with each other.
     */
    void checkApplications(List<Values> applications) {
        checkApplications(applications, ApplicationSchema.APPLICATION_PORT);
    }

    /** @param usualTarget the key to ask for if an application has no target */
    void checkApplications(List<Values> applications, Key<?> usualTarget) {
        for (Values application : applications) {
            checkTarget(application, usualTarget);
            checkApplication(application);
            SleepSchema.check(application, problems);
        }
        if (applications.size() > 1 && problems.isEmpty()) {
            Map<String, List<ApplicationDirectory.Located>> byName = new HashMap<>();
            applications.stream()
                    .flatMap(
                            values -> ApplicationDirectory.Located.of(values, AllowedDirs.ANY, Origin.UNKNOWN).stream())
                    .forEach(one -> one.joinTo(byName).ifPresent(why -> problems.add(one.origin(), one.path(), why)));
        }
    }

    private void checkTarget(Values application, Key<?> usualTarget) {
        // An application needs a port, an address or a directory, unless a "respond" filter answers all its requests.
        // Skip this check if the filters could not be parsed.
        if (!application.has(ApplicationSchema.APPLICATION_PORT)
                && !LocalTargetSchema.isLocal(application)
                && application.find(SettingsSchema.OWN_FILTERS).isPresent()
                && !FilterSchema.alwaysResponds(application)) {
            problems.add(application.origin(), application.path(usualTarget), "is required");
        }
        LocalTargetSchema.check(application, problems);
    }

    /** Checks the keys that decide which requests an application gets. */
    void checkRoutes(Values application) {
        long routes = (long) Math.max(
                        1,
                        application
                                .find(ApplicationSchema.DOMAINS)
                                .map(List::size)
                                .orElse(1))
                * Math.max(
                        1,
                        application
                                .find(ApplicationSchema.PATHS)
                                .map(List::size)
                                .orElse(1));
        if (routes > MAX_ROUTES) {
            problems.add(
                    application,
                    ApplicationSchema.DOMAINS,
                    "and the paths make more than " + MAX_ROUTES + " combinations; use a wildcard or fewer paths");
        }
        ApplicationProtocol protocol =
                application.find(ApplicationSchema.PROTOCOL).orElse(ApplicationProtocol.HTTP);
        boolean tls = protocol == ApplicationProtocol.TLS;
        if (protocol.takesWholePort() && !application.has(ApplicationSchema.LISTEN_PORT)) {
            problems.add(
                    application.origin(ApplicationSchema.PROTOCOL),
                    application.path(ApplicationSchema.LISTEN_PORT),
                    "is required with protocol " + protocol.label() + ", because " + protocol
                            + " applications are distinguished only by their port");
        }
        if (tls && application.is(ApplicationSchema.DOMAINS, List::isEmpty)) {
            problems.add(
                    application.origin(ApplicationSchema.PROTOCOL),
                    application.path(ApplicationSchema.DOMAINS),
                    "is required with protocol tls, because such applications are distinguished only by"
                            + " the requested host name");
        }
    }

    /** Checks everything about an application except its target. */
    void checkApplication(Values application) {
        checkRoutes(application);
        ApplicationProtocol protocol =
                application.find(ApplicationSchema.PROTOCOL).orElse(ApplicationProtocol.HTTP);
        boolean tls = protocol == ApplicationProtocol.TLS;
        if (application.has(ApplicationSchema.BACKEND_TLS)
                && application.is(ApplicationSchema.PROTOCOL, named -> named != ApplicationProtocol.HTTPS)) {
            problems.add(
                    application,
                    ApplicationSchema.BACKEND_TLS,
                    "works only with protocol https; set 'protocol' to 'https', or remove this key");
        }
        if (!protocol.usesTcp()) {
            checkUdp(application);
        }
        if (!protocol.isHttp()) {
            String needsHttp = "works only with HTTP, not with protocol " + (protocol.usesTcp() ? "tcp or tls" : "udp")
                    + "; remove it";
            ApplicationSchema.HTTP_ONLY.stream()
                    .filter(key -> application.has(key) && !key.equals(SettingsSchema.OWN_FILTERS))
                    .forEach(key -> problems.add(application, key, needsHttp));
            for (Values entry : application.find(SettingsSchema.OWN_FILTERS).orElse(List.of())) {
                FilterSchema.HTTP_KINDS.stream()
                        .filter(entry::has)
                        .forEach(kind -> problems.add(entry, kind, needsHttp));
                ConditionSchema.beyondConnections(entry, tls)
                        .forEach(key -> problems.add(
                                entry.origin(), entry.path(), "a condition on " + key.name() + " " + needsHttp));
            }
        }
        if (application.is(RolloutSchema.COMPATIBLE_WITH, ranges -> ranges.size() > MAX_COMPATIBLE_WITH)) {
            problems.add(
                    application,
                    RolloutSchema.COMPATIBLE_WITH,
                    "has more than " + MAX_COMPATIBLE_WITH + " entries; use ranges such as 2.x");
        }
        checkSettings(application, SettingsSchema.OWN_FILTERS);
        application.find(ApplicationSchema.BACKEND_TLS).ifPresent(options -> {
            if (options.has(ApplicationSchema.CA) && options.is(ApplicationSchema.INSECURE, Boolean::booleanValue)) {
                problems.add(
                        options, ApplicationSchema.INSECURE, "cannot be true if 'ca' is set; remove one of the two");
            }
        });
    }

    private void checkUdp(Values application) {
        List<Key<?>> misfits = new ArrayList<>(ApplicationSchema.NOT_FOR_UDP);
        if (application.is(ApplicationSchema.DOMAINS, domains -> !domains.isEmpty())) {
            misfits.add(ApplicationSchema.DOMAINS);
        }
        if (application.is(ApplicationSchema.PATHS, paths -> !List.of("/").containsAll(paths))) {
            misfits.add(ApplicationSchema.PATHS);
        }
        misfits.stream().filter(application::has).forEach(key -> problems.add(application, key, NOT_FOR_UDP));
        application
                .find(TimeoutSchema.OWN_TIMEOUTS)
                .filter(own -> own.has(TimeoutSchema.OWN_FIRST_BYTE))
                .ifPresent(own -> problems.add(own, TimeoutSchema.OWN_FIRST_BYTE, NOT_FOR_UDP));
    }

    /**
     * Checks the settings of one application, or the defaults for all applications.
     *
     * @param filters the key of the filter list
     */
    void checkSettings(Values values, Key<List<Values>> filters) {
        values.find(RolloutSchema.ROLLOUT)
                .or(() -> values.find(RolloutSchema.OWN_ROLLOUT))
                .flatMap(rollout -> rollout.find(RolloutSchema.AUTOMATIC))
                .ifPresent(automatic -> automatic
                        .find(RolloutSchema.STEPS)
                        .flatMap(RolloutSchema::fault)
                        .ifPresent(fault -> problems.add(automatic, RolloutSchema.STEPS, fault)));
        values.written(List.of(ErrorPageSchema.ERROR_PAGES, ErrorPageSchema.OWN_ERROR_PAGES))
                .entries()
                .forEach((name, pages) -> ErrorPageSchema.sizeFault(pages.value())
                        .ifPresent(fault -> problems.add(pages.keyOrigin(), Values.join(values.path(), name), fault)));
        checkFilters(values, filters);
    }

    /**
     * Checks a filter list whose individual values are already valid.
     *
     * @param key the key of the filter list
     */
    private void checkFilters(Values values, Key<List<Values>> key) {
        if (!problems.isEmpty() || values.need(key).isEmpty()) {
            return;
        }
        if (values.need(key).size() > MAX_FILTERS) {
            problems.add(
                    values,
                    key,
                    "has more than " + MAX_FILTERS
                            + " entries; combine some entries (one entry can list many networks and headers)");
            return;
        }
        for (Values entry : values.need(key)) {
            for (FilterSpec filter : FilterSchema.filters(entry)) {
                String fault = FilterChain.fault(filter);
                if (fault != null) {
                    problems.add(entry.origin(), entry.path(), QuotedText.printable(fault));
                }
            }
        }
        String together = problems.isEmpty()
                ? FilterChain.fault(values.need(key).stream()
                        .flatMap(entry -> FilterSchema.filters(entry).stream())
                        .toArray(FilterSpec[]::new))
                : null;
        if (together != null) {
            problems.add(values, key, together);
        }
    }

    private void checkRole(Values root, Role role) {
        boolean loadBalancer = role == Role.LOAD_BALANCER;
        if (root.is(ScrimpSchema.LB, written -> written != loadBalancer)) {
            String command = loadBalancer ? "lb" : "backend";
            String other = loadBalancer ? "backend" : "lb";
            problems.add(
                    root,
                    ScrimpSchema.LB,
                    "is " + !loadBalancer + ", so this file is for 'scrimp " + other + "' and not for 'scrimp "
                            + command + "'");
        }
        boolean hasCredential = root.has(ScrimpSchema.CLUSTER_SECRET) || root.has(ScrimpSchema.JOIN_TOKEN);
        if (!loadBalancer && hasCredential && !root.has(ScrimpSchema.PROVIDER) && !root.has(ScrimpSchema.INVITATION)) {
            problems.add(
                    root,
                    ScrimpSchema.PROVIDER,
                    "is required for a backend to find its load balancer: use --join HOST[:PORT], or set"
                            + " 'provider' to one of: manual, file, s3, http, dns");
        }
    }

    /** Checks that a seed provider and its settings are given together. */
    public void checkProvider(Values values, Key<String> type, Key<Values> settings) {
        boolean configured = values.has(settings);
        if (!values.has(type)) {
            if (configured) {
                problems.add(values, settings, "is set, but 'provider' is not; set 'provider' too");
            }
            return;
        }
        if (!configured && values.is(type, provider -> !provider.equals("dummy"))) {
            problems.add(
                    values.origin(type), values.path(settings), "is required by the provider " + values.need(type));
        }
        if (values.is(type, "manual"::equals)) {
            values.find(settings).ifPresent(this::checkManual);
        }
    }

    private void checkManual(Values config) {
        boolean ip = config.has(ProviderSchema.IP);
        boolean addresses = config.has(ProviderSchema.ADDRESSES);
        if (ip && addresses) {
            problems.add(config, ProviderSchema.IP, "cannot be set together with 'addresses'; remove one of the two");
        } else if (!ip && !addresses) {
            problems.add(config.origin(), config.path(), "the manual provider requires either 'ip' or 'addresses'");
        }
    }

    private void checkAdmin(Values root, Optional<Role> role) {
        // Tokens from "scrimp token create" are meant for clients and may have limited rights. Reject one as the
        // admin-token, because that would give its holder full access.
        if (role.isPresent()
                && root.is(ScrimpSchema.ADMIN_TOKEN, token -> token.startsWith(ClusterSecret.API_TOKEN_PREFIX))) {
            problems.add(
                    root,
                    ScrimpSchema.ADMIN_TOKEN,
                    "is a client token from 'scrimp token create', which the server accepts without any"
                            + " configuration; remove this key. If you also want a fixed token with full access,"
                            + " set this key to the output of 'scrimp config secret'");
        }
        Optional<HostPort> address = root.find(ScrimpSchema.ADMIN_ADDRESS).flatMap(given -> given);
        if (address.isPresent()
                && !NetworkTypes.isLoopback(address.get().host())
                && !root.has(ScrimpSchema.ADMIN_TOKEN)
                && !root.is(ScrimpSchema.GENERATE_ADMIN_TOKEN, on -> on)) {
            problems.add(
                    root,
                    ScrimpSchema.ADMIN_ADDRESS,
                    "other machines can reach " + address.get() + "; set admin-token too, or use 127.0.0.1");
        }
    }

    /**
     * Reports a problem if the cluster port is bound to a public address and the cluster has no secret. Anyone who can
     * reach the port could then join.
     *
     * @param secured whether a cluster secret or a join token is configured
     */
    public void checkBindAddress(Values values, Key<InetAddress> key, boolean secured) {
        if (secured) {
            return;
        }
        values.find(key)
                .filter(address -> !address.isAnyLocalAddress() && !PrivateAddresses.isPrivate(address))
                .ifPresent(
                        address -> problems.add(
                                values,
                                key,
                                address.getHostAddress()
                                        + " is a public address, and without a cluster secret anybody could join: set"
                                        + " cluster-secret ('scrimp config secret' prints one), or use a private or VPN address"));
    }

    private void checkSections(Place place, Values root, ConfigSchema schema) {
        schema.presentSections(place, root).forEach((section, values) -> section.check(values, root, problems));
    }

    private void checkLoadBalancer(Values values, Values root, ConfigSchema schema) {
        TlsSchema.check(values, problems);
        checkSections(Place.CERTIFICATES, root, schema);
        checkSections(Place.LOAD_BALANCER, root, schema);
        if (values.is(LoadBalancerSchema.ALLOWED_LISTEN_PORTS, List::isEmpty)) {
            problems.add(
                    values,
                    LoadBalancerSchema.ALLOWED_LISTEN_PORTS,
                    "is empty, so no application could be reached; remove the key to allow 80, 443 and 8000-8999");
        }
        checkSections(Place.LOGINS, root, schema);
        checkSettings(values, SettingsSchema.FILTERS);
        values.find(LoadBalancerSchema.STATIC_BACKENDS)
                .ifPresent(backends -> checkApplications(backends, LocalTargetSchema.ADDRESS));
    }
}
