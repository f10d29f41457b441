package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Specifies how an upstream's traffic is split between groups of application versions. The upstream's policy selects an
 * endpoint within each group. A version that is not in any group receives no requests.
 *
 * <p>If the proxy cannot connect to the active versions, it normally fails over to a standby group. With {@code
 * servesElsewhere} it does not, because the fault may lie in its own network link. Requests then wait until a new spec
 * arrives or the active versions are reported as stopped.
 *
 * @param groups the groups in failover order; empty if versions do not matter
 * @param key identifies a client, so that it stays in the same group; if a request lacks the key, the client's address
 *     is used
 * @param pin an optional header or cookie that lets a request select any version, including a standby version
 * @param servesElsewhere whether another proxy may still be able to reach the active versions
 */
public record SplitSpec(List<Group> groups, HashKey key, Optional<HashKey> pin, boolean servesElsewhere) {
    /** No split, so all endpoints serve regardless of their version. */
    public static final SplitSpec NONE = new SplitSpec(List.of(), HashKey.CLIENT, Optional.empty());

    public SplitSpec {
        groups = List.copyOf(groups);
    }

    /**
     * Creates a split for a standalone proxy, which fails over to a standby version without regard to other proxies.
     */
    public SplitSpec(List<Group> groups, HashKey key, Optional<HashKey> pin) {
        this(groups, key, pin, false);
    }

    /**
     * A group of versions that serve together.
     *
     * <p>If the percentages of all groups add up to less than 100, the first group receives the rest. A group with 0%
     * receives only requests that other groups cannot take.
     *
     * @param versions see {@link EndpointSpec#version}
     * @param percent the share of clients, from 0 to 100
     * @param waits whether this is a standby group, which receives requests only when no earlier group can serve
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
