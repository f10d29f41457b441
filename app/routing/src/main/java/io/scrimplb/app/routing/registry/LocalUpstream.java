package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.PemException;
import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.problem.Problem;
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

/**
 * Builds, on a backend, the same upstream spec that a load balancer would build for one of its applications. This lets
 * the backend run the same health checks locally.
 */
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
     * Builds an upstream with a single endpoint and the application's own settings, named after the application's
     * identity. The load balancers' default settings are not applied, because a backend does not know them.
     *
     * @return the upstream, or empty if the application's CA certificates cannot be parsed
     */
    public static Optional<UpstreamSpec> of(Application application, InetSocketAddress address) {
        String own = application.options().settings();
        // Ignore errors in the settings here, because the load balancers report them.
        ApplicationSettings settings = own == null
                ? ApplicationDefaults.BUILT_IN.settings()
                : ApplicationDefaults.BUILT_IN.with(own, fault -> {}).orElse(ApplicationDefaults.BUILT_IN.settings());
        Optional<String> domain = application.domains().stream()
                .filter(host -> !host.startsWith("*"))
                .findFirst();
        // Guess the public port and scheme, which only the load balancers know. A wrong guess is harmless: it may make
        // the local health check fail, but that check is ignored until it has passed once.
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
