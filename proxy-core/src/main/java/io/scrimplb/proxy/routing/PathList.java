package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.RequestPath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A linked list of path prefixes, searched longest first. Used for hosts with at most {@link #MAX_PREFIXES} prefixes, which is
 * almost every host. A list is more compact than a hash table and causes fewer cache misses.
 */
final class PathList implements PathIndex {
    /** The maximum number of prefixes in a list. For lists this short, a linear search is as fast as a hash table. */
    static final int MAX_PREFIXES = 8;

    private static final byte[] ROOT = {};

    private final byte[] prefix;
    private final Route route;
    private final @Nullable PathList shorter;

    private PathList(byte[] prefix, Route route, @Nullable PathList shorter) {
        this.prefix = prefix;
        this.route = route;
        this.shorter = shorter;
    }

    /** @param byPrefix the routes, which must not be empty */
    static PathList of(Map<String, Route> byPrefix) {
        List<Map.Entry<String, Route>> sorted = new ArrayList<>(byPrefix.entrySet());
        sorted.sort(Comparator.comparingInt(
                entry -> RequestPath.bare(entry.getKey()).length()));
        PathList chain = null;
        for (Map.Entry<String, Route> entry : sorted) {
            String bare = RequestPath.bare(entry.getKey());
            byte[] prefix = bare.isEmpty() ? ROOT : bare.getBytes(StandardCharsets.UTF_8);
            chain = new PathList(prefix, entry.getValue(), chain);
        }
        if (chain == null) {
            throw new IllegalArgumentException("no prefix");
        }
        return chain;
    }

    @Override
    public @Nullable Route match(byte[] path, int offset, int length, Predicate<Route> ignoresCase) {
        PathList inOtherCase = null;
        for (PathList paths = this; paths != null; paths = paths.shorter) {
            int size = paths.prefix.length;
            if (inOtherCase != null && size < inOtherCase.prefix.length) {
                break;
            }
            if (!matchesIgnoringCase(paths.prefix, path, offset, length)) {
                continue;
            }
            if (Arrays.equals(paths.prefix, 0, size, path, offset, offset + size)) {
                return paths.route;
            }
            if (ignoresCase.test(paths.route)) {
                inOtherCase = paths;
            }
        }
        return inOtherCase == null ? null : inOtherCase.route;
    }

    /** Returns whether a path starts with a prefix that ends at a segment boundary, ignoring ASCII case. */
    private static boolean matchesIgnoringCase(byte[] prefix, byte[] path, int offset, int length) {
        int size = prefix.length;
        if (size > length) {
            return false;
        }
        if (size < length && path[offset + size] != '/') {
            return false;
        }
        for (int i = 0; i < size; i++) {
            if (Ascii.lower(prefix[i]) != Ascii.lower(path[offset + i])) {
                return false;
            }
        }
        return true;
    }

    @Override
    public int size() {
        int size = 0;
        for (PathList paths = this; paths != null; paths = paths.shorter) {
            size++;
        }
        return size;
    }

    @Override
    public int reach(byte[] beginning) {
        if (beginsWith(prefix, beginning)) {
            return prefix.length;
        }
        return shorter == null ? 0 : shorter.reach(beginning);
    }

    /**
     * Returns whether {@code prefix} starts with {@code beginning}, ignoring ASCII case.
     *
     * @param beginning the bytes to look for, in lower case
     */
    private static boolean beginsWith(byte[] prefix, byte[] beginning) {
        int same = 0;
        while (same < prefix.length && same < beginning.length && Ascii.lower(prefix[same]) == beginning[same]) {
            same++;
        }
        return same == beginning.length;
    }

    @Override
    public int rewriteReach() {
        int own = route.filters() == null ? 0 : route.filters().rewriteReach();
        return shorter == null ? own : Math.max(own, shorter.rewriteReach());
    }

    @Override
    public Map<String, Route> byPrefix() {
        Map<String, Route> all = new HashMap<>();
        for (PathList paths = this; paths != null; paths = paths.shorter) {
            String bare = new String(paths.prefix, StandardCharsets.UTF_8);
            all.put(bare.isEmpty() ? "/" : bare, paths.route);
        }
        return all;
    }

    @Override
    public Collection<Route> routes() {
        List<Route> routes = new ArrayList<>(1);
        for (PathList paths = this; paths != null; paths = paths.shorter) {
            if (!routes.contains(paths.route)) {
                routes.add(paths.route);
            }
        }
        return routes;
    }
}
