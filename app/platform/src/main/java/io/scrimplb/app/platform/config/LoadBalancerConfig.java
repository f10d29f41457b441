package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.PortRange;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * Settings for load balancers.
 *
 * @param pushPeriod how often the load balancer publishes its address; at least 1 s
 * @param pushJitter the maximum random deviation from {@code pushPeriod}; not negative
 * @param listenAddresses the addresses on which clients are served, without duplicates; empty for all addresses
 * @param allowedListenPorts the ports that backends may use on this load balancer; empty if not configured
 * @param allowedDomains the domains that backends may use, including wildcards such as {@code *.example.com}. An empty
 *     list allows all domains
 * @param defaults the default settings for applications
 * @param transport the Netty transport
 * @param trustedProxies the proxies whose {@code X-Forwarded-For} and PROXY protocol headers are trusted
 * @param identityProxies the trusted proxies that may also send identity headers such as {@code Remote-User}
 * @param staticBackends the applications on machines without a backend process, one for each endpoint
 * @param sections the feature modules' settings; see {@link ConfigSection}
 */
public record LoadBalancerConfig(
        Duration pushPeriod,
        Duration pushJitter,
        TlsConfig tls,
        List<InetAddress> listenAddresses,
        List<PortRange> allowedListenPorts,
        List<String> allowedDomains,
        ApplicationDefaults defaults,
        Transport transport,
        List<AddressRange> trustedProxies,
        List<AddressRange> identityProxies,
        List<Application> staticBackends,
        Limits limits,
        Timeouts timeouts,
        List<Record> sections) {
    public LoadBalancerConfig {
        listenAddresses = List.copyOf(listenAddresses);
        allowedListenPorts = List.copyOf(allowedListenPorts);
        allowedDomains = List.copyOf(allowedDomains);
        trustedProxies = List.copyOf(trustedProxies);
        identityProxies = List.copyOf(identityProxies);
        staticBackends = List.copyOf(staticBackends);
        sections = List.copyOf(sections);
    }

    LoadBalancerConfig withOrigins(UnaryOperator<Origin> change) {
        return new LoadBalancerConfig(
                pushPeriod,
                pushJitter,
                tls,
                listenAddresses,
                allowedListenPorts,
                allowedDomains,
                defaults.withOrigins(change),
                transport,
                trustedProxies,
                identityProxies,
                staticBackends.stream()
                        .map(backend -> backend.withOrigin(change.apply(backend.origin())))
                        .toList(),
                limits,
                timeouts,
                sections);
    }

    /** Returns the limits that the proxy enforces. */
    public LimitSpec limitSpec() {
        return new LimitSpec(
                limits.headerBytes(),
                limits.headerCount(),
                limits.connections(),
                limits.connectionsPerClient(),
                limits.minDataRate(),
                timeouts.dataRateGrace());
    }

    /** Returns the logins that {@code auth} filters can refer to. */
    public List<LoginConfig> logins() {
        List<LoginConfig> logins = new ArrayList<>();
        for (RoutingHints hints : sections(RoutingHints.class)) {
            logins.addAll(hints.logins());
        }
        return logins;
    }

    /** Returns a feature module's settings by record type, or empty if the section is optional and absent. */
    public <T> Optional<T> section(Class<T> type) {
        return sections(type).stream().findFirst();
    }

    /** Returns the section records that are instances of the given type. */
    public <T> List<T> sections(Class<T> type) {
        List<T> found = new ArrayList<>(1);
        for (Record section : sections) {
            if (type.isInstance(section)) {
                found.add(type.cast(section));
            }
        }
        return found;
    }

    /**
     * Limits that protect the load balancer from clients and applications.
     *
     * @param headerBytes maximum size of a request or response head; 1024 to 262144
     * @param headerCount maximum number of header lines; 1 to 1000
     * @param connections maximum total number of client connections; at least 1
     * @param connectionsPerClient maximum number of connections from one address; at least 1
     * @param minDataRate minimum transfer rate in bytes per second, or 0 for none. Slower clients are disconnected
     * @param memory memory limit in bytes; empty for {@code auto}
     */
    public record Limits(
            int headerBytes,
            int headerCount,
            int connections,
            int connectionsPerClient,
            int minDataRate,
            OptionalLong memory) {}

    /**
     * Time limits, all positive. {@link TimeoutSpec} explains most of them.
     *
     * @param dataRateGrace time over which {@link Limits#minDataRate} is measured
     */
    public record Timeouts(
            Duration clientHeader,
            Duration clientIdle,
            Duration dataRateGrace,
            Duration connect,
            Duration firstByte,
            Duration tunnelIdle,
            Duration drain) {
        public TimeoutSpec toSpec() {
            return new TimeoutSpec(
                    clientHeader, clientIdle, connect, firstByte, tunnelIdle, drain, TimeoutSpec.EXPECT_CONTINUE);
        }
    }

    /** Returns the socket API that the proxy uses on this machine. */
    public SocketApi socketApi() {
        return transport == Transport.NIO ? SocketApi.NIO : SocketApi.best();
    }
}
