package io.scrimplb.proxy.routing;

import static io.scrimplb.proxy.http.Ascii.lower;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, case-insensitive map from hosts to their path routes, holding both exact names and wildcards. A host is
 * hashed from right to left, which yields the hash of every suffix in a single pass.
 */
final class HostIndex {
    static final HostIndex EMPTY = new HostIndex(NameHashTable.empty(HostIndex::backwards), 0);

    static final int EXACT = Integer.MAX_VALUE;

    private final NameHashTable<PathIndex> table;
    private final int wildcards;

    private HostIndex(NameHashTable<PathIndex> table, int wildcards) {
        this.table = table;
        this.wildcards = wildcards;
    }

    /**
     * Returns a copy with the given changes.
     *
     * @param changes the new routes by lower-case host, with {@code *.example.com} written as {@code .example.com}; a
     *     null value removes the host
     */
    HostIndex with(Map<String, @Nullable PathIndex> changes) {
        int count = wildcards;
        for (Map.Entry<String, @Nullable PathIndex> change : changes.entrySet()) {
            if (change.getKey().startsWith(".")) {
                count += (change.getValue() == null ? 0 : 1) - (table.get(change.getKey()) == null ? 0 : 1);
            }
        }
        return new HostIndex(table.with(changes), count);
    }

    @Nullable
    PathIndex get(String name) {
        return table.get(name);
    }

    /**
     * Finds the route for a host and path. The routes of the exact host name take precedence. If none of them matches
     * the path, the longest wildcard host with a matching route is used.
     */
    @Nullable
    Route match(
            byte[] host,
            int hostOffset,
            int hostLength,
            byte[] path,
            int pathOffset,
            int pathLength,
            Predicate<Route> ignoresCase) {
        Route found = null;
        long state = table.start();
        for (int i = hostLength - 1; i > 0; i--) {
            byte b = lower(host[hostOffset + i]);
            state = table.step(state, b);
            if (b == '.' && wildcards > 0) {
                PathIndex paths = get(NameHashTable.hash(state), host, hostOffset + i, hostLength - i);
                Route longer = paths == null ? null : paths.match(path, pathOffset, pathLength, ignoresCase);
                found = longer == null ? found : longer;
            }
        }
        // The wildcard "*.example.com" is stored under the key ".example.com". Skip the exact lookup for a host with a
        // leading dot, so that it cannot match such a key.
        if (hostLength == 0 || host[hostOffset] == '.') {
            return found;
        }
        state = table.step(state, lower(host[hostOffset]));
        PathIndex paths = get(NameHashTable.hash(state), host, hostOffset, hostLength);
        Route exact = paths == null ? null : paths.match(path, pathOffset, pathLength, ignoresCase);
        return exact == null ? found : exact;
    }

    /** Returns the routes of the most specific matching host, or null if no host matches. Allocates nothing. */
    @Nullable
    PathIndex closest(byte[] host, int hostOffset, int hostLength) {
        PathIndex closest = null;
        long state = table.start();
        for (int i = hostLength - 1; i >= 0; i--) {
            byte b = lower(host[hostOffset + i]);
            state = table.step(state, b);
            if (i == 0 ? b != '.' : b == '.' && wildcards > 0) {
                PathIndex paths = get(NameHashTable.hash(state), host, hostOffset + i, hostLength - i);
                closest = paths == null ? closest : paths;
            }
        }
        return closest;
    }

    /** Returns one {@code PathIndex} for each exact name or wildcard that matches the host, most specific first. */
    List<PathIndex> fitting(byte[] host, int hostOffset, int hostLength) {
        List<PathIndex> found = new ArrayList<>();
        long state = table.start();
        for (int i = hostLength - 1; i >= 0; i--) {
            byte b = lower(host[hostOffset + i]);
            state = table.step(state, b);
            // For a.example.com, look up ".com", ".example.com" and then the whole name. Keys with a leading dot stand
            // for wildcards, so they must never count as an exact match.
            if (i == 0 ? b != '.' : b == '.' && wildcards > 0) {
                PathIndex paths = get(NameHashTable.hash(state), host, hostOffset + i, hostLength - i);
                if (paths != null) {
                    found.add(0, paths);
                }
            }
        }
        return found;
    }

    /**
     * Scores how specifically this index matches a host. An exact match scores {@link #EXACT}, and no match scores -1.
     * A wildcard scores the length of its suffix, for example 4 for {@code *.com}.
     */
    int closeness(byte[] host) {
        int closest = -1;
        long state = table.start();
        for (int i = host.length - 1; i > 0; i--) {
            byte b = lower(host[i]);
            state = table.step(state, b);
            if (b == '.' && wildcards > 0 && get(NameHashTable.hash(state), host, i, host.length - i) != null) {
                closest = host.length - i;
            }
        }
        if (host.length == 0 || host[0] == '.') {
            return closest;
        }
        state = table.step(state, lower(host[0]));
        return get(NameHashTable.hash(state), host, 0, host.length) == null ? closest : EXACT;
    }

    private @Nullable PathIndex get(int hash, byte[] host, int offset, int length) {
        for (int away = table.next(hash, 0); away >= 0; away = table.next(hash, away + 1)) {
            NameHashTable.Entry<PathIndex> entry = table.entry(hash, away);
            if (same(entry.name, host, offset, length)) {
                return entry.value;
            }
        }
        return null;
    }

    private static boolean same(byte[] backwards, byte[] host, int offset, int length) {
        if (backwards.length != length) {
            return false;
        }
        int last = offset + length - 1;
        for (int i = 0; i < length; i++) {
            if (backwards[i] != lower(host[last - i])) {
                return false;
            }
        }
        return true;
    }

    private static byte[] backwards(String name) {
        byte[] backwards = new byte[name.length()];
        for (int i = 0; i < backwards.length; i++) {
            char c = name.charAt(backwards.length - 1 - i);
            // Replace non-ASCII characters, which the cast could otherwise turn into valid host characters.
            backwards[i] = c < 0x80 ? (byte) c : (byte) '?';
        }
        return backwards;
    }
}
