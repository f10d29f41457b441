package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates users through an external service, using "forward auth" or OpenID Connect. Each service under {@code
 * logins} has its own instance. An instance is closed when its settings change or it is no longer used.
 *
 * <p>Implementations must be thread-safe and must never block. The methods {@code check} and {@code answer} run on
 * event loops.
 */
public interface Login extends AutoCloseable {

    /** The response sent when the login is temporarily unable to check a request. */
    LocalReply UNAVAILABLE =
            new LocalReply(503, ErrorCause.LOGIN_UNAVAILABLE, "the login is not available - please try again soon", 5);

    /**
     * Authenticates a request, and sets the headers that tell the application who the user is. Follows the contract of
     * {@link RequestFilter#apply}.
     *
     * <p>By this point, forged identity headers have been removed, and the request's domain is known to be allowed for
     * this login method.
     */
    @Nullable
    LocalReply check(AuthSpec rule, FilteredRequest request);

    /** Returns whether a running request is still admitted. Follows the contract of {@link RequestFilter#review}. */
    default boolean stillAdmits(AuthSpec rule, FilteredRequest request) {
        return false;
    }

    /**
     * Returns the path prefixes reserved for this login, such as an OIDC callback path. The prefixes must never change,
     * and no other login may use them.
     *
     * <p>Requests for these paths never reach an application. The reservation applies to every host that uses the
     * login, even if only some of the host's pages are protected.
     */
    default List<String> ownPaths() {
        return List.of();
    }

    /**
     * Responds to a request for one of the {@link #ownPaths}, such as an OIDC callback. The caller has already checked
     * the request's domain. Returns null only if the request was suspended to be answered later.
     */
    default @Nullable LocalReply answer(FilteredRequest request) {
        return LocalReply.UNKNOWN_HOST;
    }

    /**
     * Returns the upstreams that must be added to the proxy so that it can reach the auth service. Called for each new
     * spec.
     *
     * @param applications the upstreams that are already in the spec
     */
    default List<UpstreamSpec> upstreams(List<UpstreamSpec> applications) {
        return List.of();
    }

    /** Returns the current problems of this login. The caller adds the login's name to each problem. */
    default List<Problem> problems() {
        return List.of();
    }

    @Override
    default void close() {}
}
