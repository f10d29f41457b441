package io.scrimplb.app.fleet.vip;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.core.peers.Codec;

/**
 * The state that a load balancer sends to those with the same virtual IP, four times a second, as in VRRP. The {@link HandoverFile} has the
 * same JSON, so its fields must keep their names.
 *
 * @param address the first of the shared addresses, which names the group
 * @param fit whether it can serve at the address
 * @param use of the address at the sender, if it holds it
 * @param replaced whether a new process on the same host is about to take the sender's place
 * @param taking whether a hook of the sender may still move the address there, even if the sender has given it up
 * @param claims how often the sender has taken or announced the address. A change tells the holder that the clients may have been redirected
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
     * What decides between two holders: the one with the greater use would break more connections by letting go.
     *
     * @param bytes from clients, since the takeover or since another load balancer fell silent
     * @param millis since the takeover
     */
    record Use(long bytes, long millis) implements Comparable<Use> {
        static final Use NONE = new Use(0, 0);

        @Override
        public int compareTo(Use other) {
            return bytes != other.bytes ? Long.compare(bytes, other.bytes) : Long.compare(millis, other.millis);
        }
    }
}
