package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection.Place;
import io.scrimplb.app.platform.config.application.ApplicationChecks;
import io.scrimplb.app.platform.config.application.LocalTargetSchema;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Checks that configuration values are consistent with each other and with the role of the process. Missing values are
 * ignored.
 */
public final class ConfigChecks {
    private final ProblemList problems;
    private final ApplicationChecks applications;

    public ConfigChecks(ProblemList problems) {
        this.problems = problems;
        this.applications = new ApplicationChecks(problems);
    }

    /**
     * Checks the whole configuration.
     *
     * @param role the role being started, or empty if the command starts none
     */
    public void check(Values root, Optional<Role> role, ConfigSchema schema) {
        role.ifPresent(wanted -> checkRole(root, wanted));
        checkProvider(root, ScrimpSchema.PROVIDER, ScrimpSchema.PROVIDER_CONFIG);
        checkAdmin(root, role);
        new SecretChecks(problems).check(root, role);
        checkBindAddress(root, ScrimpSchema.BIND_ADDRESS, SecretChecks.isClosed(root, role));
        root.find(ScrimpSchema.ADVERTISE_ADDRESS)
                .filter(address -> address.isAnyLocalAddress() || address.isMulticastAddress())
                .ifPresent(address -> problems.add(
                        root,
                        ScrimpSchema.ADVERTISE_ADDRESS,
                        "other members cannot reach " + address.getHostAddress() + "; use an address of this machine"));
        checkLoadBalancer(root, schema);
        checkSections(Place.BACKEND, root, schema);
        root.find(ScrimpSchema.APPLICATIONS).ifPresent(applications::checkApplications);
    }

    private void checkRole(Values root, Role role) {
        boolean loadBalancer = role == Role.LOAD_BALANCER;
        if (root.is(ScrimpSchema.LB, written -> written != loadBalancer)) {
            String command = loadBalancer ? "lb" : "backend";
            String other = loadBalancer ? "backend" : "lb";
            problems.add(
                    root,
                    ScrimpSchema.LB,
                    "is " + !loadBalancer + ", so this file is for 'scrimp " + QuotedText.forShell(other)
                            + "' and not for 'scrimp " + QuotedText.forShell(command) + "'");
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

    private static Optional<String> listenAddressFault(List<InetAddress> addresses) {
        if (addresses.isEmpty()) {
            return Optional.of("is empty; list some addresses, or remove the key to listen on all addresses");
        }
        if (addresses.stream().anyMatch(InetAddress::isAnyLocalAddress)
                && !addresses.stream().allMatch(InetAddress::isAnyLocalAddress)) {
            return Optional.of(
                    "0.0.0.0 and :: each stand for all addresses, both IPv4 and IPv6; list only single addresses, or remove the key");
        }
        return addresses.stream()
                .filter(address -> address.isMulticastAddress()
                        || (address instanceof Inet6Address && address.isLinkLocalAddress()))
                .findFirst()
                .map(address -> "clients cannot be served on the multicast or link-local address "
                        + IpLiteral.toText(address) + "; use another address of this machine");
    }

    void checkLoadBalancer(Values root, ConfigSchema schema) {
        TlsSchema.check(root, problems);
        ClusterSettings.checkLocalKeys(root, schema, problems);
        if (root.has(LoadBalancerSchema.LISTEN_ADDRESS)) {
            root.find(LoadBalancerSchema.LISTEN_ADDRESS)
                    .flatMap(ConfigChecks::listenAddressFault)
                    .ifPresent(fault -> problems.add(root, LoadBalancerSchema.LISTEN_ADDRESS, fault));
        }
        checkSections(Place.CERTIFICATES, root, schema);
        checkSections(Place.LOAD_BALANCER, root, schema);
        checkSections(Place.LOGINS, root, schema);
        applications.checkSettings(root, SettingsSchema.FILTERS);
        root.find(LoadBalancerSchema.STATIC_BACKENDS)
                .ifPresent(backends -> applications.checkApplications(backends, LocalTargetSchema.ADDRESS));
    }
}
