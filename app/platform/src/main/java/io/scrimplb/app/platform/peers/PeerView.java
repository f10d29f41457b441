package io.scrimplb.app.platform.peers;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A snapshot of the load balancers in the cluster. Immutable.
 *
 * @param all every load balancer, including this process, oldest first
 * @param suspected the IDs of unresponsive load balancers that may soon be removed
 * @param joined the peers that have joined since the previous snapshot
 * @param left the peers that have left since the previous snapshot
 */
public record PeerView(Member self, List<Member> all, Set<String> suspected, List<Member> joined, List<Member> left) {
    /**
     * Derives the peer view from a cluster view.
     *
     * @param before the peers in the previous view
     */
    public static PeerView of(ClusterView cluster, List<Member> before) {
        List<Member> all = cluster.loadBalancers();
        Set<String> suspected = all.stream()
                .map(Member::id)
                .filter(cluster.suspected()::contains)
                .collect(Collectors.toUnmodifiableSet());
        List<Member> others = without(all, List.of(cluster.self()));
        return new PeerView(cluster.self(), all, suspected, without(others, before), without(before, others));
    }

    private static List<Member> without(List<Member> given, List<Member> excluded) {
        return given.stream()
                .filter(member ->
                        excluded.stream().noneMatch(other -> other.id().equals(member.id())))
                .toList();
    }

    /** Returns the other load balancers, oldest first. */
    public List<Member> others() {
        return without(all, List.of(self));
    }

    /** Returns the ids of the other load balancers, oldest first. */
    public List<String> otherIds() {
        List<String> ids = new ArrayList<>(all.size());
        for (Member member : all) {
            ids.add(member.id());
        }
        ids.remove(self.id());
        return Collections.unmodifiableList(ids);
    }

    /**
     * Maps each member ID to a unique display name, oldest member first. The display name is the host name. If two
     * members share a host name, their addresses are appended.
     */
    public Map<String, String> displayNames() {
        Map<String, String> names = new LinkedHashMap<>();
        for (Member member : all) {
            long same = all.stream()
                    .filter(other -> other.name().equals(member.name()))
                    .count();
            names.put(member.id(), member.name() + (same == 1 ? "" : " (" + AddressText.of(member.address()) + ")"));
        }
        return names;
    }

    /** Returns whether a load balancer is in the cluster and not suspected. */
    public boolean isAlive(String id) {
        return !suspected.contains(id)
                && all.stream().anyMatch(member -> member.id().equals(id));
    }
}
