package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Application;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * An application defined in the load balancer's own configuration. It may use any port or domain. If a backend
 * announces a different application on the same route, the static application wins. If a backend announces an
 * application with the same name, the two are treated as one and their endpoints are pooled.
 *
 * @param application the definition. Its weight applies to each address, and its port is ignored
 * @param addresses the endpoint addresses. Unresolved addresses are skipped and reported
 */
public record StaticBackend(Application application, List<InetSocketAddress> addresses) {
    public StaticBackend {
        addresses = List.copyOf(addresses);
    }

    public String name() {
        return application.name();
    }
}
