package io.scrimplb.app.access;

import io.scrimplb.app.access.auth.AuthContext;
import io.scrimplb.app.access.auth.AuthFilters;
import io.scrimplb.app.access.auth.Passwords;
import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Loads {@link AuthFilters} with the first spec that needs them. Until then, they have no thread and load no class. Thread-safe. */
public final class AuthFeature implements Feature {

    private final Supplier<AuthContext> context;
    private volatile @Nullable AuthFilters filters;
    private boolean closed;

    /** @param context is asked once, when the filters are needed */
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

    /** Replaces what the registry says about {@code auth} by filters that work. */
    public synchronized ProxySpec bind(ProxySpec spec) {
        if (filters == null && !closed && spec.upstreams().stream().anyMatch(AuthFeature::isGuarded)) {
            filters = new AuthFilters(context.get());
        }
        AuthFilters loaded = filters;
        return loaded == null ? spec : loaded.bind(spec);
    }

    /** Empty after the close. */
    public synchronized Optional<Passwords> passwords() {
        if (filters == null && !closed) {
            filters = new AuthFilters(context.get());
        }
        return Optional.ofNullable(filters).map(AuthFilters::passwords);
    }

    private static boolean isGuarded(UpstreamSpec upstream) {
        return !upstream.filters().isEmpty() && upstream.filters().get(0) instanceof AuthGuardSpec;
    }

    /** Clients are still served, so they still have to log in. */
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
