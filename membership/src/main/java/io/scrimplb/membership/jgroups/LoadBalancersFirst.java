package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.protocols.pbcast.GMS.DefaultMembershipPolicy;

/**
 * Puts load balancers first in every view, because the first member coordinates the cluster. Apart from that, JGroups'
 * order is kept. Backends do not connect to each other, so each backend is alone once no load balancer is left.
 */
final class LoadBalancersFirst extends DefaultMembershipPolicy {
    private static final Comparator<Address> ORDER =
            Comparator.comparing(address -> MemberAddress.isLoadBalancer(address) ? 0 : 1);

    private final Address self;

    LoadBalancersFirst(Address self) {
        this.self = self;
    }

    @Override
    public List<Address> getNewMembership(
            Collection<Address> current,
            Collection<Address> joiners,
            Collection<Address> leavers,
            Collection<Address> suspects) {
        return ordered(super.getNewMembership(current, joiners, leavers, suspects));
    }

    @Override
    public List<Address> getNewMembership(Collection<Collection<Address>> subviews) {
        return ordered(super.getNewMembership(subviews));
    }

    private List<Address> ordered(List<Address> members) {
        List<Address> ordered = new ArrayList<>(members);
        // The sort is stable, so older members stay before newer ones of the same role.
        ordered.sort(ORDER);
        if (ordered.stream().noneMatch(MemberAddress::isLoadBalancer)) {
            ordered.retainAll(List.of(self));
        }
        return ordered;
    }
}
