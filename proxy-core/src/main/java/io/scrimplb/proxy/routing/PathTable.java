package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.RequestPath;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A hash table for a host that has many path prefixes. */
final class PathTable implements PathIndex {
    /**
     * The routes, keyed by lower-cased path prefix. Prefixes that differ only in case share a key, but nearly every key
     * has just one route.
     */
    private final Map<NameKey, PathList> table = new HashMap<>();

    private final List<Route> routes;
    private final int size;
    /** The lengths of the prefixes in bytes, longest first. */
    private final int[] lengths;

    /** The keys of the table, in order. */
    private final NavigableSet<NameKey> sorted;

    private final int rewriteReach;

    PathTable(Map<String, Route> byPrefix) {
        Map<NameKey, Map<String, Route>> spellings = new HashMap<>();
        byPrefix.forEach((prefix, route) -> spellings
                .computeIfAbsent(NameKey.of(RequestPath.bare(prefix)), first -> new HashMap<>(2))
                .put(prefix, route));
        spellings.forEach((key, sameKey) -> table.put(key, PathList.of(sameKey)));
        Set<Route> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
        distinct.addAll(byPrefix.values());
        routes = List.copyOf(distinct);
        size = byPrefix.size();
        lengths = NameKey.lengths(table.keySet().stream());
        sorted = new TreeSet<>(table.keySet());
        rewriteReach =
                table.values().stream().mapToInt(PathList::rewriteReach).max().orElse(0);
    }

    @Override
    public @Nullable Route match(byte[] path, int offset, int length, Predicate<Route> ignoresCase) {
        for (int end : lengths) {
            if (end == length || (end < length && path[offset + end] == '/')) {
                PathList spellings = table.get(new NameKey(path, offset, end));
                Route found = spellings == null ? null : spellings.match(path, offset, end, ignoresCase);
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public int reach(byte[] beginning) {
        var start = new NameKey(beginning, 0, beginning.length);
        NameKey next = sorted.ceiling(start);
        return next != null && next.startsWith(start) ? lengths[0] : 0;
    }

    @Override
    public int rewriteReach() {
        return rewriteReach;
    }

    @Override
    public Map<String, Route> byPrefix() {
        Map<String, Route> all = new HashMap<>();
        table.values().forEach(spellings -> all.putAll(spellings.byPrefix()));
        return all;
    }

    @Override
    public Collection<Route> routes() {
        return routes;
    }
}
