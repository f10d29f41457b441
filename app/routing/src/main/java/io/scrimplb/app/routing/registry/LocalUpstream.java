package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.membership.Application;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.SiteSpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Derives the upstream that a load balancer will build for an application of this backend, so that the backend can check it in the same way. */
public final class LocalUpstream {
    private static final int HTTPS_PORT = 443;

    private LocalUpstream() {}

    /** Returns why load balancers refuse an address, or empty if it is not reserved. */
    public static Optional<Problem> addressRefusal(InetAddress host) {
        return TunnelAddress.is(host)
                ? Optional.of(RegistryProblem.ADDRESS_OF_OTHER_TUNNEL.of(host.getHostAddress()))
                : EndpointAddressRules.reserved(host);
    }

    /**
     * The upstream of an application, named by its identity, with one endpoint and the application's own settings. Does not contain the defaults of the load
     * balancers, which a backend does not know.
     *
     * @return empty if the application's certificate authorities cannot be read
     */
    public static Optional<UpstreamSpec> of(Application application, InetSocketAddress address) {
        String own = application.options().settings();
        // The load balancers report invalid settings.
        ApplicationSettings settings = own == null
                ? ApplicationDefaults.BUILT_IN.settings()
                : ApplicationDefaults.BUILT_IN.with(own, fault -> {}).orElse(ApplicationDefaults.BUILT_IN.settings());
        Optional<String> domain = application.domains().stream()
                .filter(host -> !host.startsWith("*"))
                .findFirst();
        // Only the load balancers know where they use TLS. Checks that never pass here have no effect.
        int port = Objects.requireNonNullElse(application.listenPort(), HTTPS_PORT);
        SiteSpec site = new SiteSpec(ApplicationPlanner.checkedHost(application.domains()), port, port == HTTPS_PORT);
        try {
            return Optional.of(new UpstreamSpec(
                            application.identity(),
                            BalancePolicy.ROUND_ROBIN,
                            List.of(new EndpointSpec(EndpointSpec.STATIC_MEMBER, address, 1, false)),
                            ConnectionTerms.of(application.options()).toSpec(application.protocol(), domain))
                    .with(ApplicationPlanner.health(settings.health(), application.protocol())
                            .with(site))
                    .with(settings.filters().stream()
                            .filter(filter -> filter.unconditional() instanceof HeadersSpec
                                    || filter.unconditional() instanceof RewriteSpec)
                            .toArray(FilterSpec[]::new)));
        } catch (PemException e) {
            return Optional.empty();
        }
    }
}
