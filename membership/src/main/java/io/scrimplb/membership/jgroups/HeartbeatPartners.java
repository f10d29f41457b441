package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.jgroups.Address;

/**
 * Determines which members exchange heartbeats. Each member exchanges them only with a few central members, called
 * "heads". Normally the heads are the load balancers. If all of them are suspected, the first unsuspected backend in
 * the view becomes a head too, because it takes over as coordinator.
 *
 * <p>All-to-all heartbeats would be far more expensive. With 100 members, each would need 99 TLS connections instead of
 * two or three. Opening them all at once would take 4,950 handshakes, enough to overwhelm a busy machine.
 */
final class HeartbeatPartners {
    private HeartbeatPartners() {}

    /**
     * Returns the members whose heartbeats {@code self} monitors. The few central members ("heads", normally the load
     * balancers) monitor everyone. All others monitor only the heads.
     *
     * @return the monitored members, excluding {@code self}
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
     * Returns the "heads": the members with which all others exchange heartbeats. Suspected ones are included, so that
     * their recovery is noticed.
     *
     * @param members the members in view order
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
