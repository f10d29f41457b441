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
     * Returns the members whose heartbeats {@code self} must monitor. Load balancers monitor everyone, and backends
     * monitor the load balancers. If all load balancers seem to be down, the first live backend is treated as one for
     * this purpose.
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
     * Returns the members that exchange heartbeats with the whole cluster. Normally, only the load balancers do this.
     * If they all seem to be down, the first backend joins in. If that backend seems down too, the second joins in, and
     * so on.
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
