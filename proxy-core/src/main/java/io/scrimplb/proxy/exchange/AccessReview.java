package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.Refusal;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks, after each {@linkplain ProxyContext#accessChanges change of access}, whether a running request would still be
 * admitted. Only access filters are asked. A request goes on if its route has merely gone or leads to other endpoints, so
 * that a deploy cuts nothing.
 *
 * <p>Instances are reused, and are confined to one event loop.
 */
final class AccessReview {
    private final ProxyContext context;
    private final RequestFacts facts;
    private final RoutedUrl url;
    private long reviewedChanges;
    private long startNanos;

    AccessReview(ProxyContext context, RequestFacts facts, RoutedUrl url) {
        this.context = context;
        this.facts = facts;
        this.url = url;
    }

    /** Call this before the request reads the snapshot, so that it misses no change. */
    void begin(long nowNanos) {
        reviewedChanges = context.accessChanges();
        startNanos = nowNanos;
    }

    /**
     * Returns why the request must end, or null if it may go on.
     *
     * @param application the name of the application that is answering it
     */
    @Nullable
    LocalReply refusal(ClientStream client, String application, long nowNanos) {
        long changes = context.accessChanges();
        if (changes == reviewedChanges) {
            return null;
        }
        Snapshot latest = context.snapshot();
        var request = new ReviewedRequest(url.head(), client, facts, latest, startNanos, nowNanos);
        for (RequestFilter filter : filters(request, client.listener(), application, latest)) {
            LocalReply refusal = filter.review(request);
            if (refusal != null) {
                return refusal;
            }
        }
        if (!request.isSuspended()) {
            reviewedChanges = changes;
        }
        return null;
    }

    /** Returns the filters of the request's URL, and those of its application, which may have another URL by now. */
    private List<RequestFilter> filters(
            ReviewedRequest request, ListenerHandle listener, String application, Snapshot latest) {
        RequestRouter router = new RequestRouter();
        Route route = router.find(request.head(), listener, latest);
        if (route == null && router.reply().equals(RequestPath.AMBIGUOUS)) {
            return List.of(Refusal.AMBIGUOUS_PATH);
        }
        List<RequestFilter> filters = new ArrayList<>();
        if (route != null) {
            addAll(route.filters(), filters);
            RouteTable ofClients = listener.forParents() ? latest.protectedRoutesAround(route, request.head()) : null;
            RouteTable routes = ofClients != null ? ofClients : Objects.requireNonNull(latest.routes(listener));
            addDestination(request, route, routes, latest, filters);
        }
        Upstream own = latest.upstreams().get(application);
        if (own != null && (route == null || !latest.isCurrent(route.upstream(), application))) {
            addAll(own.filters(), filters);
        }
        return filters;
    }

    /** Adds the filters that protect the path which is really being served. */
    private void addDestination(
            ReviewedRequest request, Route route, RouteTable routes, Snapshot latest, List<RequestFilter> to) {
        DestinationCheck check = DestinationCheck.of(route, routes, () -> latest, request, facts.rewritten);
        if (check == null) {
            return;
        }
        for (RequestFilter filter = check.next(); filter != null; filter = check.next()) {
            to.add(filter);
        }
        if (facts.destination != null) {
            var protection = new PathProtection(route, routes, request, Map.of());
            facts.destination.answeredPaths().forEach(path -> to.addAll(protection.of(RequestPath.of(path))));
        }
    }

    private static void addAll(@Nullable FilterChain chain, List<RequestFilter> to) {
        for (int i = 0; chain != null && i < chain.size(); i++) {
            to.add(chain.get(i));
        }
    }

    int keptBytes() {
        return url.keptBytes();
    }
}
