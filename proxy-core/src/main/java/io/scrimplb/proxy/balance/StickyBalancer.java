package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.Liveness;
import io.scrimplb.proxy.spec.CookieSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client on one endpoint by storing the endpoint's {@linkplain EndpointTokens token} in a cookie. No per-client
 * state is needed, so this works across load balancers and restarts. A fallback policy handles new clients and clients
 * whose endpoint has stopped.
 */
final class StickyBalancer implements Balancer {
    private final Balancer first;
    private final String cookie;
    private final String attributes;
    private final Map<String, Endpoint> byToken;
    private final Map<Endpoint, String> tokens;

    /** @param first the fallback balancer, which must have the same endpoints */
    StickyBalancer(List<Endpoint> endpoints, Balancer first, EndpointTokens naming, CookieSpec spec) {
        this.attributes = spec.attributes();
        this.first = first;
        this.byToken = new HashMap<>();
        this.tokens = new HashMap<>();
        this.cookie = endpoints.isEmpty()
                ? ""
                : naming.cookieOf(endpoints.get(0).key().upstream(), spec);
        for (Endpoint endpoint : endpoints) {
            String token = naming.of(endpoint.key());
            byToken.put(token, endpoint);
            tokens.put(endpoint, token);
        }
    }

    private StickyBalancer(StickyBalancer other) {
        first = other.first.copy();
        cookie = other.cookie;
        attributes = other.attributes;
        byToken = other.byToken;
        tokens = other.tokens;
    }

    @Override
    public Balancer copy() {
        return new StickyBalancer(this);
    }

    @Override
    public @Nullable Rating rate(Endpoint endpoint, Pick pick) {
        return first.rate(endpoint, pick);
    }

    @Override
    public boolean reads() {
        return true;
    }

    @Override
    public void read(RequestView request, Pick pick) {
        pick.setToken(request.cookie(cookie));
        first.read(request, pick);
    }

    private @Nullable Endpoint named(Pick pick) {
        String token = pick.token();
        return token == null ? null : byToken.get(token);
    }

    @Override
    public @Nullable Endpoint session(Pick pick) {
        Endpoint bound = named(pick);
        return bound != null && pick.staysAt(bound) ? bound : first.session(pick);
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        Endpoint bound = named(pick);
        if (bound != null && pick.staysAt(bound)) {
            return pick.isFull(bound) ? null : bound;
        }
        Endpoint other = first.pick(pick);
        if (bound == null || pick.excludes(bound)) {
            return other;
        }
        return other == null || pick.standing(bound).isAtLeast(pick.standing(other)) ? bound : other;
    }

    @Override
    public @Nullable String setCookie(Endpoint answering, Pick pick) {
        String token = tokens.get(answering);
        if (token == null || token.equals(pick.token())) {
            return null;
        }
        // The response came from another endpoint than the sticky cookie names, perhaps after a retry. If the cookie's
        // endpoint still works, leave the cookie alone so that the client keeps its session.
        Endpoint bound = named(pick);
        boolean keepsBinding = bound != null
                && !pick.isSessionLost()
                && pick.admits(bound)
                && bound.state().health().liveness(pick.nowNanos()) == Liveness.RUNNING;
        return keepsBinding ? null : cookie + '=' + token + attributes;
    }

    @Override
    public boolean binds() {
        return true;
    }

    @Override
    public boolean knowsCookie(Pick pick) {
        return named(pick) != null;
    }
}
