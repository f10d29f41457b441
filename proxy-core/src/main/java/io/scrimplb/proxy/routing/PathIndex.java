package io.scrimplb.proxy.routing;

import java.util.Collection;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The routes of one host by path prefix. The longest prefix that matches whole segments wins. Immutable. */
interface PathIndex {
    /** Makes {@code match} case-sensitive for all routes. */
    Predicate<Route> EXACT_CASE = route -> false;

    default @Nullable Route match(byte[] path, int offset, int length) {
        return match(path, offset, length, EXACT_CASE);
    }

    /**
     * Returns the route with the longest matching prefix, or null if none matches. If two prefixes differ only in
     * letter case, an exact match is preferred.
     *
     * @param ignoresCase tests whether a route is case-insensitive (ASCII only)
     */
    @Nullable
    Route match(byte[] path, int offset, int length, Predicate<Route> ignoresCase);

    /** Number of prefixes. */
    int size();

    /**
     * Returns the length of the longest route prefix that starts with {@code beginning}, ignoring case. For example,
     * with a route for {@code /admin}, the result for {@code /ad} is 6. Implementations may overestimate.
     *
     * @param beginning the start of a path, in lower case
     * @return the length in bytes, or 0 if there is no such prefix
     */
    int reach(byte[] beginning);

    /** Routes can rewrite a path by removing or adding a prefix. Returns the byte length of the longest such prefix. */
    int rewriteReach();

    /** Returns the distinct routes. */
    Collection<Route> routes();

    /** The routes by prefix. A prefix has no trailing slash, except {@code /} itself. */
    Map<String, Route> byPrefix();

    /** @param byPrefix prefixes start with a slash */
    static PathIndex of(Map<String, Route> byPrefix) {
        return byPrefix.size() <= PathList.MAX_PREFIXES ? PathList.of(byPrefix) : new PathTable(byPrefix);
    }
}
