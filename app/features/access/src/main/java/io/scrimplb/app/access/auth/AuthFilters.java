package io.scrimplb.app.access.auth;

import io.scrimplb.app.access.auth.oidc.Logouts;
import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.platform.config.settings.PasswordHashes;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replaces each {@link AuthSpec} and {@link AuthGuardSpec} in a spec with an executable filter. Filters and {@link
 * Login} instances are reused while their configuration is unchanged. Only {@link #problems} is thread-safe.
 */
public final class AuthFilters implements AutoCloseable {

    private final AuthContext context;
    private volatile Map<LoginConfig, Login> logins = Map.of();
    private Map<FilterSpec, FilterSpec> filters = Map.of();

    /** Created lazily when an application or the console first needs password checks. */
    private @Nullable PasswordChecks passwords;

    /** Opened when the first OpenID Connect login is used. */
    private @Nullable Logouts logouts;

    public AuthFilters(AuthContext context) {
        this.context = context;
    }

    private Login open(LoginConfig config) {
        if (config.kind() instanceof LoginConfig.Forward forward) {
            return new ForwardLogin(config, forward, context, ForwardLogin.MAX_IN_FLIGHT);
        }
        if (logouts == null) {
            logouts = context.openLogouts().get();
            logouts.onChange(context.reviewAccess());
        }
        return new OidcLogin(config, (LoginConfig.Oidc) config.kind(), context, logouts);
    }

    public ProxySpec bind(ProxySpec spec) {
        follow(spec.upstreams());
        Map<FilterSpec, FilterSpec> next = new HashMap<>();
        List<UpstreamSpec> upstreams = new ArrayList<>(spec.upstreams());
        upstreams.replaceAll(upstream -> guard(upstream).isEmpty()
                ? upstream
                : upstream.withOnly(upstream.filters().stream()
                        .map(filter -> filter.map(value -> bound(value, next)))
                        .toList()));
        filters = next;
        logins.values().forEach(login -> upstreams.addAll(login.upstreams(spec.upstreams())));
        return spec.withRouting(LoginRoutes.add(spec.routes(), upstreams), upstreams);
    }

    private static Optional<AuthGuardSpec> guard(UpstreamSpec upstream) {
        return !upstream.filters().isEmpty() && upstream.filters().get(0) instanceof AuthGuardSpec guard
                ? Optional.of(guard)
                : Optional.empty();
    }

    /** Starts the login methods that the upstreams need, and closes any that are no longer needed. */
    private void follow(List<UpstreamSpec> upstreams) {
        Map<LoginConfig, Login> before = new HashMap<>(logins);
        Map<LoginConfig, Login> next = new LinkedHashMap<>();
        upstreams.stream()
                .flatMap(upstream -> guard(upstream).stream())
                .flatMap(guard -> guard.logins().stream())
                .distinct()
                .forEach(config -> {
                    Login known = before.remove(config);
                    next.put(config, known == null ? open(config) : known);
                });
        logins = next;
        before.values().forEach(Login::close);
    }

    private FilterSpec bound(FilterSpec value, Map<FilterSpec, FilterSpec> next) {
        return (value instanceof AuthSpec && !value.equals(AuthSpec.NOBODY)) || value instanceof AuthGuardSpec
                ? next.computeIfAbsent(
                        value, same -> Objects.requireNonNullElseGet(filters.get(value), () -> create(value)))
                : value;
    }

    private FilterSpec create(FilterSpec value) {
        if (!(value instanceof AuthSpec rule)) {
            return AuthGuard.of((AuthGuardSpec) value, this::login);
        }
        if (rule.login().isEmpty()) {
            return new PasswordFilter(rule, checks());
        }
        LoginConfig config = rule.service().orElse(null);
        return config == null ? new Unusable() : new LoginFilter(rule, config, login(config));
    }

    private PasswordChecks checks() {
        if (passwords == null) {
            Worker worker = context.workers().apply("passwords");
            passwords = new PasswordChecks(context, worker, worker::nanoTime, PasswordHashes::matches);
        }
        return passwords;
    }

    public Passwords passwords() {
        return new Passwords(checks());
    }

    /**
     * A filter that rejects every request. It is used when an {@code auth} filter names an unknown login method, so
     * that the application is not left unprotected.
     */
    private record Unusable() implements RequestFilter {
        @Override
        public LocalReply apply(FilteredRequest request) {
            return LoginFilter.UNUSABLE;
        }

        @Override
        public Protection protection() {
            return Protection.ACCESS;
        }

        @Override
        public String name() {
            return "auth";
        }
    }

    private Login login(LoginConfig config) {
        return Objects.requireNonNull(logins.get(config));
    }

    /** Returns the current problems of all logins. */
    public List<Problem> problems() {
        List<Problem> all = new ArrayList<>();
        logins.forEach((config, login) ->
                login.problems().forEach(problem -> all.add(problem.withSubject(new Subject("login", config.name())))));
        return all;
    }

    @Override
    public void close() {
        logins.values().forEach(Login::close);
        logins = Map.of();
        if (passwords != null) {
            passwords.close();
        }
        if (logouts != null) {
            logouts.close();
        }
    }
}
