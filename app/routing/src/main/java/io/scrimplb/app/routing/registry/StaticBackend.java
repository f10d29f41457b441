package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Application;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * An application defined in the load balancer's own configuration. It may use any port or domain, and wins route
 * conflicts with announced applications. Endpoints announced under the same name are added to this application.
 *
 * @param application the definition. Its weight applies to each address, and its port is ignored
 * @param addresses the endpoint addresses. Unresolved addresses are skipped and reported
 */
public record StaticBackend(Application application, List<InetSocketAddress> addresses) {
    public StaticBackend {
        addresses = List.copyOf(addresses);
    }
}
