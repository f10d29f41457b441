package io.scrimplb.app.model.application;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The requests to which an access filter applies, without regard to its exemptions. The lists are those of a {@link
 * Condition}, so an empty one matches everything. Contains no secret.
 *
 * @param limit a hash of the methods, clients and headers that the condition names; empty if it names none
 */
public record Coverage(
        @JsonInclude(NON_EMPTY) List<String> domains,
        @JsonInclude(NON_EMPTY) List<String> paths,
        @JsonInclude(NON_EMPTY) List<String> exactPaths,
        @JsonInclude(NON_EMPTY) List<String> suffixes,
        @JsonInclude(NON_DEFAULT) String limit) {
    public static final Coverage ALL = new Coverage(List.of(), List.of(), List.of(), List.of(), "");

    /** Maximum length of the lists, because each guarded route stores them. A longer condition is known only by its hash. */
    private static final int MAX_CHARS = 2_000;

    private static final int HASH_DIGITS = 12;

    public static Coverage of(FilterSpec filter) {
        if (!(filter instanceof ConditionalSpec conditional)) {
            return ALL;
        }
        Condition when = conditional.when();
        String others = List.of(when.methods(), when.clients(), when.headers()).toString();
        boolean hasOthers = !when.methods().isEmpty()
                || !when.clients().isEmpty()
                || !when.headers().isEmpty();
        var coverage = new Coverage(
                when.domains(), when.paths(), when.exactPaths(), when.suffixes(), hasOthers ? hash(others) : "");
        return coverage.toString().length() <= MAX_CHARS
                ? coverage
                : new Coverage(List.of(), List.of(), List.of(), List.of(), hash(when.toString()));
    }

    private static String hash(String text) {
        return Sha256.hex(text).substring(0, HASH_DIGITS);
    }

    /** Returns a condition that matches these requests, whatever their method, client and headers. */
    public Condition toCondition() {
        return new Condition(domains, paths, exactPaths, suffixes, List.of(), List.of(), Map.of());
    }

    public boolean namesPaths() {
        return !paths.isEmpty() || !exactPaths.isEmpty() || !suffixes.isEmpty();
    }

    /** Returns whether some request of a route may be among these. */
    public boolean overlaps(Route route) {
        return matches(domains, domain -> Claims.covers(domain, route.host()) || Claims.covers(route.host(), domain))
                && matches(paths, path -> isBelow(path, route.path()) || isBelow(route.path(), path))
                && matches(exactPaths, path -> path.endsWith("*") || isBelow(path, route.path()));
    }

    /** Returns whether these requests have all URLs of a route. */
    public boolean spans(Route route) {
        return exactPaths.isEmpty()
                && suffixes.isEmpty()
                && matches(domains, domain -> Claims.covers(domain, route.host()))
                && matches(paths, path -> isBelow(route.path(), path));
    }

    /** Returns whether every request of a route is among these. */
    public boolean includes(Route route) {
        return limit.isEmpty() && spans(route);
    }

    /** Returns whether every request that a route and {@code other} have in common is known to be among these. */
    public boolean includes(Coverage other, Route route) {
        List<String> otherPaths = other.paths.isEmpty() ? other.exactPaths : other.paths;
        boolean hasHosts = includes(domains, other.domains, Claims::covers)
                || matches(domains, domain -> Claims.covers(domain, route.host()));
        boolean hasPaths = includes(paths, otherPaths, (prefix, path) -> isBelow(path, prefix))
                || matches(paths, path -> isBelow(route.path(), path));
        return hasHosts
                && hasPaths
                && includes(exactPaths, other.exactPaths, String::equals)
                && includes(suffixes, other.suffixes, String::equals)
                && (limit.isEmpty() || limit.equals(other.limit));
    }

    /** Divides these requests by their paths. */
    public List<Coverage> parts() {
        if (!paths.isEmpty()) {
            return paths.stream()
                    .map(path -> new Coverage(domains, List.of(path), exactPaths, suffixes, limit))
                    .toList();
        }
        return exactPaths.isEmpty()
                ? List.of(this)
                : exactPaths.stream()
                        .map(path -> new Coverage(domains, paths, List.of(path), suffixes, limit))
                        .toList();
    }

    /** Returns the paths, or else the domains, for a message. */
    public List<String> names() {
        return namesPaths()
                ? Stream.of(paths, exactPaths, suffixes).flatMap(List::stream).toList()
                : domains;
    }

    private static boolean matches(List<String> values, Predicate<String> test) {
        return values.isEmpty() || values.stream().anyMatch(test);
    }

    private static boolean includes(List<String> outer, List<String> inner, BiPredicate<String, String> covers) {
        return outer.isEmpty()
                || (!inner.isEmpty()
                        && inner.stream().allMatch(value -> matches(outer, wider -> covers.test(wider, value))));
    }

    /** Returns whether a path is a prefix of whole segments, or lies below it. */
    public static boolean isBelow(String path, String prefix) {
        return (path + "/").startsWith(prefix.endsWith("/") ? prefix : prefix + "/");
    }
}
