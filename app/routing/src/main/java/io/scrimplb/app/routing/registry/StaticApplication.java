package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.ApplicationProtocol;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An application from the load balancer's own configuration file. It needs no permission for its port and domains, and
 * has priority over announced applications.
 *
 * @param name if a member announces an application of that name, both share one upstream
 * @param addresses unresolved ones are left out and reported
 * @param listenPort null for the default listen port
 * @param domains lower case; empty means any host
 * @param paths path prefixes, each starting with {@code /}; empty means {@code /}
 * @param version free text, null if not given
 * @param weight share of each address, 0 to 1000
 * @param options how to connect to its endpoints, and further settings
 */
public record StaticApplication(
        String name,
        List<InetSocketAddress> addresses,
        @Nullable Integer listenPort,
        ApplicationProtocol protocol,
        List<String> domains,
        List<String> paths,
        @Nullable String version,
        int weight,
        ApplicationOptions options) {
    public StaticApplication {
        addresses = List.copyOf(addresses);
        domains = List.copyOf(domains);
        paths = paths.isEmpty() ? List.of("/") : List.copyOf(paths);
    }
}
