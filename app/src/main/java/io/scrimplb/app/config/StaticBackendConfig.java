package io.scrimplb.app.config;

import io.scrimplb.app.config.schema.HostPort;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import java.util.List;
import java.util.Optional;

/**
 * An application on machines without a backend process, configured on the load balancer.
 *
 * @param name as in {@link ApplicationConfig}
 * @param addresses addresses of the application; never empty
 * @param listenPort port on the load balancer, 1 to 65535; empty if the load balancer chooses it
 * @param domains host names, lower case; empty for all
 * @param paths path prefixes; never empty
 * @param version at most 64 characters
 * @param weight share of the requests for each address, 0 to 1000
 * @param options as in {@link ApplicationConfig}
 */
public record StaticBackendConfig(
        String name,
        List<HostPort> addresses,
        Optional<Integer> listenPort,
        ApplicationProtocol protocol,
        List<String> domains,
        List<String> paths,
        Optional<String> version,
        int weight,
        ApplicationOptions options) {
    public StaticBackendConfig {
        addresses = List.copyOf(addresses);
        domains = List.copyOf(domains);
        paths = List.copyOf(paths);
    }
}
