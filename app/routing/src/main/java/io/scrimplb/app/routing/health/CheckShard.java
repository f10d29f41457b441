package io.scrimplb.app.routing.health;

import io.scrimplb.proxy.balance.SplitMix;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.spec.EndpointSpec;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides which load balancer checks an endpoint, by rendezvous hashing (Thaler and Ravishankar, "Using name-based mappings to increase
 * hit rates", 1998): the one with the highest hash of its id and the endpoint. If one leaves, only its endpoints change hands. Immutable.
 */
public final class CheckShard {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final long self;
    /** The other load balancers that check now; with workers, only those. */
    private final long[] peers;
    /** Load balancers that run no orchestrator, and so do not know who is a worker. */
    private final long[] outsiders;
    /** Orchestrators that are still in the cluster, but that send no heartbeats. */
    private final long[] silent;

    /**
     * A worker checks the endpoints that it would check anyway, and its part of those of silent orchestrators. So no endpoint loses its checks
     * by an orchestrator, whatever the load balancers believe of each other.
     *
     * @param others ids of the other load balancers
     * @param orchestrators ids of the load balancers that are known to run one
     * @param workers ids of those that have a share; empty without a master
     */
    CheckShard(String self, List<String> others, Set<String> orchestrators, Set<String> workers) {
        Predicate<String> peer = id -> !workers.contains(self) || workers.contains(id);
        this.self = hash(FNV_OFFSET, self);
        this.peers = hashes(others, peer);
        this.outsiders = hashes(others, id -> !peer.test(id) && !orchestrators.contains(id));
        this.silent = hashes(others, id -> !peer.test(id) && orchestrators.contains(id));
    }

    private static long[] hashes(List<String> ids, Predicate<String> which) {
        return ids.stream().filter(which).mapToLong(id -> hash(FNV_OFFSET, id)).toArray();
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
        long own = SplitMix.mix(self ^ key);
        return own >= highest(peers, key) && Math.max(own, highest(silent, key)) >= highest(outsiders, key);
    }

    private static long highest(long[] ids, long key) {
        long highest = Long.MIN_VALUE;
        for (long id : ids) {
            highest = Math.max(highest, SplitMix.mix(id ^ key));
        }
        return highest;
    }

    /**
     * Who does any other piece of work, by the same method.
     *
     * @param ids not empty
     */
    public static String owner(String work, List<String> ids) {
        long key = hash(FNV_OFFSET, work);
        return Collections.max(ids, Comparator.comparingLong(id -> SplitMix.mix(hash(FNV_OFFSET, id) ^ key)));
    }

    /** FNV-1a over the characters. */
    private static long hash(long start, String text) {
        long hash = start;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }
}
