package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Keeps tenants off the routes of authentication services, even while a service is down. A tenant on such a route could
 * impersonate any user.
 *
 * <p>A tenant's application is recognized by its qualified name, such as {@code auth@example.com}. To let a tenant run
 * the authentication service, the operator can grant it an unqualified name, such as {@code auth}.
 */
final class LoginPlaces {

    private final List<LoginConfig> logins;

    /** Maps each host of an authentication service to the name of that service. */
    private final Map<String, String> byHost = new TreeMap<>();

    LoginPlaces(List<LoginConfig> logins) {
        this.logins = logins;
        logins.forEach(login -> login.hosts().forEach(host -> byHost.put(host, login.name())));
    }

    /** Returns the login hosts in sorted order. */
    Set<String> hosts() {
        return byHost.keySet();
    }

    /**
     * Keeps tenants from claiming an authentication service's host. Returns the reason for the refusal, or empty for
     * any other claim.
     */
    Optional<Obstacle> refusal(String host, RouteClaim claim) {
        if (claim.claimant().rank().limited()
                && !byHost.containsKey(host)
                && logins.stream()
                        .anyMatch(login -> login.isServedBy(claim.claimant().application()))) {
            return Optional.of(
                    RegistryProblem.ROUTE_OF_LOGIN.obstacle(claim.claimant().application()));
        }
        return byHost.containsKey(host) && claim.claimant().rank().limited()
                ? Optional.of(RegistryProblem.HOST_OF_LOGIN.obstacle(byHost.get(host)))
                : Optional.empty();
    }

    /**
     * Returns whether a tenant wants a path that belongs to an authentication service. For example, with the service at
     * {@code /oauth2}, tenants may not take {@code /oauth2/callback}.
     *
     * @param claim the routes to check
     * @param other the routes of another application, which may be an authentication service
     */
    boolean intrudes(RouteClaim claim, RouteClaim other) {
        return !logins.isEmpty()
                && claim.claimant().rank().limited()
                && logins.stream()
                        .anyMatch(login -> login.isServedBy(other.claimant().application()))
                && other.paths().stream()
                        .anyMatch(own -> claim.paths().stream().anyMatch(path -> (path + "/").startsWith(own + "/")));
    }
}
