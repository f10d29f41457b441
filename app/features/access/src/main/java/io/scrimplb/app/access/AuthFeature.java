package io.scrimplb.app.access;

import io.scrimplb.app.access.auth.AuthContext;
import io.scrimplb.app.access.auth.AuthFilters;
import io.scrimplb.app.access.auth.Passwords;
import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the passwords and logins that protect applications. The work is done by {@link AuthFilters}, which is
 * created on first use, so a load balancer without authentication neither loads its classes nor starts its threads.
 * Thread-safe.
 */
public final class AuthFeature implements Feature {

    private final Supplier<AuthContext> context;
    private volatile @Nullable AuthFilters filters;
    private boolean closed;

    /** @param context called once, when the filters are first needed */
    public AuthFeature(Supplier<AuthContext> context) {
        this.context = context;
    }

    @Override
    public void open(FeatureContext features) {
        features.addProblems(() -> {
            AuthFilters loaded = filters;
            return loaded == null ? List.of() : loaded.problems();
        });
    }

    /** Returns a copy of the spec, with all {@code auth} settings turned into executable filters. */
    public synchronized ProxySpec bind(ProxySpec spec) {
        if (filters == null && !closed && spec.upstreams().stream().anyMatch(AuthFeature::isGuarded)) {
            filters = new AuthFilters(context.get());
        }
        AuthFilters loaded = filters;
        return loaded == null ? spec : loaded.bind(spec);
    }

    /** Returns the password checker, or empty if this feature has been closed. */
    public synchronized Optional<Passwords> passwords() {
        if (filters == null && !closed) {
            filters = new AuthFilters(context.get());
        }
        return Optional.ofNullable(filters).map(AuthFilters::passwords);
    }

    private static boolean isGuarded(UpstreamSpec upstream) {
        return !upstream.filters().isEmpty() && upstream.filters().get(0) instanceof AuthGuardSpec;
    }

    /**
     * Called when a new process takes over the ports. This feature releases nothing at that point, because the old
     * process still has to authenticate requests on its open connections.
     */
    @Override
    public void release() {}

    @Override
    public synchronized void close() {
        closed = true;
        AuthFilters loaded = filters;
        filters = null;
        if (loaded != null) {
            loaded.close();
        }
    }
}
