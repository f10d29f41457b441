package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.jgroups.Address;

/**
 * Decides who exchanges heartbeats. Each member exchanges them with the heads of the cluster. The
 * heads are the load balancers: one of them coordinates the cluster, and backends do not need each other. If all load
 * balancers are suspected, the first backend in the view that is not suspected is a head too, because it coordinates
 * then.
 *
 * <p>Heartbeats between all pairs would cost every member as much as they cost a head now. With 100 members each would
 * have 99 connections with their buffers and TLS, and a new member would need 99 handshakes instead of two or three.
 * The loss of the load balancers would cause 4,950 handshakes at once, which a busy machine does not survive.
 */
final class HeartbeatPartners {
    private HeartbeatPartners() {}

    /**
     * The members whose heartbeats a member expects: everybody for a head, and the heads for others.
     *
     * @return without the member itself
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
     * The heads, including suspected ones, so that they can be heard again.
     *
     * @param members in the order of the view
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
