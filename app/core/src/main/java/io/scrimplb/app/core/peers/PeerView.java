package io.scrimplb.app.core.peers;

import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The load balancers of the cluster as this one sees them. Immutable.
 *
 * @param all including this one, the oldest first
 * @param suspected ids of those that do not answer and may be removed soon
 * @param joined the others that are new since the watcher's last view
 * @param left the others that are gone since then
 */
public record PeerView(Member self, List<Member> all, Set<String> suspected, List<Member> joined, List<Member> left) {
    /** @param before the others in the last view */
    public static PeerView of(ClusterView cluster, List<Member> before) {
        List<Member> all = cluster.members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .toList();
        Set<String> suspected = all.stream()
                .map(Member::id)
                .filter(cluster.suspected()::contains)
                .collect(Collectors.toUnmodifiableSet());
        List<Member> others = without(all, List.of(cluster.self()));
        return new PeerView(cluster.self(), all, suspected, without(others, before), without(before, others));
    }

    private static List<Member> without(List<Member> these, List<Member> excluded) {
        return these.stream()
                .filter(one -> excluded.stream().noneMatch(other -> other.id().equals(one.id())))
                .toList();
    }

    /** All but this one, the oldest first. */
    public List<Member> others() {
        return without(all, List.of(self));
    }

    /** The ids of {@link #others}. */
    public List<String> otherIds() {
        List<String> ids = new ArrayList<>(all.size());
        for (Member member : all) {
            ids.add(member.id());
        }
        ids.remove(self.id());
        return Collections.unmodifiableList(ids);
    }

    /** Unique names for people by id, the oldest first: the host name, with the address if others have the same. */
    public Map<String, String> displayNames() {
        Map<String, String> names = new LinkedHashMap<>();
        for (Member member : all) {
            long same =
                    all.stream().filter(one -> one.name().equals(member.name())).count();
            names.put(member.id(), member.name() + (same == 1 ? "" : " (" + AddressText.of(member.address()) + ")"));
        }
        return names;
    }

    /** Whether a load balancer is in the cluster and not suspected. */
    public boolean isAlive(String id) {
        return !suspected.contains(id)
                && all.stream().anyMatch(member -> member.id().equals(id));
    }
}
