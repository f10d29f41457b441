package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.membership.AddressRange;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Translates the configuration into the settings of other packages. */
final class ConfigMapper {

    private ConfigMapper() {}

    /**
     * @param tls the TLS settings in effect, which may differ from those in {@code config}; see {@link ActiveConfig#tls}
     * @param own this load balancer's addresses, which are not allowed as endpoints
     * @param shared the configuration set through the admin API
     */
    static RegistryPolicy of(
            LoadBalancerConfig config,
            TlsConfig tls,
            ListenDefaults listen,
            Set<InetSocketAddress> own,
            SharedConfig shared) {
        Optional<InetSocketAddress> nameServer = Optional.empty();
        Optional<String> consoleDomain = Optional.empty();
        for (RoutingHints hints : config.sections(RoutingHints.class)) {
            nameServer = nameServer.or(hints::nameServer);
            consoleDomain = consoleDomain.or(hints::consoleDomain);
        }
        ClaimPolicy claims = new ClaimPolicy(
                config.allowedListenPorts(),
                config.allowedDomains(),
                defaultPort(tls, listen),
                config.defaults().with(shared),
                tls(tls, listen),
                consoleDomain);
        RegistryPolicy.Forwarding forwarding = new RegistryPolicy.Forwarding(
                new ListenAddresses(config).orElse(listen.address()),
                config.limitSpec(),
                config.timeouts().toSpec(),
                config.trustedProxies().stream().map(AddressRange::toString).toList(),
                config.identityProxies().stream().map(AddressRange::toString).toList(),
                config.logins(),
                nameServer);
        return new RegistryPolicy(claims, RegistryPolicy.Retention.defaults(), forwarding, own, shared);
    }

    /** Returns the port of the listener that is always open. */
    static int defaultPort(TlsConfig tls, ListenDefaults listen) {
        return tls.on() ? listen.httpsPort() : listen.port();
    }

    private static ListenerTlsPolicy tls(TlsConfig tls, ListenDefaults listen) {
        return new ListenerTlsPolicy(
                tls.on(),
                Set.copyOf(tls.plainPorts()),
                switch (tls.redirect().way()) {
                    case OFF -> OptionalInt.empty();
                    case DEFAULT -> OptionalInt.of(listen.port());
                    case PORT -> OptionalInt.of(tls.redirect().port());
                },
                listen.httpsPort(),
                tls.http2(),
                tls.http3());
    }

    /** Returns the certificate files in order of priority. */
    static List<CertificateFile> files(LoadBalancerConfig config) {
        return config.tls().certificates();
    }
}
