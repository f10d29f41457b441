package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Processes requests before they reach an application. All event loops share one instance, so it must be thread-safe.
 * It must not block, take locks or resolve host names; use {@link FilteredRequest#suspend} for slow work. If it throws,
 * the request fails with 500.
 *
 * <p>A filter also serves as its own spec. A filter built from configuration should be a record, so that equal settings
 * produce equal filters.
 */
@FunctionalInterface
public interface RequestFilter extends FilterSpec {
    /**
     * Called once for each request, on its event loop.
     *
     * @return the reply that ends the request; null to go on with the next filter
     */
    @Nullable
    LocalReply apply(FilteredRequest request);

    /**
     * Called instead of {@link #apply} if an earlier filter has already answered the request. It lets this filter make
     * its usual response changes, such as adding headers, to that answer. It may only edit the response and add
     * response stages.
     */
    default void prepareResponse(FilteredRequest request) {}

    /**
     * Simulates {@link #apply} for a hypothetical request. It must have no side effects, so a stateful filter must
     * override it. May be called from any thread.
     */
    default @Nullable LocalReply preview(FilteredRequest request) {
        return apply(request);
    }

    /**
     * Validates the filter's settings when a spec is applied. If a filter is invalid, all requests to its application
     * fail with 503.
     *
     * @throws IllegalArgumentException if the settings are invalid
     */
    default void validate() {}

    /**
     * Returns whether this filter's behaviour depends on the request path. If so, the proxy {@linkplain
     * io.scrimplb.proxy.http.RequestPath#normalised normalises} the path first, so that all of the application's
     * filters and the application itself see the same path.
     */
    default boolean readsPath() {
        return false;
    }

    /**
     * Returns whether this {@linkplain Protection#ACCESS access filter} also checks requests that arrive through
     * another application's route. That can happen when two applications share a server, and the other one rewrites a
     * request to a path that this filter guards. Such requests have already passed the other application's filters.
     */
    default boolean appliesToRewrittenRequests() {
        return true;
    }

    /** Returns the short name shown in request explanations, such as {@code rate-limit}. */
    default String name() {
        return "filter";
    }
}
