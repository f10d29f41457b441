package io.scrimplb.membership.jgroups;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jgroups.stack.IpAddress;

/**
 * The current seed list, with host names resolved.
 *
 * @param read false until the list has been loaded
 * @param bySeed maps each {@code host:port} seed to its addresses, in the original order. A name that cannot be
 *     resolved has no addresses
 * @param fallback the addresses to try if no seed has one
 */
record ResolvedSeeds(boolean read, Map<String, List<IpAddress>> bySeed, List<IpAddress> fallback) {
    /** The value before the seeds are first read. */
    static final ResolvedSeeds NONE = new ResolvedSeeds(false, Map.of());

    ResolvedSeeds {
        bySeed = Collections.unmodifiableMap(new LinkedHashMap<>(bySeed));
    }

    ResolvedSeeds(boolean read, Map<String, List<IpAddress>> bySeed) {
        this(read, bySeed, List.of());
    }

    /** Returns all addresses, without duplicates. */
    List<IpAddress> addresses() {
        List<IpAddress> listed =
                bySeed.values().stream().flatMap(List::stream).distinct().toList();
        return listed.isEmpty() ? fallback : listed;
    }
}
