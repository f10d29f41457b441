package io.scrimplb.app.access;

import io.scrimplb.app.access.api.ConsoleDomain;
import io.scrimplb.app.access.api.SessionResources;
import io.scrimplb.app.access.api.UserSessionsResource;
import io.scrimplb.app.access.auth.oidc.RemovedUsers;
import io.scrimplb.app.access.catalogue.AccessProblem;
import io.scrimplb.app.access.config.ConsoleConfig;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.feature.AdminAddress;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.store.credentials.AccessControl;
import io.scrimplb.app.platform.store.credentials.ConsoleSessions;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets users log in to the web console, and serves the console at {@code console.domain} if that is configured. The
 * classes for serving that domain are loaded on first use. Thread-safe.
 */
public final class ConsoleFeature implements Feature {
    private final Supplier<Optional<ConsoleConfig>> config;
    private final AccessControl access;
    private final SessionResources sessions;
    private final UserSessionsResource userSessions;
    private final AdminAddress admin;
    private final Supplier<AdminSources> pages;
    private final Runnable bindAgain;
    private volatile Optional<String> url = Optional.empty();
    private @Nullable ConsoleDomain domain;
    private boolean closed;

    /**
     * Creates the feature.
     *
     * @param pages supplies the admin pages; called only after all features have opened
     * @param bindAgain reconfigures the proxy in order to rebuild the console's filters
     */
    ConsoleFeature(
            Supplier<LoadBalancerConfig> settings,
            AccessControl access,
            AuthFeature auth,
            RemovedUsers removedUsers,
            AdminAddress admin,
            Supplier<AdminSources> pages,
            Runnable bindAgain) {
        this.config = () -> settings.get().section(ConsoleConfig.class);
        this.access = access;
        ConsoleSessions issued = access.sessions(
                rule -> settings.get().section(ConsoleConfig.class).flatMap(console -> console.sessionTime(rule)));
        this.sessions = new SessionResources(issued, config, auth::passwords);
        this.userSessions = new UserSessionsResource(removedUsers, issued, config);
        this.admin = admin;
        this.pages = pages;
        this.bindAgain = bindAgain;
    }

    @Override
    public void open(FeatureContext context) {
        context.addResources(sessions.resources(() -> url, admin::address));
        context.addResources(List.of(userSessions.resource()));
        context.addProblems(() -> config.get().isPresent() && access.keys().isEmpty()
                ? List.of(AccessProblem.CONSOLE_WITHOUT_SECRET.of())
                : List.of());
        // Rebuild the console's filters after each configuration reload. Otherwise, a reload that changes only the
        // console's login settings would leave the old filters in use.
        context.onReload(() -> url.ifPresent(served -> bindAgain.run()));
    }

    /**
     * Creates a single-use console login link with operator access. Returns empty if the admin address is disabled.
     * Requires a cluster secret.
     */
    public Optional<CompletableFuture<String>> operatorLink() {
        return admin.address().map(sessions::operatorLink);
    }

    /**
     * Returns the proxy configuration with the web console's request filters added. Returns it unchanged if it has no
     * route to the console.
     */
    synchronized ProxySpec bind(ProxySpec spec) {
        Optional<ConsoleConfig> console = config.get();
        url = console.flatMap(any -> spec.routes().stream()
                .filter(route -> route.upstream().equals(RoutingHints.CONSOLE_UPSTREAM))
                .filter(route -> usesTls(spec, route.listener()))
                .findFirst()
                .map(route ->
                        "https://" + route.host() + (route.listener().equals("443") ? "" : ":" + route.listener())));
        if (url.isEmpty() || closed) {
            return spec;
        }
        if (domain == null) {
            domain = new ConsoleDomain(pages.get(), sessions, access);
        }
        return domain.bind(spec, console.flatMap(ConsoleConfig::login));
    }

    /** The port that redirects to HTTPS can have a route for the console too. */
    private static boolean usesTls(ProxySpec spec, String listener) {
        return spec.listeners().stream()
                .anyMatch(any ->
                        any instanceof HttpListenerSpec http && http.name().equals(listener) && http.tls());
    }

    /**
     * Does nothing. When a new process takes over the ports, this process must keep serving the console on its open
     * connections.
     */
    @Override
    public void release() {}

    @Override
    public synchronized void close() {
        closed = true;
        if (domain != null) {
            domain.close();
        }
    }
}
