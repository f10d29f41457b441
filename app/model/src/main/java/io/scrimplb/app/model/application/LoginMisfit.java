package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The reason why an {@code auth} filter cannot use the login that it names, so that clients get 503. The registry reports it for running
 * applications, and the checks of a file or a document warn about it in advance.
 */
public record LoginMisfit(String fault, String remedy) {

    /** What keeps the filter from using its login on any host. */
    public static Optional<LoginMisfit> of(AuthSpec auth, Optional<LoginConfig> named) {
        if (named.isEmpty()) {
            return Optional.of(new LoginMisfit(
                    "refers to the login " + auth.login() + ", which is not defined on this load balancer",
                    "add it to logins, or correct the name"));
        }
        LoginConfig login = named.get();
        boolean hasRules = !auth.emails().isEmpty() || !auth.groups().isEmpty();
        if (hasRules && login.kind() instanceof LoginConfig.Forward) {
            return Optional.of(new LoginMisfit(
                    "has emails or groups, which need a login with oidc",
                    "set these rules in the service behind " + login.name()));
        }
        if (!hasRules && login.hasForeignProvider()) {
            return Optional.of(new LoginMisfit(
                    "would admit everyone who has an account at the provider of " + login.name(),
                    "add emails or groups; \"emails\": \"*\" allows all of them"));
        }
        return Optional.empty();
    }

    /** For the hosts that a login does not cover. */
    public static LoginMisfit outside(LoginConfig login) {
        return new LoginMisfit(
                "uses the login " + login.name() + " outside its domains", "add the domain to the login's domains");
    }

    /**
     * One line for each of these filters that would give 503.
     *
     * @param hosts those of the application, as far as they are known
     */
    public static List<String> among(List<FilterSpec> filters, Collection<String> hosts, List<LoginConfig> logins) {
        return filters.stream()
                .flatMap(filter -> line(filter, hosts, logins).stream())
                .toList();
    }

    private static Optional<String> line(FilterSpec filter, Collection<String> hosts, List<LoginConfig> logins) {
        if (!(filter.unconditional() instanceof AuthSpec auth) || auth.login().isEmpty()) {
            return Optional.empty();
        }
        Optional<LoginConfig> named =
                logins.stream().filter(one -> one.name().equals(auth.login())).findFirst();
        return of(auth, named)
                .map(misfit -> "auth " + misfit.text("clients"))
                .or(() -> named.flatMap(login -> AuthSpec.hostsOf(filter, hosts).stream()
                        .filter(host -> !login.covers(host))
                        .findFirst()
                        .map(host -> "auth " + outside(login).text("clients of " + host))));
    }

    /** The end of a sentence about the filter. */
    private String text(String clients) {
        return fault + ", so " + clients + " get 503: " + remedy;
    }
}
