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
