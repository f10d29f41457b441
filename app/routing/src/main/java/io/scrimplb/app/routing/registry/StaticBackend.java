package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Application;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * An application from the load balancer's own configuration, with its resolved addresses. It needs no permission for its port and
 * domains, and has priority over announced applications. If a member announces an application of the same name, both share one upstream.
 *
 * @param application its weight applies to each address, and its port is not used
 * @param addresses unresolved addresses are left out and reported
 */
public record StaticBackend(Application application, List<InetSocketAddress> addresses) {
    public StaticBackend {
        addresses = List.copyOf(addresses);
    }

    public String name() {
        return application.name();
    }
}
