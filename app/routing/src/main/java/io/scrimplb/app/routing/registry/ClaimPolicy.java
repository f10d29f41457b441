package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.util.List;
import java.util.Optional;

/**
 * Defines which ports and domains backends may claim, and the defaults that apply to them.
 *
 * @param allowedListenPorts the listen ports that a backend may request; the default listen port is always allowed
 * @param allowedDomains the domains that a backend may claim, in lower case. An empty list or {@code *} allows any
 *     domain. {@code shop.example.com} allows that host only. {@code *.example.com} allows all hosts and wildcards
 *     below {@code example.com} at any depth, but not {@code example.com} itself. If domains are restricted, an
 *     application without domains is rejected because it would match every host
 * @param defaultListenPort the port that is always open and is used by applications without a listen port; 0 selects an
 *     ephemeral port for tests
 * @param defaults the default application settings
 * @param tls determines which listeners use TLS
 * @param names determines which tenants may use plain application names
 * @param consoleDomain the console's host, on which no application gets any route
 */
public record ClaimPolicy(
        List<PortRange> allowedListenPorts,
        List<String> allowedDomains,
        int defaultListenPort,
        ApplicationDefaults defaults,
        ListenerTlsPolicy tls,
        ApplicationNames names,
        Optional<String> consoleDomain) {
    public ClaimPolicy {
        allowedListenPorts = List.copyOf(allowedListenPorts);
        allowedDomains = List.copyOf(allowedDomains);
    }

    /**
     * Creates a policy under which every tenant's application gets a qualified name, such as {@code blog@example.com}.
     */
    public ClaimPolicy(
            List<PortRange> allowedListenPorts,
            List<String> allowedDomains,
            int defaultListenPort,
            ApplicationDefaults defaults,
            ListenerTlsPolicy tls) {
        this(
                allowedListenPorts,
                allowedDomains,
                defaultListenPort,
                defaults,
                tls,
                ApplicationNames.NONE,
                Optional.empty());
    }

    /** Returns the settings that the operator has configured for an application, or empty if they cannot be read. */
    Optional<ApplicationSettings> operatorSettings(String application) {
        return defaults.of(application, null, refusal -> {});
    }

    ClaimPolicy with(ApplicationDefaults other) {
        return new ClaimPolicy(allowedListenPorts, allowedDomains, defaultListenPort, other, tls, names, consoleDomain);
    }

    /** Returns whether the console is served at its domain, which requires HTTPS. */
    boolean servesConsole() {
        return consoleDomain.isPresent() && tls.on() && tls.terminates(defaultListenPort);
    }

    boolean allowsPort(int port) {
        return port == defaultListenPort || allowedListenPorts.stream().anyMatch(range -> range.contains(port));
    }

    /**
     * Returns whether a port is reserved for HTTP, regardless of which protocols applications request on it. This
     * applies to the default port and the port that redirects to HTTPS.
     */
    boolean isHttpOnly(ListenPort port) {
        return !port.udp() && (port.number() == defaultListenPort || tls.redirects(port.number()));
    }

    /** @param domain in lower case; {@code *} for any host */
    boolean allowsDomain(String domain) {
        return allowedDomains.isEmpty() || allowedDomains.stream().anyMatch(rule -> Claims.covers(rule, domain));
    }
}
