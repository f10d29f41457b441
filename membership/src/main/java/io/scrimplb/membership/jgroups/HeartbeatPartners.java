package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.jgroups.Address;

/**
 * Determines which members exchange heartbeats. A full mesh would be too expensive: 100 members would need 4,950 TLS
 * connections.
 *
 * <p>Instead, a few central members ("heads") exchange heartbeats with everyone. The heads are normally the load
 * balancers. If they all seem to be down, the first live backend stands in.
 */
final class HeartbeatPartners {
    private HeartbeatPartners() {}

    /**
     * Returns the members that {@code self} must monitor. Normally, load balancers monitor everyone, and backends
     * monitor only load balancers.
     *
     * @return the members to monitor, excluding {@code self}
     */
    static List<Address> watched(Address self, Collection<Address> members, Predicate<Address> suspected) {
        List<Address> heads = allHeads(members, suspected);
        if (!heads.remove(self)) {
            return heads;
        }
        List<Address> others = new ArrayList<>(members);
        others.remove(self);
        return others;
    }

    /**
     * Returns the members that exchange heartbeats with everyone, normally the load balancers. They stay in the list
     * while suspected of failure, so that a recovery is noticed.
     *
     * @param members all members, in view order
     */
    static List<Address> allHeads(Collection<Address> members, Predicate<Address> suspected) {
        List<Address> heads = new ArrayList<>();
        boolean covered = false;
        for (Address member : members) {
            if (MemberAddress.isLoadBalancer(member)) {
                heads.add(member);
                covered |= !suspected.test(member);
            }
        }
        for (Address member : members) {
            if (covered) {
                break;
            }
            if (!MemberAddress.isLoadBalancer(member)) {
                heads.add(member);
                covered = !suspected.test(member);
            }
        }
        return heads;
    }
}
