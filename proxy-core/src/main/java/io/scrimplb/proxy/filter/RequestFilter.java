package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Does something with requests before they reach an application. All event loops share one object, so it must be thread-safe. It must
 * not block, take locks or look up names; see {@link FilteredRequest#suspend} for work that takes time. If it throws, that request gets 500.
 *
 * <p>A filter is its own spec. One that is made from a configuration should be a record, so that equal settings give equal filters.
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
     * Called instead of {@link #apply} if an earlier filter has answered the request, so that the reply is treated like any response. May
     * only edit the response and add stages.
     */
    default void prepareResponse(FilteredRequest request) {}

    /**
     * What {@link #apply} would do with a request that nobody has sent. Nothing may change for other requests, so a filter that counts or
     * remembers them has to override this. Any thread.
     */
    default @Nullable LocalReply preview(FilteredRequest request) {
        return apply(request);
    }

    /**
     * Checks its settings, when a spec is applied. All requests of an application with an invalid filter get 503.
     *
     * @throws IllegalArgumentException with the reason
     */
    default void validate() {}

    /**
     * Returns whether the behaviour of this filter depends on the request path. If that is true for any filter of an
     * application, all its filters and the application itself get the
     * {@linkplain io.scrimplb.proxy.http.RequestPath#normalised normalised} path.
     */
    default boolean readsPath() {
        return false;
    }

    /**
     * Whether a filter that {@linkplain Protection#ACCESS decides about access} also applies to a request that another application has
     * rewritten to a path of this one. Such a request has already passed the filters of the other application.
     */
    default boolean appliesToRewrittenRequests() {
        return true;
    }

    /** Short name for people who ask what happens to a request, such as {@code rate-limit}. */
    default String name() {
        return "filter";
    }
}
