package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * Finds password checks that apply to the same request. A request carries one password, so two checks lock out the
 * users of both. Conditions that cannot be compared count as separate; both checks then still apply.
 */
public final class PasswordConflicts {
    private PasswordConflicts() {}

    /** Returns one check of each conflicting pair, preferably one that covers only some requests. */
    public static List<FilterSpec> among(List<FilterSpec> filters, Collection<String> hosts) {
        List<FilterSpec> checks = filters.stream()
                .filter(filter -> filter.unconditional() instanceof AuthSpec auth
                        && auth.login().isEmpty())
                .toList();
        List<FilterSpec> conflicting = new ArrayList<>();
        for (int i = 0; i < checks.size(); i++) {
            FilterSpec later = checks.get(i);
            for (FilterSpec earlier : checks.subList(0, i)) {
                if (!narrows(earlier, later)
                        && !AuthSpec.hostsOf(later, AuthSpec.hostsOf(earlier, hosts))
                                .isEmpty()
                        && overlap(when(earlier), when(later))
                        && !exempts(earlier, when(later))
                        && !exempts(later, when(earlier))) {
                    conflicting.add(when(later).equals(Condition.ALWAYS) ? earlier : later);
                }
            }
        }
        return conflicting;
    }

    /** A check that forwards the password can be followed by one for some of its users, who then pass both. */
    private static boolean narrows(FilterSpec earlier, FilterSpec later) {
        return earlier.unconditional() instanceof AuthSpec first
                && later.unconditional() instanceof AuthSpec second
                && first.basic().forwardsPassword()
                && first.users().entrySet().containsAll(second.users().entrySet());
    }

    private static Condition when(FilterSpec filter) {
        return filter instanceof ConditionalSpec conditional ? conditional.when() : Condition.ALWAYS;
    }

    private static boolean overlap(Condition first, Condition second) {
        return (!first.readsPath() || !second.readsPath() || hasPathIn(first, second) || hasPathIn(second, first))
                && overlap(first.methods(), second.methods())
                && overlap(first.clients(), second.clients())
                && overlap(first.headers().entrySet(), second.headers().entrySet());
    }

    private static boolean overlap(Collection<?> first, Collection<?> second) {
        return first.isEmpty() || second.isEmpty() || !Collections.disjoint(first, second);
    }

    /** Returns whether an exemption of a filter may have been written for the requests of another condition. */
    private static boolean exempts(FilterSpec filter, Condition other) {
        return filter instanceof ConditionalSpec conditional
                && conditional.unless().stream()
                        .filter(unless ->
                                unless.needsHttp() || !unless.clients().isEmpty())
                        .anyMatch(unless -> (!unless.readsPath() || hasPathIn(other, unless))
                                && (unless.methods().isEmpty()
                                        || !other.methods().isEmpty())
                                && (unless.clients().isEmpty()
                                        || !other.clients().isEmpty())
                                && (unless.headers().isEmpty()
                                        || !other.headers().isEmpty()));
    }

    private static boolean hasPathIn(Condition inner, Condition outer) {
        List<String> paths = new ArrayList<>(inner.paths());
        paths.addAll(inner.exactPaths());
        return !Collections.disjoint(inner.suffixes(), outer.suffixes())
                || !Collections.disjoint(inner.exactPaths(), outer.exactPaths())
                || outer.paths().stream()
                        .map(prefix -> prefix.endsWith("/") ? prefix : prefix + "/")
                        .anyMatch(prefix -> paths.stream().anyMatch(path -> (path + "/").startsWith(prefix)));
    }
}
