package io.scrimplb.app.health;

import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Decides which load balancer checks an endpoint, by rendezvous hashing (Thaler and Ravishankar, "Using name-based mappings to increase
 * hit rates", 1998): the one with the highest hash of its id and the endpoint. If one leaves, only its endpoints change hands. Immutable.
 */
public final class CheckShare {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final long self;
    private final long[] others;

    /** @param others ids of the other load balancers */
    CheckShare(String self, List<String> others) {
        this.self = hash(FNV_OFFSET, self);
        this.others = others.stream().mapToLong(id -> hash(FNV_OFFSET, id)).toArray();
    }

    /** Whether this load balancer is the one to check an endpoint. */
    boolean includes(EndpointKey endpoint) {
        if (endpoint.member().equals(EndpointSpec.STATIC_MEMBER)) {
            // From this load balancer's own configuration. The others may not know it.
            return true;
        }
        // Without the host, because load balancers may reach the same endpoint at different addresses.
        long key = hash(hash(FNV_OFFSET, endpoint.upstream()), endpoint.member())
                + endpoint.address().getPort();
        long own = mix(self ^ key);
        for (long other : others) {
            if (mix(other ^ key) > own) {
                return false;
            }
        }
        return true;
    }

    /**
     * Who does any other piece of work, by the same method.
     *
     * @param ids not empty
     */
    public static String owner(String work, List<String> ids) {
        long key = hash(FNV_OFFSET, work);
        return Collections.max(ids, Comparator.comparingLong(id -> mix(hash(FNV_OFFSET, id) ^ key)));
    }

    /** FNV-1a over the characters. */
    private static long hash(long start, String text) {
        long hash = start;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }

    /** The finaliser of SplitMix64, which spreads each bit over all others. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }
}
