package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.StaticBackend;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.RespondSpec;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the redirects in a configuration that lead back to themselves, by planning its routes as a load balancer would.
 * The results are only warnings, because an application that is defined elsewhere may serve the target. Opens no port and
 * resolves no name.
 */
public final class RedirectWarnings {
    private RedirectWarnings() {}

    /** @param inFiles the applications of the application files */
    public static List<String> of(ScrimpConfig config, List<Application> inFiles) {
        LoadBalancerConfig balancer = config.loadBalancer();
        List<Application> all = Stream.of(
                        balancer.staticBackends(), config.backend().applications(), inFiles)
                .flatMap(List::stream)
                .toList();
        if (all.stream().noneMatch(application -> responds(application, balancer))) {
            return List.of();
        }
        // A backend's file does not tell whether its load balancers serve HTTPS, and most do.
        TlsConfig tls = balancer.tls().withUploads(config.role().equals(Optional.of(Role.BACKEND)));
        RegistryPolicy policy = ConfigMapper.of(balancer, tls, ListenDefaults.closed(), Set.of(), SharedConfig.EMPTY);
        Clock clock = Clock.systemUTC();
        var registry = new Registry("this machine", policy, clock, new CertificateRegistry(clock).material());
        registry.setStaticApplications(all.stream()
                .map(application -> new StaticBackend(application, List.of()))
                .toList());
        return registry.status().problems().stream()
                .filter(problem -> problem.is(RegistryProblem.REDIRECT_LOOP))
                .map(problem -> "application " + problem.subject().name() + ": " + problem.details())
                .toList();
    }

    private static boolean responds(Application application, LoadBalancerConfig balancer) {
        return balancer.defaults().of(application).stream()
                .flatMap(settings -> settings.filters().stream())
                .anyMatch(RespondSpec.class::isInstance);
    }
}
