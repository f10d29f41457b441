package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.util.List;
import java.util.Optional;

/**
 * Defines which ports and domains backends may use.
 *
 * <p>A domain pattern is a host or a wildcard. For example, {@code *.example.com} allows subdomains at any depth, but
 * not {@code example.com} itself. If domains are restricted, every application must name its domains.
 *
 * @param allowedListenPorts the ports that backends may request in addition to the default port; empty if the
 *     operator has not limited them
 * @param allowedDomains the lower-case domain patterns. An empty list or {@code *} allows any domain
 * @param defaultListenPort the default port, which is always open. Tests pass 0 for an ephemeral port
 * @param defaults the default application settings
 * @param tls determines which listeners use TLS
 * @param consoleDomain the host reserved for the web console
 */
public record ClaimPolicy(
        List<PortRange> allowedListenPorts,
        List<String> allowedDomains,
        int defaultListenPort,
        ApplicationDefaults defaults,
        ListenerTlsPolicy tls,
        Optional<String> consoleDomain) {
    /** The ports for a credential that names none. Other ports may belong to a service of this machine that is restarting. */
    private static final List<PortRange> USUAL_PORTS =
            List.of(PortRange.of(80), PortRange.of(443), new PortRange(8000, 8999));

    public ClaimPolicy {
        allowedListenPorts = List.copyOf(allowedListenPorts);
        allowedDomains = List.copyOf(allowedDomains);
    }

    /** Returns the settings that the operator has configured for an application, or empty if they cannot be read. */
    Optional<ApplicationSettings> operatorSettings(String application) {
        return defaults.of(Application.named(application));
    }

    /** Returns whether the console is served at its domain, which requires HTTPS. */
    boolean servesConsole() {
        return consoleDomain.isPresent() && tls.on() && tls.terminates(defaultListenPort);
    }

    /** Returns whether this load balancer lets a source use a port. The source's own claims are checked separately. */
    boolean allowsPort(Claims claims, int port) {
        if (allowedListenPorts.isEmpty() && (claims.unlimited() || claims.namesPorts())) {
            return true;
        }
        List<PortRange> allowed = allowedListenPorts.isEmpty() ? USUAL_PORTS : allowedListenPorts;
        return port == defaultListenPort || allowed.stream().anyMatch(range -> range.contains(port));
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
