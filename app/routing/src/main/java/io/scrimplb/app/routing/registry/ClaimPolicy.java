package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.util.List;
import java.util.Optional;

/**
 * What backends may ask for, and what they get by default.
 *
 * @param allowedListenPorts ports that a backend may have opened; the default listen port is always allowed
 * @param allowedDomains domains that a backend may claim, in lower case; empty allows any. {@code shop.example.com}
 *     allows that host. {@code *.example.com} allows every host below {@code example.com} at any depth, and wildcards
 *     below or equal to it, but not {@code example.com} itself. {@code *} allows any. If the list lacks {@code *}, an
 *     application without domains is refused, because it would answer for all
 * @param defaultListenPort port that is always open, and the port of applications without a listen port; 0 lets the
 *     system choose, for tests
 * @param defaults settings of applications that set none
 * @param tls which listeners speak TLS
 * @param names which tenants have plain names
 * @param consoleDomain the host of the console, of which no application gets anything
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

    /** A policy in which no tenant has a plain name. */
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

    ClaimPolicy with(ApplicationDefaults other) {
        return new ClaimPolicy(allowedListenPorts, allowedDomains, defaultListenPort, other, tls, names, consoleDomain);
    }

    /** Whether the console is served at its domain, which it is only by HTTPS. */
    boolean servesConsole() {
        return consoleDomain.isPresent() && tls.on() && tls.terminates(defaultListenPort);
    }

    boolean allowsPort(int port) {
        return port == defaultListenPort || allowedListenPorts.stream().anyMatch(range -> range.contains(port));
    }

    /** Whether a port stays an HTTP port whoever claims it: the default port, and the one that redirects to https. */
    boolean isHttpOnly(ListenPort port) {
        return !port.udp() && (port.number() == defaultListenPort || tls.redirects(port.number()));
    }

    /** @param domain in lower case; {@code *} for any host */
    boolean allowsDomain(String domain) {
        return allowedDomains.isEmpty() || allowedDomains.stream().anyMatch(rule -> Claims.covers(rule, domain));
    }
}
