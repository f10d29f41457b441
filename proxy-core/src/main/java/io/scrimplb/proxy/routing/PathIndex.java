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
     * Returns the route with the longest prefix that matches the path, or null if there is none.
     *
     * @param ignoresCase selects the routes whose prefixes match regardless of ASCII case; among prefixes of equal
     *     length, an exact match wins
     */
    @Nullable
    Route match(byte[] path, int offset, int length, Predicate<Route> ignoresCase);

    /** Number of prefixes. */
    int size();

    /**
     * Finds the path prefixes that start with {@code beginning}, ignoring case, and returns an upper bound on their
     * length in bytes. Returns 0 if there are none. The argument must be in lower case.
     */
    int reach(byte[] beginning);

    /** Returns the length in bytes of the longest prefix that any route's rewrite removes or adds. */
    int rewriteReach();

    /** Returns the distinct routes. */
    Collection<Route> routes();

    /** The routes by prefix. A prefix has no trailing slash, except {@code /} itself. */
    Map<String, Route> byPrefix();

    /** @param byPrefix prefixes start with a slash */
    static PathIndex of(Map<String, Route> byPrefix) {
        return byPrefix.size() <= PathList.MOST ? PathList.of(byPrefix) : new PathTable(byPrefix);
    }
}
