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
 * The hosts and paths at which logins answer. Whoever answers there can log in as anybody. So only applications with plain names get them,
 * also while nobody else claims them.
 */
final class LoginPlaces {

    private final List<LoginConfig> logins;

    /** The names of the logins, by their hosts. */
    private final Map<String, String> byHost = new TreeMap<>();

    LoginPlaces(List<LoginConfig> logins) {
        this.logins = logins;
        logins.forEach(login -> login.hosts().forEach(host -> byHost.put(host, login.name())));
    }

    /** In order. */
    Set<String> hosts() {
        return byHost.keySet();
    }

    /** Why a claim gets nothing on a host; empty if no login is the reason. */
    Optional<Obstacle> refusal(String host, RouteClaim claim) {
        String name = claim.claimant().application();
        return byHost.containsKey(host) && ApplicationNames.isQualified(name)
                ? Optional.of(RegistryProblem.HOST_OF_LOGIN.obstacle(
                        byHost.get(host), ApplicationNames.ownerOf(name), UpstreamSpec.localName(name)))
                : Optional.empty();
    }

    /** Whether a tenant's claim lies within a path of a login's application, such as the callback of oauth2-proxy. */
    boolean intrudes(RouteClaim claim, RouteClaim other) {
        return !logins.isEmpty()
                && ApplicationNames.isQualified(claim.claimant().application())
                && logins.stream()
                        .anyMatch(login -> login.isServedBy(other.claimant().application()))
                && other.paths().stream()
                        .anyMatch(own -> claim.paths().stream().anyMatch(path -> (path + "/").startsWith(own + "/")));
    }
}
