package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.PemException;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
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
 * Builds upstream specs for a backend's own applications, so that the backend can run the same health checks as a load
 * balancer.
 */
public final class LocalUpstream {
    private static final int HTTPS_PORT = 443;

    private LocalUpstream() {}

    /** Returns a problem if the address is reserved, which makes load balancers refuse it as an endpoint. */
    public static Optional<Problem> addressRefusal(InetAddress host) {
        return TunnelAddress.is(host)
                ? Optional.of(RegistryProblem.ADDRESS_OF_OTHER_TUNNEL.of(arg("address", host.getHostAddress())))
                : EndpointAddressRules.reserved(host);
    }

    /**
     * Builds an upstream whose only endpoint is {@code address}. Its name and settings come from the application.
     * Defaults configured on the load balancers are not applied, because a backend does not know them.
     *
     * @return the upstream, or empty if the application's CA certificates cannot be parsed
     */
    public static Optional<UpstreamSpec> of(Application application, InetSocketAddress address) {
        ApplicationSettings settings =
                ApplicationDefaults.BUILT_IN.of(application).orElseThrow();
        Optional<String> domain = Upstreams.exactDomain(application.domains());
        // Guess the site's public port and scheme for the health check, since only the load balancers know them. A
        // wrong guess is harmless, because the backend ignores a check that has never passed.
        int port = Objects.requireNonNullElse(application.listenPort(), HTTPS_PORT);
        SiteSpec site = new SiteSpec(Upstreams.checkedHost(application.domains()), port, port == HTTPS_PORT);
        try {
            return Optional.of(new UpstreamSpec(
                            application.identity(),
                            BalancePolicy.ROUND_ROBIN,
                            List.of(new EndpointSpec(address, Upstreams.content(application.options()))),
                            ConnectionTerms.of(application.options())
                                    .toSpec(application.protocol(), domain, settings.filters()))
                    .with(Upstreams.endpointPolicy(settings.endpointPolicy(), application.protocol())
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
