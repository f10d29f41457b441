package io.scrimplb.membership;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * One member's view of the cluster. Immutable.
 *
 * @param self the local member
 * @param members all members including {@code self}, with the coordinator first
 * @param suspected the ids of unresponsive members that may soon be removed
 */
public record ClusterView(Member self, List<Member> members, Set<String> suspected) {
    public ClusterView {
        members = List.copyOf(members);
        suspected = Set.copyOf(suspected);
    }

    public Optional<Member> member(String id) {
        return members.stream().filter(m -> m.id().equals(id)).findFirst();
    }

    /** Returns whether the local member is the only member. */
    public boolean alone() {
        return members.size() == 1;
    }

    /** Returns the number of members with the given role. */
    public int count(Role role) {
        return (int) members.stream().filter(member -> member.role() == role).count();
    }

    /** Returns the load balancers among the members, in the same order. */
    public List<Member> loadBalancers() {
        return members.stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .toList();
    }
}
