package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.routing.registry.RegistryProblem.Obstacle;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Keeps tenants from serving the hosts and paths of authentication services, which would let them impersonate any user.
 * This applies even while nothing serves those hosts and paths.
 *
 * <p>The operator can exempt a tenant's application by giving it an unqualified name, such as {@code auth} instead of
 * {@code auth@example.com}.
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
     * Keeps tenants from claiming routes on a host that is used for logging in. Returns the reason if the claim is
     * rejected, or empty otherwise.
     */
    Optional<Obstacle> refusal(String host, RouteClaim claim) {
        String name = claim.claimant().application();
        return byHost.containsKey(host) && ApplicationNames.isQualified(name)
                ? Optional.of(RegistryProblem.HOST_OF_LOGIN.obstacle(
                        byHost.get(host), ApplicationNames.ownerOf(name), UpstreamSpec.localName(name)))
                : Optional.empty();
    }

    /**
     * Returns whether a tenant's paths in {@code claim} would capture requests meant for an authentication service. For
     * example, a tenant must not take {@code /oauth2/callback} if oauth2-proxy serves {@code /oauth2}.
     *
     * @param other another application's paths, which matter only if it is an authentication service
     */
    boolean intrudes(RouteClaim claim, RouteClaim other) {
        return !logins.isEmpty()
                && ApplicationNames.isQualified(claim.claimant().application())
                && logins.stream()
                        .anyMatch(login -> login.isServedBy(other.claimant().application()))
                && other.paths().stream()
                        .anyMatch(own -> claim.paths().stream().anyMatch(path -> (path + "/").startsWith(own + "/")));
    }
}
