package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.model.schema.JsonText;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * An application on machines without a backend process, configured on the load balancer.
 *
 * @param name as in {@link ApplicationConfig}
 * @param addresses addresses of the application; empty with {@code local}, or if a filter answers all requests
 * @param listenPort port on the load balancer, 1 to 65535; empty if the load balancer chooses it
 * @param domains host names, lower case; empty for all
 * @param paths path prefixes; never empty
 * @param version at most 64 characters
 * @param weight share of the requests for each address, 0 to 1000
 * @param options as in {@link ApplicationConfig}
 * @param local its directory or socket, for which the load balancer opens a port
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
        ApplicationOptions options,
        Optional<LocalTarget> local) {
    public StaticBackendConfig {
        addresses = List.copyOf(addresses);
        domains = List.copyOf(domains);
        paths = List.copyOf(paths);
    }

    /** The position of a name in a list that is sorted by name, as {@link Collections#binarySearch} gives it. */
    public static int find(List<StaticBackendConfig> sorted, String name) {
        int low = 0;
        int high = sorted.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = sorted.get(middle).name.compareTo(name);
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -low - 1;
    }

    /** The backend that takes the place of this one, with the protection of both. */
    public StaticBackendConfig replacedBy(StaticBackendConfig next) {
        Mapping settings = SettingsLayers.replace(next.settings(), settings());
        return new StaticBackendConfig(
                next.name,
                next.addresses,
                next.listenPort,
                next.protocol,
                next.domains,
                next.paths,
                next.version,
                next.weight,
                new ApplicationOptions(
                        next.options.backendTls(),
                        next.options.proxyProtocol(),
                        next.options.hsts() == null ? options.hsts() : next.options.hsts(),
                        settings.entries().isEmpty() ? null : JsonText.of(settings),
                        next.options.compatibleWith()),
                next.local);
    }

    /** The same at the address that the load balancer has opened for it. */
    public StaticBackendConfig at(HostPort address) {
        return new StaticBackendConfig(
                name, List.of(address), listenPort, protocol, domains, paths, version, weight, options, local);
    }

    private Mapping settings() {
        return (Mapping) DocumentParser.unlimited(name, new ProblemList())
                .parse(Objects.requireNonNullElse(options.settings(), "{}"), false)
                .orElseThrow();
    }
}
