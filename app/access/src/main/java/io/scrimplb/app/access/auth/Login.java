package io.scrimplb.app.access.auth;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A running login, created from one entry of the {@code logins} setting. It is discarded when no application uses it
 * any more or when that entry changes. Thread-safe. No method may block, although only the filter methods run on event
 * loops.
 */
public interface Login extends AutoCloseable {

    /** The response sent when the login is temporarily unable to check a request. */
    LocalReply UNAVAILABLE =
            new LocalReply(503, ErrorCause.LOGIN_UNAVAILABLE, "the login is not available - please try again soon", 5);

    /**
     * Authenticates a request to one of this login's domains and sets the identity headers. Follows the contract of
     * {@link RequestFilter#apply}. Identity headers sent by the client have already been removed.
     */
    @Nullable
    LocalReply check(AuthSpec rule, FilteredRequest request);

    /**
     * Returns the path prefixes that this login method serves itself, such as an OIDC callback. They must be constant,
     * and no two login methods may share one.
     *
     * <p>On every host that uses this login method, requests for these paths never reach an application, regardless of
     * the auth filter's conditions.
     */
    default List<String> ownPaths() {
        return List.of();
    }

    /**
     * Handles a request for one of the {@link #ownPaths} on one of this login's domains. Returns null only if the
     * request was suspended.
     */
    default @Nullable LocalReply answer(FilteredRequest request) {
        return LocalReply.UNKNOWN_HOST;
    }

    /**
     * Returns the additional upstreams that this login needs. Called for each new spec.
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
