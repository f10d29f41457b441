package io.scrimplb.proxy.routing;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, case-insensitive map from hosts to their path routes, holding both exact names and wildcards. */
final class HostIndex {
    private static final NameKey DOT = NameKey.of(".");

    static final HostIndex EMPTY = new HostIndex(Map.of());
    static final int EXACT = Integer.MAX_VALUE;

    private final Map<NameKey, PathIndex> table;

    /** The lengths of the wildcards' suffixes, longest first. */
    private final int[] suffixLengths;

    private HostIndex(Map<NameKey, PathIndex> table) {
        this.table = table;
        suffixLengths = NameKey.lengths(table.keySet().stream().filter(key -> key.startsWith(DOT)));
    }

    /**
     * Returns a copy with the given changes.
     *
     * @param changes the new routes by lower-case host, with {@code *.example.com} written as {@code .example.com}; a
     *     null value removes the host
     */
    HostIndex with(Map<String, @Nullable PathIndex> changes) {
        Map<NameKey, PathIndex> next = new HashMap<>(table);
        changes.forEach((host, paths) -> next.compute(NameKey.of(host), (key, old) -> paths));
        return new HostIndex(next);
    }

    @Nullable
    PathIndex get(String name) {
        return table.get(NameKey.of(name));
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
        PathIndex paths = exact(host, hostOffset, hostLength);
        Route found = paths == null ? null : paths.match(path, pathOffset, pathLength, ignoresCase);
        for (int i = 0; found == null && i < suffixLengths.length; i++) {
            paths = wildcard(host, hostOffset, hostLength, suffixLengths[i]);
            found = paths == null ? null : paths.match(path, pathOffset, pathLength, ignoresCase);
        }
        return found;
    }

    /** Returns the routes of the most specific matching host, or null if no host matches. */
    @Nullable
    PathIndex closest(byte[] host, int hostOffset, int hostLength) {
        PathIndex closest = exact(host, hostOffset, hostLength);
        for (int i = 0; closest == null && i < suffixLengths.length; i++) {
            closest = wildcard(host, hostOffset, hostLength, suffixLengths[i]);
        }
        return closest;
    }

    /** Returns one {@code PathIndex} for each exact name or wildcard that matches the host, most specific first. */
    List<PathIndex> matching(byte[] host, int hostOffset, int hostLength) {
        List<PathIndex> found = new ArrayList<>();
        PathIndex exact = exact(host, hostOffset, hostLength);
        if (exact != null) {
            found.add(exact);
        }
        for (int suffixLength : suffixLengths) {
            PathIndex paths = wildcard(host, hostOffset, hostLength, suffixLength);
            if (paths != null) {
                found.add(paths);
            }
        }
        return found;
    }

    /** Returns the hosts and wildcards whose routes pass a test. */
    Stream<NameKey> keysOf(Predicate<PathIndex> test) {
        return table.entrySet().stream()
                .filter(host -> test.test(host.getValue()))
                .map(Map.Entry::getKey);
    }

    /**
     * Scores how specifically this index matches a host. An exact match scores {@link #EXACT}, and no match scores -1.
     * A wildcard scores the length of its suffix, for example 4 for {@code *.com}.
     */
    int closeness(byte[] host) {
        if (exact(host, 0, host.length) != null) {
            return EXACT;
        }
        for (int suffixLength : suffixLengths) {
            if (wildcard(host, 0, host.length, suffixLength) != null) {
                return suffixLength;
            }
        }
        return -1;
    }

    private @Nullable PathIndex exact(byte[] host, int offset, int length) {
        // Keys with a leading dot stand for wildcards, so they must never count as an exact match.
        return table.isEmpty() || length == 0 || host[offset] == '.'
                ? null
                : table.get(new NameKey(host, offset, length));
    }

    private @Nullable PathIndex wildcard(byte[] host, int offset, int length, int suffixLength) {
        int dot = offset + length - suffixLength;
        return dot > offset && host[dot] == '.' ? table.get(new NameKey(host, dot, suffixLength)) : null;
    }
}
