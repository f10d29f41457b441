package io.scrimplb.app.fleet.vip;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.platform.peers.Codec;

/**
 * A VRRP-style status message, exchanged four times a second between load balancers that share a virtual IP. Do not
 * rename the fields, because the handover file stores the same JSON.
 *
 * @param address the first virtual IP. It identifies the group
 * @param fit whether the sender can serve clients
 * @param use how much clients have used the address while the sender held it
 * @param replaced whether the sender is about to hand over to a new process
 * @param taking whether the sender's hook program is still moving the address
 * @param lostApplications the number of applications whose backends the sender cannot reach
 * @param claims how many times the sender has taken or announced the address. An increase means that traffic may have
 *     moved to the sender
 */
record VipAdvertisement(
        String address,
        int priority,
        boolean fit,
        boolean holds,
        @JsonUnwrapped Use use,
        boolean replaced,
        boolean taking,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int claims,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int lostApplications) {
    static final Codec<VipAdvertisement> CODEC = Codec.of(VipAdvertisement.class);

    /**
     * How much clients have used the virtual IP on one load balancer. After a network split, two load balancers may
     * both hold the address. The busier one then keeps it, so that fewer connections break.
     *
     * @param bytes the bytes received from clients. Reset whenever a peer becomes unreachable, so that only traffic
     *     since the split counts
     * @param millis how long the load balancer has held the address
     */
    record Use(long bytes, long millis) implements Comparable<Use> {
        static final Use NONE = new Use(0, 0);

        @Override
        public int compareTo(Use other) {
            return bytes != other.bytes ? Long.compare(bytes, other.bytes) : Long.compare(millis, other.millis);
        }
    }
}
