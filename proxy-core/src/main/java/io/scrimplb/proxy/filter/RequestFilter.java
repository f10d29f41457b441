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
     * Lets this filter modify a response that an earlier filter has produced. In that case {@link #apply} is skipped,
     * and this method is called instead. It must affect only the response, either by editing it (for example, adding
     * headers) or by adding stages that process it.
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
     * Returns whether this {@linkplain Protection#ACCESS access filter} must also check requests that reach its path
     * through another application's route.
     *
     * <p>Suppose that the applications "shop" and "blog" forward to the same server, and this filter protects the
     * shop's {@code /admin}. A request for the blog could reach that page if a filter of the blog rewrites its path to
     * {@code /admin}. If this method returns true, this filter checks such a request too, after the blog's own filters.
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
