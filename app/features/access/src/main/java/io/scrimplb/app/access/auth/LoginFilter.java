package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates requests through an external service ("forward auth") or with OpenID Connect. A login configuration may
 * be used only for the domains in {@code config.domains()}. A request for any other host cannot be authenticated, and
 * gets a 503 response.
 */
record LoginFilter(AuthSpec rule, LoginConfig config, Login login) implements RequestFilter {

    /**
     * The response sent when an application's login method does not exist or is not allowed on the requested domain.
     * The load balancer's status gives the reason.
     */
    static final LocalReply UNUSABLE =
            new LocalReply(503, ErrorCause.LOGIN_UNAVAILABLE, "the application's login cannot be used here", 0);

    private static final LocalReply LOG_IN_AGAIN =
            new LocalReply(401, ErrorCause.UNAUTHORIZED, "please log in again", 0);

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        return covers(config, request) ? login.check(rule, request) : UNUSABLE;
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        if (!covers(config, request)) {
            return UNUSABLE;
        }
        request.explain(() -> "continues only if the login " + config.name() + " authenticates the user");
        return null;
    }

    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        return covers(config, request) && login.stillAdmits(rule, request) ? null : LOG_IN_AGAIN;
    }

    static boolean covers(LoginConfig config, FilteredRequest request) {
        RequestHead head = request.head();
        return config.covers(head.host().toLowerCase(Locale.ROOT));
    }

    /**
     * Returns whether this filter's decision may depend on the request path. That is so only with forward
     * authentication, where an external service examines each request.
     */
    @Override
    public boolean readsPath() {
        return config.kind() instanceof LoginConfig.Forward;
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    @Override
    public String name() {
        return rule.name();
    }
}
