package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * A configuration mistake in an {@code auth} filter, such as a misspelt login name. Clients get 503 until the mistake
 * is fixed.
 */
public record LoginMismatch(String fault, String remedy) {

    /**
     * Checks that an {@code auth} filter refers to an existing login, and that its {@code emails} and {@code groups}
     * rules are valid for that login. Domains are not checked.
     *
     * @param named the login that the filter refers to, or empty if it is not defined
     * @return the mistake, or empty if there is none
     */
    public static Optional<LoginMismatch> of(AuthSpec auth, Optional<LoginConfig> named) {
        if (named.isEmpty()) {
            return Optional.of(new LoginMismatch(
                    "refers to the login " + auth.login() + ", which is not defined on this load balancer",
                    "define the login under 'logins', or correct the name"));
        }
        LoginConfig login = named.get();
        boolean hasRules = !auth.emails().isEmpty() || !auth.groups().isEmpty();
        if (hasRules && login.kind() instanceof LoginConfig.Forward) {
            return Optional.of(new LoginMismatch(
                    "sets 'emails' or 'groups', which work only with an 'oidc' login",
                    "restrict access in the authentication service of the login " + login.name()));
        }
        if (!hasRules && login.hasForeignProvider()) {
            return Optional.of(new LoginMismatch(
                    "would admit everyone who has an account at the identity provider of the login " + login.name(),
                    "add 'emails' or 'groups', or set \"emails\": \"*\" to allow everyone"));
        }
        return Optional.empty();
    }

    /** Returns the error for a host that is outside the login's {@code domains}. */
    public static LoginMismatch outside(LoginConfig login) {
        return new LoginMismatch(
                "uses the login " + login.name() + " outside its domains", "add the domain to the login's domains");
    }

    /**
     * Checks each {@code auth} filter against the configured logins, and returns an error message for each mismatch.
     *
     * @param hosts the application's known hosts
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
        Optional<LoginConfig> named = logins.stream()
                .filter(login -> login.name().equals(auth.login()))
                .findFirst();
        return of(auth, named)
                .map(mismatch -> "auth " + mismatch.text("clients"))
                .or(() -> named.flatMap(login -> AuthSpec.hostsOf(filter, hosts).stream()
                        .filter(host -> !login.covers(host))
                        .findFirst()
                        .map(host -> "auth " + outside(login).text("clients of " + host))));
    }

    /**
     * Describes the mistake and its remedy. Prepend "auth " to get a complete sentence.
     *
     * @param clients who is affected, such as "clients of example.com"
     */
    private String text(String clients) {
        return fault + ", so " + clients + " get 503: " + remedy;
    }
}
