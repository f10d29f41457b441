package io.scrimplb.proxy.spec;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Splits an upstream's traffic between groups of application versions, such as 90% stable and 10% canary. Within a
 * group, the upstream's balancing policy selects the endpoint. Versions outside all groups receive no requests.
 *
 * @param groups the groups in failover order; empty to ignore versions
 * @param key how to recognize a client, so that it stays in one group. Requests without the key are recognized by IP
 *     address
 * @param pin an optional header or cookie for requesting a specific version, even a standby version
 * @param expectsTakeover whether a new spec will activate a standby version if the active versions stay down. If so,
 *     requests are held meanwhile
 */
public record SplitSpec(List<Group> groups, HashKey key, Optional<HashKey> pin, boolean expectsTakeover) {
    /** No split, so all endpoints serve regardless of their version. */
    public static final SplitSpec NONE = new SplitSpec(List.of(), HashKey.CLIENT, Optional.empty());

    public SplitSpec {
        groups = List.copyOf(groups);
    }

    /** Creates a split for a standalone proxy, with {@code expectsTakeover} set to false. */
    public SplitSpec(List<Group> groups, HashKey key, Optional<HashKey> pin) {
        this(groups, key, pin, false);
    }

    /**
     * A group of application versions that share one portion of the traffic.
     *
     * @param versions see {@link EndpointSpec#version}
     * @param percent the share of clients, from 0 to 100. Any unassigned share goes to the first group. A group with 0%
     *     still serves as a fallback
     * @param waits true for a standby group, used only when no earlier group can serve
     * @param incompatible true for a standby group that must not stand in even then. It gets only the requests for
     *     which a parent load balancer has chosen its version
     */
    public record Group(Set<String> versions, int percent, boolean waits, boolean incompatible) {
        public Group {
            versions = Set.copyOf(versions);
        }

        public Group(Set<String> versions, int percent, boolean waits) {
            this(versions, percent, waits, false);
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
