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

    /** @param ignoresCase selects the routes whose prefixes also match in another ASCII case. Of equally long prefixes, the exact one wins */
    @Nullable
    Route match(byte[] path, int offset, int length, Predicate<Route> ignoresCase);

    /** Number of prefixes. */
    int size();

    /**
     * Returns an upper bound for the length in bytes of the prefixes that start with {@code beginning}, or 0 if there
     * are none. Case is ignored, and {@code beginning} must be in lower case.
     */
    int reach(byte[] beginning);

    /** The length in bytes of the longest prefix that the rewrite of any route removes from a path or puts in front of it. */
    int rewriteReach();

    /** The routes, each once. */
    Collection<Route> routes();

    /** The routes by prefix. A prefix has no trailing slash, except {@code /} itself. */
    Map<String, Route> byPrefix();

    /** @param byPrefix prefixes start with a slash */
    static PathIndex of(Map<String, Route> byPrefix) {
        return byPrefix.size() <= PathList.MOST ? PathList.of(byPrefix) : new PathTable(byPrefix);
    }
}
