package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.KeptHead;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The request as it was routed, kept for the case that it has to wait for an endpoint, or that its access is reviewed.
 *
 * <p>A waiting request may use the endpoints of a newer snapshot only if that snapshot would route it to the same
 * application, and demand no further check. The application's name is not enough, because any backend can take it.
 *
 * <p>Instances are reused, so that other requests cost no allocation. Confined to one event loop.
 */
final class RoutedUrl {
    private final RequestFacts facts;

    private final KeptHead head = new KeptHead();

    /** Null if the request was not routed, like the question to a login service. */
    private @Nullable ListenerHandle listener;

    private @Nullable Snapshot routedIn;

    /** The snapshot for which {@link #holds} has been worked out. */
    private @Nullable Snapshot judged;

    private boolean holds;

    RoutedUrl(RequestFacts facts) {
        this.facts = facts;
    }

    void remember(RequestHead head, ListenerHandle arrivedAt, Snapshot snapshot) {
        listener = arrivedAt;
        routedIn = snapshot;
        judged = snapshot;
        holds = true;
        this.head.take(head);
    }

    /** Returns the application as a snapshot has it, or null if the request must not go there. */
    @Nullable
    Upstream follow(Upstream application, Snapshot latest) {
        Upstream now = latest.upstreams().get(application.name());
        if (now == null || !now.takesOverFrom(application)) {
            return null;
        }
        if (listener == null) {
            return now;
        }
        if (latest != judged) {
            judged = latest;
            RequestHead head = head();
            holds = listener.forParents() ? holdsForParent(head, now, latest) : holdsAt(listener, head, now, latest);
        }
        return holds ? now : null;
    }

    private boolean holdsAt(ListenerHandle port, RequestHead head, Upstream now, Snapshot latest) {
        Route route = new RequestRouter().find(head, port, latest);
        return route != null
                && latest.isCurrent(route.upstream(), now.name())
                && needsNoFurtherCheck(route, latest.routes(port), head);
    }

    /** A port for parents leads to one application, whatever the URL is. So the routes for clients decide. */
    private boolean holdsForParent(RequestHead head, Upstream now, Snapshot latest) {
        Route route = latest.routeOnHost(now.name(), head);
        return route == null
                ? Objects.requireNonNull(routedIn).routeOnHost(now.name(), head) == null
                : needsNoFurtherCheck(route, latest.protectedRoutesAround(route, head), head);
    }

    /** Servers cannot be compared until there is an endpoint. A path query is checked when it has been answered. */
    private boolean needsNoFurtherCheck(Route route, @Nullable RouteTable routes, RequestHead head) {
        if (routes == null || route.upstream().endpoints().isEmpty() || facts.isPathQuery) {
            return true;
        }
        RequestPath rewritten = facts.rewritten == null ? null : facts.rewritten.path();
        DestinationCheck passed = facts.destination != null
                ? facts.destination
                : DestinationCheck.none(rewritten == null ? head.path() : rewritten);
        return passed.holdsFor(route, routes, head, rewritten != null || facts.fromParent);
    }

    /** Returns a new copy of the request as the client sent it. */
    RequestHead head() {
        return head.parse();
    }

    int keptBytes() {
        return head.heapBytes();
    }

    void clear() {
        listener = null;
        routedIn = null;
        judged = null;
        head.clear();
    }
}
