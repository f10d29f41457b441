package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.filter.AcmeChallengeFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.HttpsRedirectFilter;
import io.scrimplb.proxy.filter.MisdirectedFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.tls.CertificateTable;
import io.scrimplb.proxy.upstream.Upstream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The compiled routes and filters of an HTTP listener in a snapshot. Immutable. */
public final class CompiledListener {
    private static final byte[] NO_HOST = {};
    private static final byte[] ROOT = {'/'};

    private final boolean tls;
    private final RouteTable routes;
    private final @Nullable RouteTable passthroughs;
    private final @Nullable FilterChain filters;

    /**
     * @param passthroughs the TLS passthrough routes, which match by host only; null if there are none
     * @param certificates supplies the responses to ACME challenges
     * @param first the filters to run before all others
     */
    public CompiledListener(
            HttpListenerSpec spec,
            RouteTable routes,
            @Nullable RouteTable passthroughs,
            CertificateTable certificates,
            List<RequestFilter> first) {
        this.tls = spec.tls();
        this.routes = routes;
        this.passthroughs = passthroughs == null || passthroughs.size() == 0 ? null : passthroughs;
        this.filters = FilterChain.of(filters(spec, certificates, first));
    }

    private List<RequestFilter> filters(
            HttpListenerSpec spec, CertificateTable certificates, List<RequestFilter> first) {
        List<RequestFilter> all = new ArrayList<>(first);
        all.add(new MisdirectedFilter(passthroughs == null ? null : host -> passthrough(host) != null));
        if (certificates.challengesHttp()) {
            all.add(new AcmeChallengeFilter(certificates));
        }
        spec.redirectPort()
                .ifPresent(port -> all.add(new HttpsRedirectFilter(spec.port(), port, spec.redirectsUnrouted())));
        return all;
    }

    /** Whether connections use TLS. */
    public boolean tls() {
        return tls;
    }

    public RouteTable routes() {
        return routes;
    }

    /** Returns the hosts and wildcards that are passed through to an upstream which passes a test. */
    Stream<NameKey> passthroughHosts(Predicate<Upstream> test) {
        return passthroughs == null ? Stream.empty() : passthroughs.hostsOf(route -> test.test(route.upstream()));
    }

    /** Returns the filters that run on every request before routing. */
    public @Nullable FilterChain filters() {
        return filters;
    }

    /**
     * Returns the host's TLS passthrough upstream, or null if the proxy should terminate TLS. A more specific HTTP
     * route wins; for example, shop.example.com beats a passthrough for *.example.com.
     *
     * @param host the server name sent by the client, or null
     */
    @Nullable
    Upstream passthrough(@Nullable String host) {
        RouteTable table = passthroughs;
        if (table == null) {
            return null;
        }
        byte[] name = host == null ? NO_HOST : host.getBytes(StandardCharsets.US_ASCII);
        if (routes.closeness(name) > table.closeness(name)) {
            return null;
        }
        Route found = table.match(name, 0, name.length, ROOT, 0, ROOT.length);
        return found == null ? null : found.upstream();
    }
}
