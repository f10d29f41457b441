package io.scrimplb.app.routing.loss;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.Condition;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A set of requests, such as those of a route or a {@link Condition}. Immutable.
 *
 * @param limits the accepted values of each property of a request. A property that is not listed may have any value
 */
record Scope(Map<String, List<String>> limits) {
    static final Scope ALL = new Scope(Map.of());

    private static final String HOST = "host";
    private static final String PATH = "path";
    private static final String CLIENT = "client";

    /** Marks a path that is not a prefix. */
    private static final String EXACT = "=";

    private static final int HASH_CHARS = 8;

    Scope {
        limits = Map.copyOf(limits);
    }

    static Scope of(Route route) {
        return ALL.with(HOST, route.host().isEmpty() ? List.of() : List.of(route.host()))
                .with(PATH, route.path().isEmpty() ? List.of() : List.of(route.path()));
    }

    static Scope of(Condition condition) {
        List<String> paths = condition.exactPaths().isEmpty()
                ? condition.paths().stream()
                        .map(path -> path.replaceFirst("(?<=.)/$", ""))
                        .toList()
                : condition.exactPaths().stream().map(path -> EXACT + path).toList();
        Scope scope = ALL.with(HOST, condition.domains())
                .with(PATH, paths)
                .with(CLIENT, condition.clients())
                .with("suffix", condition.suffixes())
                .with("method", condition.methods());
        for (Map.Entry<String, List<String>> header : condition.headers().entrySet()) {
            // The value may be a secret, and scopes are saved.
            List<String> hashes = header.getValue().stream()
                    .map(value -> Sha256.hex(value).substring(0, HASH_CHARS))
                    .toList();
            scope = scope.with("header " + header.getKey().toLowerCase(Locale.ROOT), hashes);
        }
        return scope;
    }

    private Scope with(String property, List<String> values) {
        if (values.isEmpty()
                || (property.equals(HOST) && values.contains(Claims.ANY_DOMAIN))
                || (property.equals(PATH) && values.contains("/"))) {
            return this;
        }
        Map<String, List<String>> all = new HashMap<>(limits);
        all.put(property, values);
        return new Scope(all);
    }

    /** Returns whether every request of the other scope is in this scope. */
    boolean includes(Scope other) {
        return limits.entrySet().stream().allMatch(limit -> {
            List<String> values = other.limits.get(limit.getKey());
            return values != null
                    && within(limit.getKey(), limit.getValue(), values).count() == values.size();
        });
    }

    /** Returns the requests that are in both scopes, or empty if there are none. */
    Optional<Scope> intersect(Scope other) {
        Map<String, List<String>> both = new HashMap<>(limits);
        other.limits.forEach((property, theirs) -> both.merge(
                property,
                theirs,
                (ours, same) -> Stream.concat(within(property, ours, theirs), within(property, theirs, ours))
                        .distinct()
                        .toList()));
        return both.containsValue(List.of()) ? Optional.empty() : Optional.of(new Scope(both));
    }

    /** Divides the scope by the values of one property. Returns nothing if no property has several values. */
    List<Scope> parts() {
        return limits.entrySet().stream()
                .filter(limit -> limit.getValue().size() > 1)
                .limit(1)
                .flatMap(limit -> limit.getValue().stream().map(value -> with(limit.getKey(), List.of(value))))
                .toList();
    }

    /** Returns the inner values that one of the outer values includes. */
    private static Stream<String> within(String property, List<String> outer, List<String> inner) {
        return inner.stream().filter(value -> outer.stream().anyMatch(wider -> includes(property, wider, value)));
    }

    private static boolean includes(String property, String outer, String inner) {
        return outer.equals(inner)
                || switch (property) {
                    case HOST -> Claims.covers(outer, inner);
                    case PATH -> includesPath(outer, inner.startsWith(EXACT) ? inner.substring(1) : inner);
                    case CLIENT -> includesNetwork(outer, inner);
                    default -> false;
                };
    }

    private static boolean includesPath(String outer, String path) {
        return outer.startsWith(EXACT)
                ? outer.endsWith("*") && path.startsWith(outer.substring(1, outer.length() - 1))
                : (path + "/").startsWith(outer + "/");
    }

    private static boolean includesNetwork(String outer, String inner) {
        AddressRange wide = NetworkTypes.network(outer).orElse(null);
        AddressRange narrow = NetworkTypes.network(inner).orElse(null);
        return wide != null
                && narrow != null
                && wide.prefixLength() <= narrow.prefixLength()
                && wide.contains(narrow.network());
    }

    /** Returns about how long the scope is when it is saved. */
    int chars() {
        return limits.toString().length();
    }
}
