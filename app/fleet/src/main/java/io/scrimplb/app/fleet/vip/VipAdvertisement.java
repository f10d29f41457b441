package io.scrimplb.app.fleet.vip;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.core.peers.Codec;

/**
 * The state that load balancers with the same virtual IP send to each other, as in VRRP. It is sent four times a
 * second. Do not rename the fields, because the {@link HandoverFile} stores the same JSON.
 *
 * @param address the first of the shared addresses, which identifies the group
 * @param fit whether the sender is able to serve clients at the address
 * @param use how much clients have used the address, if the sender holds it
 * @param replaced whether a new process on the same host is about to replace the sender
 * @param taking whether the sender has an unfinished call to the hook program that moves the address to its host
 * @param claims how many times the sender has taken or announced the address. Each increase may have drawn traffic away
 *     from the current holder
 */
record VipAdvertisement(
        String address,
        int priority,
        boolean fit,
        boolean holds,
        @JsonUnwrapped Use use,
        boolean replaced,
        boolean taking,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int claims) {
    static final Codec<VipAdvertisement> CODEC = Codec.of(VipAdvertisement.class);

    /**
     * How much clients have used the virtual IP on one load balancer. If two load balancers have the address at once,
     * the one with more usage keeps it, so that fewer connections break.
     *
     * @param bytes bytes received from clients while holding the address. The count restarts when contact with a peer
     *     is lost, so that it shows which side of a network split the clients are using
     * @param millis time since this load balancer took the address
     */
    record Use(long bytes, long millis) implements Comparable<Use> {
        static final Use NONE = new Use(0, 0);

        @Override
        public int compareTo(Use other) {
            return bytes != other.bytes ? Long.compare(bytes, other.bytes) : Long.compare(millis, other.millis);
        }
    }
}
