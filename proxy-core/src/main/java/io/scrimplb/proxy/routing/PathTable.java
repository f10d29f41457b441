package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.RequestPath;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A hash table for a host that has many path prefixes. Matching makes one pass over the path, with a lookup at each
 * slash.
 */
final class PathTable implements PathIndex {
    /**
     * The routes, keyed by lower-cased path prefix. Prefixes that differ only in case share a key, but nearly every key
     * has just one route.
     */
    private final NameHashTable<PathList> table;

    private final List<Route> routes;
    private final int size;
    /** Length of the longest prefix in bytes. Matching stops at this position in the path. */
    private final int longest;

    /** The keys of the table, in order. */
    private final byte[][] sorted;

    private final int rewriteReach;

    PathTable(Map<String, Route> byPrefix) {
        Map<String, Map<String, Route>> spellings = new HashMap<>();
        byPrefix.forEach((prefix, route) -> spellings
                .computeIfAbsent(key(RequestPath.bare(prefix)), first -> new HashMap<>(2))
                .put(prefix, route));
        Map<String, PathList> lists = new HashMap<>();
        spellings.forEach((key, alike) -> lists.put(key, PathList.of(alike)));
        NameHashTable<PathList> none = NameHashTable.empty(key -> key.getBytes(StandardCharsets.ISO_8859_1));
        table = none.with(lists);
        Set<Route> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
        distinct.addAll(byPrefix.values());
        routes = List.copyOf(distinct);
        size = byPrefix.size();
        longest = lists.keySet().stream().mapToInt(String::length).max().orElse(0);
        sorted = table.names();
        Arrays.sort(sorted, Arrays::compare);
        rewriteReach =
                lists.values().stream().mapToInt(PathList::rewriteReach).max().orElse(0);
    }

    /** The bytes of a prefix in UTF-8, with ASCII letters in lower case. */
    private static String key(String prefix) {
        byte[] bytes = prefix.getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = Ascii.lower(bytes[i]);
        }
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    @Override
    public @Nullable Route match(byte[] path, int offset, int length, Predicate<Route> ignoresCase) {
        Route found = null;
        long state = table.start();
        for (int i = 0; i <= length && i <= longest; i++) {
            if (i == length || path[offset + i] == '/') {
                PathList alike = get(NameHashTable.hash(state), path, offset, i);
                Route longer = alike == null ? null : alike.match(path, offset, i, ignoresCase);
                found = longer == null ? found : longer;
            }
            if (i < length) {
                state = table.step(state, Ascii.lower(path[offset + i]));
            }
        }
        return found;
    }

    private @Nullable PathList get(int hash, byte[] path, int offset, int length) {
        for (int away = table.next(hash, 0); away >= 0; away = table.next(hash, away + 1)) {
            NameHashTable.Entry<PathList> entry = table.entry(hash, away);
            if (entry.name.length == length && PathList.matchesIgnoringCase(entry.name, path, offset, length)) {
                return entry.value;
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
        int found = Arrays.binarySearch(sorted, beginning, Arrays::compare);
        int next = found < 0 ? -found - 1 : found;
        return next < sorted.length && PathList.beginsWith(sorted[next], beginning) ? longest : 0;
    }

    @Override
    public int rewriteReach() {
        return rewriteReach;
    }

    @Override
    public Map<String, Route> byPrefix() {
        Map<String, Route> all = new HashMap<>();
        for (byte[] key : table.names()) {
            all.putAll(Objects.requireNonNull(table.get(new String(key, StandardCharsets.ISO_8859_1)))
                    .byPrefix());
        }
        return all;
    }

    @Override
    public Collection<Route> routes() {
        return routes;
    }
}
