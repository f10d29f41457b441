package io.scrimplb.proxy.routing;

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
import org.jspecify.annotations.Nullable;

/**
 * Many prefixes of one host, for example with one for each application. Needs one pass over the path, with a look-up at each
 * slash.
 */
final class PathTable implements PathIndex {
    private final NameHashTable<Route> table;
    private final List<Route> routes;
    /** Length of the longest prefix in bytes. Nothing after it is read. */
    private final int longest;

    PathTable(Map<String, Route> byPrefix) {
        Map<String, Route> byBarePrefix = new HashMap<>();
        int bytes = 0;
        for (Map.Entry<String, Route> entry : byPrefix.entrySet()) {
            String bare = RequestPath.bare(entry.getKey());
            byBarePrefix.put(bare, entry.getValue());
            bytes = Math.max(bytes, utf8(bare).length);
        }
        NameHashTable<Route> none = NameHashTable.empty(PathTable::utf8);
        table = none.with(byBarePrefix);
        Set<Route> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
        distinct.addAll(byPrefix.values());
        routes = List.copyOf(distinct);
        longest = bytes;
    }

    @Override
    public @Nullable Route match(byte[] path, int offset, int length) {
        Route found = null;
        long state = table.start();
        for (int i = 0; i <= length && i <= longest; i++) {
            if (i == length || path[offset + i] == '/') {
                Route longer = get(NameHashTable.hash(state), path, offset, i);
                found = longer == null ? found : longer;
            }
            if (i < length) {
                state = table.step(state, path[offset + i]);
            }
        }
        return found;
    }

    private @Nullable Route get(int hash, byte[] path, int offset, int length) {
        for (int away = table.next(hash, 0); away >= 0; away = table.next(hash, away + 1)) {
            NameHashTable.Entry<Route> entry = table.entry(hash, away);
            if (Arrays.equals(entry.name, 0, entry.name.length, path, offset, offset + length)) {
                return entry.value;
            }
        }
        return null;
    }

    private static byte[] utf8(String prefix) {
        return prefix.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public int size() {
        return table.size();
    }

    @Override
    public Map<String, Route> byPrefix() {
        Map<String, Route> all = new HashMap<>();
        for (byte[] prefix : table.names()) {
            String bare = new String(prefix, StandardCharsets.UTF_8);
            all.put(bare.isEmpty() ? "/" : bare, Objects.requireNonNull(table.get(bare)));
        }
        return all;
    }

    @Override
    public Collection<Route> routes() {
        return routes;
    }
}
