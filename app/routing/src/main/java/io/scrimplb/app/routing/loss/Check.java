package io.scrimplb.app.routing.loss;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A filter that keeps strangers out, reduced to its kind and the requests to which it applies. It does not say whom the
 * filter admits, so a changed password is the same check.
 */
record Check(Kind kind, Scope when, List<Scope> unless) {

    enum Kind {
        PASSWORD,
        LOGIN,
        CLIENT_CERTIFICATE,
        ALLOW_LIST,
        /** Admits nobody. It can take the place of any other check, but its own loss is not reported. */
        REFUSAL
    }

    static List<Check> of(List<FilterSpec> filters) {
        List<Check> checks = new ArrayList<>();
        for (FilterSpec filter : filters) {
            kindOf(filter.unconditional())
                    .map(kind -> filter instanceof ConditionalSpec conditional
                            ? new Check(
                                    kind,
                                    Scope.of(conditional.when()),
                                    conditional.unless().stream().map(Scope::of).toList())
                            : new Check(kind, Scope.ALL, List.of()))
                    .ifPresent(checks::add);
        }
        return List.copyOf(checks);
    }

    static Check refusalOf(Scope scope) {
        return new Check(Kind.REFUSAL, scope, List.of());
    }

    private static Optional<Kind> kindOf(FilterSpec filter) {
        if (filter.equals(AuthSpec.NOBODY)
                || (filter instanceof RespondSpec && filter.protection() == FilterSpec.Protection.ACCESS)) {
            return Optional.of(Kind.REFUSAL);
        }
        if (filter instanceof AuthSpec auth) {
            return Optional.of(auth.login().isEmpty() ? Kind.PASSWORD : Kind.LOGIN);
        }
        if (filter instanceof AllowSpec allow) {
            boolean admitsEverybody = allow.networks().stream()
                    .flatMap(network -> NetworkTypes.network(network).stream())
                    .anyMatch(network -> network.prefixLength() == 0);
            return admitsEverybody ? Optional.empty() : Optional.of(Kind.ALLOW_LIST);
        }
        return filter instanceof ClientCertificateSpec ? Optional.of(Kind.CLIENT_CERTIFICATE) : Optional.empty();
    }

    /** Returns this check for only the requests in a scope, or empty if it applies to none of them. */
    Optional<Check> within(Scope scope) {
        return when.intersect(scope).map(both -> new Check(kind, both, unless));
    }

    /** Returns whether each request that meets this check would meet one of the others, of whatever kind. */
    boolean isCoveredBy(List<Check> others) {
        return kind == Kind.REFUSAL || isWithin(others);
    }

    private boolean isWithin(List<Check> others) {
        return covers(
                Stream.concat(unless.stream().map(Check::refusalOf), others.stream())
                        .toList(),
                when);
    }

    /** Like {@link #isCoveredBy}, but counts only the checks of this kind, and refusals. */
    boolean isKeptBy(List<Check> others) {
        return kind == Kind.REFUSAL || isEnforcedBy(others);
    }

    /** Like {@link #isKeptBy}, but a refusal has to be kept too. */
    boolean isEnforcedBy(List<Check> others) {
        return isWithin(others.stream()
                .filter(other -> other.kind == kind || other.kind == Kind.REFUSAL)
                .toList());
    }

    private static boolean covers(List<Check> checks, Scope scope) {
        for (Check check : checks) {
            if (check.when.includes(scope)) {
                List<Check> rest = new ArrayList<>(checks);
                rest.remove(check);
                return check.unless.stream()
                        .flatMap(exempt -> exempt.intersect(scope).stream())
                        .allMatch(exempt -> covers(rest, exempt));
            }
        }
        List<Scope> parts = scope.parts();
        return !parts.isEmpty() && parts.stream().allMatch(part -> covers(checks, part));
    }

    /** Returns about how long the check is when it is saved. */
    int chars() {
        return 60 + when.chars() + unless.stream().mapToInt(Scope::chars).sum();
    }
}
