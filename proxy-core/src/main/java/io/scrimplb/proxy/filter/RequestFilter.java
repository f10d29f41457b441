package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Processes requests before they reach an application. If a filter throws, the request fails with 500.
 *
 * <p>Filters are shared by all event loops and must be thread-safe. They must not block, take locks or resolve host
 * names. Use {@link FilteredRequest#suspend} for slow work.
 *
 * <p>A filter can be used directly as a {@code FilterSpec}. Specs are compared with {@code equals}, so a configurable
 * filter should be a record.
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
     * Called instead of {@link #apply} if an earlier filter has already answered the request. Implementations may
     * change only the response, for example by adding headers.
     */
    default void prepareResponse(FilteredRequest request) {}

    /**
     * Returns what {@link #apply} would return for a hypothetical request, without causing side effects. The default
     * implementation simply calls {@code apply}, so stateful filters must override this method. May be called from any
     * thread.
     */
    default @Nullable LocalReply preview(FilteredRequest request) {
        return apply(request);
    }

    /**
     * Returns why a request that is already running would no longer be admitted, or null if it may go on. Called on the
     * request's event loop after any change of access, also if this filter has never seen the request. It must have no side
     * effects. A filter that cannot tell yet {@linkplain FilteredRequest#suspend suspends} the request, and is asked again.
     */
    default @Nullable LocalReply review(FilteredRequest request) {
        return protection() == Protection.ACCESS ? preview(request) : null;
    }

    /**
     * Validates the filter's settings when a spec is applied. If a filter is invalid, all requests to its application
     * fail with 503.
     *
     * @throws IllegalArgumentException if the settings are invalid
     */
    default void validate() {}

    /**
     * Returns whether this filter's behaviour depends on the request path. If so, the proxy normalises the path before
     * the filters run, so that this filter and the application agree on its meaning.
     */
    default boolean readsPath() {
        return false;
    }

    /**
     * Returns whether this {@linkplain Protection#ACCESS access filter} also applies after another application rewrites
     * a path.
     *
     * <p>Suppose that this filter protects {@code /admin}, and a blog rewrites {@code /blog/admin} to {@code /admin}.
     * If this method returns true, the request must pass the blog's filters and then this filter.
     */
    default boolean appliesToRewrittenRequests() {
        return true;
    }

    /**
     * Returns the filter's short name, such as {@code rate-limit}. It is shown when a user asks how a request would be
     * handled.
     */
    default String name() {
        return "filter";
    }
}
