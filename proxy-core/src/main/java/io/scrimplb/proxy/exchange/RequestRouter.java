package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.AcmeChallengeFilter;
import io.scrimplb.proxy.filter.HttpsRedirectFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.upstream.Upstream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds the application for a request. One for each event loop; not thread-safe. */
final class RequestRouter {
    private LocalReply reply = LocalReply.UNKNOWN_HOST;

    /**
     * Finds the route for a request. Also normalises the path in {@code head} if the route or a filter would
     * otherwise depend on how an application reads it.
     *
     * @return the route, or null if there is none. In that case, {@link #reply} returns the error to send
     */
    @Nullable
    Route find(RequestHead head, ListenerHandle listener, Snapshot snapshot) {
        RouteTable routes = snapshot.routes(listener);
        boolean plain = RequestPath.isPlain(head.bytes, head.pathStart, head.pathEnd);
        String fault = plain ? null : RequestPath.fault(head.bytes, head.pathStart, head.pathEnd);
        if (fault != null) {
            reply = LocalReply.badRequest(fault);
            return null;
        }
        if (routes == null || snapshot.upstreams().isEmpty()) {
            reply = routes == null ? LocalReply.LISTENER_GONE : LocalReply.NO_APPLICATIONS;
            return null;
        }
        reply = LocalReply.UNKNOWN_HOST;
        Route found = routes.match(head);
        if (plain) {
            return applicationOf(found);
        }
        boolean divided = routes.isDivided(head);
        if (!divided
                && (found == null || found.filters() == null || !found.filters().readsPath())) {
            return applicationOf(found);
        }
        if (needsNormalPath(head, routes)) {
            head.normalisePath();
        }
        return applicationOf(divided ? matchAllReadings(head, routes) : found);
    }

    /**
     * Finds the route for an ambiguous path. For example, {@code /public/..;/admin} matches the route for {@code
     * /public}, but some applications would serve it as {@code /admin}.
     *
     * <p>If the interpretations lead to different routes, this method rejects the request and returns null.
     */
    private @Nullable Route matchAllReadings(RequestHead head, RouteTable routes) {
        Route found = match(head, head.path().decoded(), routes);
        if (hasOtherRoute(head, routes, found)) {
            reply = RequestPath.AMBIGUOUS;
            return null;
        }
        return found;
    }

    private static boolean needsNormalPath(RequestHead head, RouteTable routes) {
        RequestPath path = head.path();
        if (path.normalised().text().equals(path.text())) {
            return false;
        }
        Route found = match(head, path.decoded(), routes);
        return (routes.isDivided(head) && (hasOtherRoute(head, routes, found) || routes.mayResembleProtectedPath(head)))
                || (found != null && found.filters() != null && found.filters().needsNormalPath(path));
    }

    private static boolean hasOtherRoute(RequestHead head, RouteTable routes, @Nullable Route found) {
        int reach = Math.max(routes.reach(head, "", head.path()), head.path().reach(List.of(AcmeChallengeFilter.PATH)));
        return head.path().anyReading(reach, reading -> !Objects.equals(match(head, reading, routes), found));
    }

    /** Returns the kind of redirect to HTTPS that the request's route asks for. */
    HttpsRedirectFilter.Kind httpsRedirect(RequestHead head, ListenerHandle listener, Snapshot snapshot) {
        Route found = find(head, listener, snapshot);
        if (found == null) {
            return HttpsRedirectFilter.Kind.UNROUTED;
        }
        if (found.plain()) {
            return HttpsRedirectFilter.Kind.NONE;
        }
        return found.filters() != null && found.filters().redirectsTemporarily()
                ? HttpsRedirectFilter.Kind.TEMPORARY
                : HttpsRedirectFilter.Kind.PERMANENT;
    }

    /**
     * Finds the route for one interpretation of the request's path.
     *
     * <p>An application at {@code /.well-known} must not receive ACME challenges, or it could obtain a certificate for
     * the whole host. Challenges go to the route for {@code /} instead, unless they have a dedicated route.
     */
    private static @Nullable Route match(RequestHead head, String path, RouteTable routes) {
        Route found = matchBeforeParameter(head, path, routes);
        return RequestPath.isWithin(path, AcmeChallengeFilter.PATH, false)
                        && found == routes.match(head, "/.well-known")
                ? routes.match(head, "/")
                : found;
    }

    /**
     * Gives {@code /shop;jsessionid=1} to the route for {@code /shop}, as servlet containers need it. Other applications see
     * a name beside {@code /shop}, so this is done only if it avoids no protection of the enclosing route.
     */
    private static @Nullable Route matchBeforeParameter(RequestHead head, String path, RouteTable routes) {
        Route literal = routes.match(head, path);
        int semicolon = path.indexOf(';');
        if (semicolon < 0 || (literal != null && literal.hasProtection())) {
            return literal;
        }
        return routes.match(head, path.substring(0, semicolon));
    }

    private static @Nullable Route applicationOf(@Nullable Route found) {
        return found != null && found.upstream() == Upstream.NOBODY ? null : found;
    }

    /** Returns the error response to send to the client. Call this right after routing a request has failed. */
    LocalReply reply() {
        return reply;
    }
}
