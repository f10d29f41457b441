package io.scrimplb.proxy.routing;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.scrimplb.proxy.ManyApplications;
import io.scrimplb.proxy.balance.Balancer;
import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates route tables for tests. The upstreams have no endpoints. */
final class Tables {
    static final byte[] ONE_DOMAIN = "intranet.example.com".getBytes(US_ASCII);

    private Tables() {}

    /** A route to an upstream with this name. */
    static Route route(String upstream) {
        return new Route(
                null,
                Upstream.plain(
                        new UpstreamSpec(upstream, BalancePolicy.P2C, List.of()),
                        Upstream.State.create(upstream, 1, System.nanoTime()),
                        List.of(),
                        Balancer.compile(BalancePolicy.P2C, List.of(), new AtomicInteger(), EndpointTokens.OPEN)),
                new RequestCounters(upstream, "web", 1));
    }

    static RouteTable empty() {
        return RouteTable.empty(new RequestCounters(RequestCounters.NO_APPLICATION, "web", 1));
    }

    static RouteTable of(List<RouteSpec> specs) {
        Map<String, Map<String, Route>> hosts = new HashMap<>();
        Map<String, Route> routes = new HashMap<>();
        for (RouteSpec spec : specs) {
            Map<String, Route> byPrefix = hosts.computeIfAbsent(spec.host(), host -> new HashMap<>());
            for (String path : spec.pathPrefixes()) {
                byPrefix.put(path, routes.computeIfAbsent(spec.upstream(), Tables::route));
            }
        }
        return empty().with(hosts, Map.of());
    }

    /** This many applications under {@link #ONE_DOMAIN}, distinguished by {@link #path}. */
    static RouteTable onePathEach(int applications) {
        Map<String, Route> paths = new HashMap<>();
        for (int i = 0; i < applications; i++) {
            paths.put(path(i), route(ManyApplications.name(i)));
        }
        return empty().with(Map.of(new String(ONE_DOMAIN, US_ASCII), paths), Map.of());
    }

    static String path(int application) {
        return "/apps/" + ManyApplications.name(application);
    }
}
