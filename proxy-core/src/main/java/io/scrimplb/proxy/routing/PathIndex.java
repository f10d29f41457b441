package io.scrimplb.proxy.routing;

import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The routes of one host by path prefix. The longest prefix that matches whole segments wins. Immutable. */
interface PathIndex {
    @Nullable
    Route match(byte[] path, int offset, int length);

    /** Number of prefixes. */
    int size();

    /** The routes, each once. */
    Collection<Route> routes();

    /** The routes by prefix. A prefix has no trailing slash, except {@code /} itself. */
    Map<String, Route> byPrefix();

    /** @param byPrefix prefixes start with a slash */
    static PathIndex of(Map<String, Route> byPrefix) {
        return byPrefix.size() <= PathList.MOST ? PathList.of(byPrefix) : new PathTable(byPrefix);
    }
}
