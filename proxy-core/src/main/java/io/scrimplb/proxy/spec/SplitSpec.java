package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Splits an upstream's traffic between groups of application versions. Within a group, the upstream's balancing policy
 * selects the endpoint. Versions outside all groups receive no requests.
 *
 * <p>A proxy that cannot reach the active versions normally fails over to a standby group. If {@code servesElsewhere}
 * is set, the fault may lie with this proxy alone, so the failover is postponed. Requests then wait until the proxy
 * gets a new spec or learns that the active versions have really stopped.
 *
 * @param groups the groups in failover order; empty to ignore versions
 * @param key how to identify a client, so that it stays in one group. The fallback is the client's address
 * @param pin an optional header or cookie for requesting a specific version, even a standby version
 * @param servesElsewhere whether other proxies may still reach the active versions
 */
public record SplitSpec(List<Group> groups, HashKey key, Optional<HashKey> pin, boolean servesElsewhere) {
    /** No split, so all endpoints serve regardless of their version. */
    public static final SplitSpec NONE = new SplitSpec(List.of(), HashKey.CLIENT, Optional.empty());

    public SplitSpec {
        groups = List.copyOf(groups);
    }

    /** Creates a split for a standalone proxy, with {@code servesElsewhere} set to false. */
    public SplitSpec(List<Group> groups, HashKey key, Optional<HashKey> pin) {
        this(groups, key, pin, false);
    }

    /**
     * A group of application versions that share one portion of the traffic.
     *
     * <p>If the percentages of all groups add up to less than 100, the first group receives the rest. A group that ends
     * up with 0% is still used for requests that the other groups cannot take.
     *
     * @param versions see {@link EndpointSpec#version}
     * @param percent the share of clients, from 0 to 100
     * @param waits whether this is a standby group, which receives requests only when none of the groups listed before
     *     it can serve
     */
    public record Group(Set<String> versions, int percent, boolean waits) {
        public Group {
            versions = Set.copyOf(versions);
        }
    }

    /**
     * Returns whether a version is excluded from regular traffic, because it is in a standby group or in no group at
     * all. Always false if there are no groups.
     */
    public boolean waits(String version) {
        return !groups.isEmpty()
                && groups.stream().noneMatch(group -> !group.waits && group.versions.contains(version));
    }
}
