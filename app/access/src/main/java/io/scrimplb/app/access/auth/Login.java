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
 * One entry of {@code logins} at work. It exists while an application uses it and its configuration stays equal. Thread-safe. Only the
 * filters run on event loops, but no method may block.
 */
public interface Login extends AutoCloseable {

    /** For a request that the login cannot judge now. */
    LocalReply UNAVAILABLE =
            new LocalReply(503, ErrorCause.LOGIN_UNAVAILABLE, "the login is not available - please try again soon", 5);

    /**
     * Judges a request to one of its domains, as {@link RequestFilter#apply} does. It sets the identity headers; those of the client are
     * removed already.
     */
    @Nullable
    LocalReply check(AuthSpec rule, FilteredRequest request);

    /**
     * Path prefixes that it answers itself on the hosts that use it, whatever the conditions of the filter are. No application gets
     * them there. They must differ from those of other logins, and never change.
     */
    default List<String> ownPaths() {
        return List.of();
    }

    /** Answers a request for one of its {@link #ownPaths} on one of its domains. Returns null only if it suspends the request. */
    default @Nullable LocalReply answer(FilteredRequest request) {
        return LocalReply.UNKNOWN_HOST;
    }

    /**
     * The upstreams that the proxy needs for it. Asked for each spec.
     *
     * @param applications those that the spec has
     */
    default List<UpstreamSpec> upstreams(List<UpstreamSpec> applications) {
        return List.of();
    }

    /** Returns the problems of this login. The caller fills in the name of their subject. */
    default List<Problem> problems() {
        return List.of();
    }

    @Override
    default void close() {}
}
