package io.scrimplb.app.access.api;

import io.scrimplb.app.access.auth.oidc.User;
import io.scrimplb.app.access.config.ConsoleConfig;
import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.admin.AdminResponder;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.ApiTokens;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Serves the web console at its public domain. No backend is involved: the console's route has a chain of proxy filters
 * that limit the request rate, authenticate the user and produce the response. Thread-safe.
 */
public final class ConsoleDomain implements AutoCloseable {
    /** The rate limit per client. Loading the console takes about forty requests. */
    private static final RateLimitSpec RATE = new RateLimitSpec(30, Duration.ofSeconds(1), 600, "");

    private static final Condition AT_LOGIN = new Condition(
            List.of(), List.of(), List.of(SessionResources.LOGIN), List.of(), List.of(), List.of(), Map.of());

    /**
     * An internal header that tells the console which login settings the proxy applied to a request.
     *
     * <p>The console trusts headers such as {@code Remote-User} only if those settings are still current. Before a
     * reload, the proxy may not have been stripping forged values of that header.
     */
    private static final String GUARDED = "x-scrimp-login";

    private final AdminResponder responder;

    /** @param pages the pages served on the admin address */
    public ConsoleDomain(AdminSources pages, SessionResources sessions, ApiTokens tokens) {
        // If two resources have the same path, the first takes precedence.
        List<Resource> resources = new ArrayList<>(sessions.onDomain());
        resources.addAll(pages.resources());
        this.responder = new AdminResponder(
                new AdminSources(pages.notReady(), pages.metrics(), pages.status(), resources, pages.changes()),
                tokens);
    }

    /**
     * Adds the console's filters to a spec. The caller must then pass the result to {@code AuthFeature.bind}, which
     * makes the authentication filters executable.
     */
    public ProxySpec bind(ProxySpec spec, Optional<LoginConfig> login) {
        List<UpstreamSpec> upstreams = new ArrayList<>(spec.upstreams());
        upstreams.replaceAll(upstream -> upstream.name().equals(RoutingHints.CONSOLE_UPSTREAM)
                ? upstream.withOnly(filters(upstream, login))
                : upstream);
        return spec.withRouting(spec.routes(), upstreams);
    }

    private List<FilterSpec> filters(UpstreamSpec upstream, Optional<LoginConfig> login) {
        List<FilterSpec> filters = new ArrayList<>(upstream.filters());
        filters.add(RATE);
        login.ifPresent(used -> {
            filters.add(0, new AuthGuardSpec(used.headers(), List.of(), false, List.of(used)));
            // Let every authenticated user through this filter. The console checks the user's role later.
            var anybody = new AuthSpec(Map.of(), used.name(), List.of(AuthSpec.EVERYBODY), List.of(), login);
            filters.add(new ConditionalSpec(AT_LOGIN, List.of(), anybody));
        });
        filters.add(new HeadersSpec(
                new HeaderEditSpec(Map.of(GUARDED, fingerprint(login)), Map.of(), List.of()), HeaderEditSpec.NONE));
        filters.add(responder);
        return filters;
    }

    /**
     * Identifies the console user from the headers set by the authentication filter, such as {@code Remote-User}.
     *
     * @param headers the request headers, keyed by lower-case name
     * @return the user, or empty unless trustworthy headers identify an operator or a viewer
     */
    static Optional<ConsoleSessions.User> user(ConsoleConfig console, Map<String, String> headers) {
        String name = "";
        String email = "";
        List<String> groups = new ArrayList<>();
        LoginConfig login = console.login().orElseThrow();
        if (!fingerprint(console.login()).equals(headers.get(GUARDED))) {
            return Optional.empty();
        }
        for (String header : login.headers()) {
            String key = header.toLowerCase(Locale.ROOT);
            String value = new String(
                    headers.getOrDefault(key, "").getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
            if (value.isEmpty()) {
                continue;
            }
            if (key.endsWith("user") || key.endsWith("username")) {
                name = value;
            } else if (key.endsWith("email") && value.chars().allMatch(c -> c < 0x80)) {
                // The ASCII check above prevents impersonation. For example, toLowerCase() would turn the Unicode
                // Kelvin sign into "k", possibly yielding another user's address.
                email = value.toLowerCase(Locale.ROOT);
            } else if (key.endsWith("groups")) {
                boolean bars = key.startsWith("x-authentik-") && login.kind() instanceof LoginConfig.Forward;
                Arrays.stream(value.split(bars ? "\\|" : ","))
                        .map(String::strip)
                        .forEach(groups::add);
            }
        }
        return name.isEmpty() && email.isEmpty() && groups.isEmpty()
                ? Optional.empty()
                : console.fromLogin(
                        email.isEmpty() ? name : email, email, headers.containsKey(User.PRIVATE_HEADER), groups);
    }

    private static String fingerprint(Optional<LoginConfig> login) {
        return login.map(config -> config.name() + "/" + String.join(",", config.headers()))
                .orElse("none");
    }

    @Override
    public void close() {
        responder.close();
    }
}
