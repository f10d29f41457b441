package io.scrimplb.membership.jgroups;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jgroups.stack.IpAddress;

/**
 * The most recently read seeds, with their host names resolved.
 *
 * @param read whether the seeds have been read yet
 * @param bySeed the addresses of each seed, keyed by {@code host:port} in source order. An unresolvable name has an
 *     empty list
 */
record ResolvedSeeds(boolean read, Map<String, List<IpAddress>> bySeed) {
    /** The value before the seeds are first read. */
    static final ResolvedSeeds NONE = new ResolvedSeeds(false, Map.of());

    ResolvedSeeds {
        bySeed = Collections.unmodifiableMap(new LinkedHashMap<>(bySeed));
    }

    /** Returns all addresses, without duplicates. */
    List<IpAddress> addresses() {
        return bySeed.values().stream().flatMap(List::stream).distinct().toList();
    }
}
