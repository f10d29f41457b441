package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client on its endpoint by a cookie, which contains the endpoint's {@linkplain EndpointTokens name}. Needs no table of clients, so
 * it works across load balancers and restarts. Another policy chooses for new clients, and when the endpoint cannot be used any more.
 */
final class StickyBalancer implements Balancer {
    private final Balancer first;
    private final String cookie;
    private final Map<String, Endpoint> byToken;
    private final Map<Endpoint, String> tokens;

    /** @param first balancer for the same endpoints */
    StickyBalancer(List<Endpoint> endpoints, Balancer first, EndpointTokens naming) {
        this.first = first;
        this.byToken = new HashMap<>();
        this.tokens = new HashMap<>();
        this.cookie = endpoints.isEmpty()
                ? ""
                : naming.cookieOf(endpoints.get(0).key().upstream());
        for (Endpoint endpoint : endpoints) {
            String token = naming.of(endpoint.key());
            byToken.put(token, endpoint);
            tokens.put(endpoint, token);
        }
    }

    private StickyBalancer(StickyBalancer other) {
        first = other.first.copy();
        cookie = other.cookie;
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
        pick.token(request.cookie(cookie));
        first.read(request, pick);
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        String token = pick.token();
        Endpoint bound = token == null ? null : byToken.get(token);
        if (bound != null && pick.awaits(bound)) {
            // The client's session is there, so it is better to wait.
            return null;
        }
        if (bound == null || pick.excludes(bound)) {
            return first.pick(pick);
        }
        if (bound.fit()) {
            return bound;
        }
        Endpoint other = first.pick(pick);
        return other == null || !other.fit() ? bound : other;
    }

    @Override
    public @Nullable String setCookie(Endpoint answering, Pick pick) {
        String token = tokens.get(answering);
        return token == null || token.equals(pick.token())
                ? null
                : cookie + '=' + token + "; Path=/; HttpOnly; SameSite=Lax";
    }

    @Override
    public boolean binds() {
        return true;
    }

    @Override
    public boolean hasSession(Pick pick) {
        String token = pick.token();
        return token != null && byToken.containsKey(token);
    }
}
