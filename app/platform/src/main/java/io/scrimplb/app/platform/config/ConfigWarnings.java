package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.LoginMismatch;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection.Place;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.app.platform.config.application.ApplicationWarnings;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.app.platform.config.settings.AuthSchema;
import io.scrimplb.app.platform.config.settings.EverydaySchema;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.proxy.spec.FilterSpec;
import java.net.Inet4Address;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Warns about values that are valid but have no effect, or are less secure than most users want. */
public final class ConfigWarnings {
    /**
     * The prefix length of the largest private IPv4 network, 10.0.0.0/8. Any larger network includes public addresses.
     */
    private static final int SHORTEST_IPV4_PREFIX = 8;
    /**
     * The prefix length of the largest private IPv6 network, fc00::/7. Any larger network includes public addresses.
     */
    private static final int SHORTEST_IPV6_PREFIX = 7;

    private final List<String> warnings = new ArrayList<>();
    private final ApplicationWarnings applications = new ApplicationWarnings(warnings);

    private ConfigWarnings() {}

    /** Returns the one-line warnings for a valid configuration. */
    public static List<String> of(Values root, ConfigSchema schema, Optional<Role> role, List<LoginConfig> logins) {
        ConfigWarnings found = new ConfigWarnings();
        root.find(ScrimpSchema.JOIN_TOKEN).ifPresent(token -> found.checkToken(token, "join-token"));
        for (Place place : Place.values()) {
            schema.presentSections(place, root).forEach((section, values) -> section.warn(values, found));
        }

        if (root.has(TlsSchema.HTTPS_REDIRECT_PORT)
                && !TlsSchema.hasCertificateFiles(root)
                && schema.presentSections(Place.CERTIFICATES, root).isEmpty()) {
            found.add(root.path(TlsSchema.HTTPS_REDIRECT_PORT)
                    + " has no effect in this version: HTTPS is not used without certificates");
        }
        found.checkUnused(root);
        if (role.equals(Optional.of(Role.BACKEND))) {
            found.checkUnusedOnBackend(root, schema);
        }
        found.applications.checkListFiles(root);
        for (Values backend : root.need(LoadBalancerSchema.STATIC_BACKENDS)) {
            found.applications.checkListFiles(backend);
        }
        root.need(ScrimpSchema.APPLICATIONS).forEach(found.applications::checkApplication);
        found.checkLogins(logins, root, List.of());
        root.need(LoadBalancerSchema.STATIC_BACKENDS)
                .forEach(backend -> found.checkLogins(logins, backend, backend.need(ApplicationSchema.DOMAINS)));
        for (var key : List.of(LoadBalancerSchema.TRUSTED_PROXIES, LoadBalancerSchema.IDENTITY_PROXIES)) {
            found.checkProxies(root.path(key), LoadBalancerSchema.networks(root, key));
        }
        if (root.is(ScrimpSchema.ADMIN_TOKEN, AdminConfig::isWeak)) {
            found.warnings.add(root.path(ScrimpSchema.ADMIN_TOKEN) + " has fewer than "
                    + AdminConfig.MIN_TOKEN_CHARACTERS
                    + " characters and can be guessed; use a random value, such as the output of 'scrimp secret'");
        }
        return found.warnings;
    }

    /**
     * Returns warnings about {@code auth} filters that refer to a missing or unsuitable login.
     *
     * <p>Logins are defined on the load balancers, so a backend cannot check them. On a backend, the warnings only
     * remind the user to define each login.
     */
    public static List<String> ofLogins(ScrimpConfig config, List<Application> applications) {
        List<LoginConfig> logins = config.loadBalancer().logins();
        boolean knowsLogins = config.role().map(Role.LOAD_BALANCER::equals).orElse(!logins.isEmpty());
        Set<String> lines = new LinkedHashSet<>();
        for (Application application : applications) {
            List<FilterSpec> filters = ApplicationDefaults.BUILT_IN
                    .of(application)
                    .map(ApplicationSettings::filters)
                    .orElse(List.of());
            List<String> found = knowsLogins
                    ? LoginMismatch.among(filters, application.domains(), logins)
                    : loginsElsewhere(filters);
            found.forEach(line -> lines.add("application " + application.name() + ": " + line));
        }
        return List.copyOf(lines);
    }

    private static List<String> loginsElsewhere(List<FilterSpec> filters) {
        List<String> lines = new ArrayList<>();
        for (FilterSpec filter : filters) {
            if (filter.unconditional() instanceof AuthSpec auth && !auth.login().isEmpty()) {
                lines.add("auth refers to the login " + auth.login()
                        + ", which cannot be verified from this file. Make sure that every load balancer defines"
                        + " that login in logins; otherwise clients get 503");
            }
        }
        return lines;
    }

    /** Adds a one-line warning. The text must begin with the full name of the affected configuration key. */
    public void add(String warning) {
        warnings.add(warning);
    }

    /**
     * Warns if a join token has expired.
     *
     * @param key the full name of the configuration key that holds the token
     */
    public void checkToken(JoinToken token, String key) {
        Optional<Instant> end = token.grant().joinsUntil();
        if (end.isPresent() && !token.grant().mayJoin(Instant.now())) {
            warnings.add(key + " expired at " + end.get()
                    + " according to this machine's clock; unless that clock is wrong, create a new token with"
                    + " 'scrimp token create' on a load balancer");
        }
    }

    /** The reverse needs no warning, because a load balancer uses all the keys of a backend. */
    private void checkUnusedOnBackend(Values root, ConfigSchema schema) {
        root.written(schema.keys(Role.LOAD_BALANCER)).entries().forEach((key, entry) -> {
            // Both roles may share one environment.
            if (entry.value().origin() instanceof ValueOrigin.InFile && !OriginalSections.PER_ROLE.contains(key)) {
                warnings.add(key + " has no effect on a backend; it is a setting of the load balancer");
            }
        });
    }

    private void checkUnused(Values loadBalancer) {
        applications.checkBalance(loadBalancer, SettingsSchema.DEFAULTS);
        List<String> ignored = LoadBalancerSchema.IGNORED.stream()
                .filter(loadBalancer::has)
                .map(Key::name)
                .toList();
        if (!ignored.isEmpty()) {
            warnings.add(String.join(", ", ignored)
                    + " have no effect, because this version does not use nginx; remove them");
        }
    }

    /**
     * Warns if an {@code auth} filter refers to a missing or unsuitable login.
     *
     * <p>Rejecting the file is less safe than a warning. After a failed reload, the old configuration stays in use,
     * possibly with no authentication at all.
     */
    private void checkLogins(List<LoginConfig> logins, Values owner, List<String> hosts) {
        for (Values entry : EverydaySchema.filterEntries(owner)) {
            if (entry.has(AuthSchema.AUTH)) {
                LoginMismatch.among(FilterSchema.filters(entry), hosts, logins)
                        .forEach(line -> warnings.add(entry.path() + ": " + line));
            }
        }
    }

    /**
     * Warns if the networks of trusted proxies include public addresses.
     *
     * @param key the full name of the configuration key that lists the networks
     */
    public void checkProxies(String key, List<AddressRange> networks) {
        for (AddressRange network : networks) {
            int shortest = network.network() instanceof Inet4Address ? SHORTEST_IPV4_PREFIX : SHORTEST_IPV6_PREFIX;
            if (network.prefixLength() < shortest) {
                warnings.add(key + ": " + network
                        + " includes public addresses, so anyone in that network can forge a client address; list only"
                        + " the networks of your own proxies");
            }
        }
    }
}
