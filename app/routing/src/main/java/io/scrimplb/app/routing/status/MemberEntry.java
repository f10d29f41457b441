package io.scrimplb.app.routing.status;

import io.scrimplb.app.core.cluster.ClusterIdentity;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.Role;
import java.util.List;
import java.util.Optional;

/**
 * A member as the API lists it.
 *
 * @param name see {@link MemberStatus#handle}
 * @param state the label of a {@link MemberStatus.Condition}
 */
public record MemberEntry(String id, String name, String host, Role role, String address, String state) {
    public static MemberEntry of(MemberStatus member) {
        return new MemberEntry(
                member.id(),
                member.handle(),
                member.host(),
                member.role(),
                member.address(),
                member.condition().label());
    }

    /**
     * Returns the backend that runs on this load balancer's machine, so that the two can be shown as one entry. Returns
     * empty if the machine runs any additional member, or if the backend is absent or not working normally.
     */
    public Optional<MemberEntry> backendBeside(List<MemberEntry> members) {
        if (role != Role.LOAD_BALANCER) {
            return Optional.empty();
        }
        List<MemberEntry> others = members.stream()
                .filter(other -> !other.equals(this) && ClusterIdentity.isNamedAfter(other.host, host))
                .toList();
        if (others.size() != 1) {
            return Optional.empty();
        }
        // Compare the IP addresses too, because two different machines may have the same name.
        return Optional.of(others.get(0))
                .filter(other -> other.role == Role.BACKEND
                        && other.state.equals(MemberStatus.Condition.CONFIRMED.label())
                        && (other.ipAddress().equals(ipAddress())
                                || other.ipAddress().equals("127.0.0.1")));
    }

    private String ipAddress() {
        return address.replaceFirst(":[0-9]+$", "");
    }
}
