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
 * Decides which load balancer checks an endpoint, using rendezvous hashing (Thaler and Ravishankar, "Using name-based
 * mappings to increase hit rates", 1998). Each load balancer's ID is hashed together with the endpoint, and the highest
 * hash wins. When a load balancer leaves, only its own endpoints are reassigned. Immutable.
 */
public final class CheckShard {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final long self;
    /** The hashed IDs of the load balancers with which we divide up the health checks. */
    private final long[] peers;
    /**
     * The hashed IDs of the load balancers that run no orchestrator. We list them separately because they do not take
     * over a failed orchestrator's health checks. Empty unless we run an active orchestrator ourselves.
     */
    private final long[] outsiders;
    /** The hashed IDs of orchestrators that have stopped sending heartbeats but are still cluster members. */
    private final long[] silent;

    /**
     * Determines which endpoints this load balancer must check. Some load balancers also run an orchestrator for
     * autoscaling. If one of those fails, the other orchestrators take on its checks in addition to their own.
     *
     * @param others IDs of the other load balancers
     * @param orchestrators IDs of the load balancers known to run an orchestrator
     * @param workers IDs of the orchestrators that the elected master considers active; empty if there is no master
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

    /** Returns whether this load balancer is responsible for checking an endpoint. */
    boolean includes(EndpointKey endpoint) {
        if (endpoint.member().equals(EndpointSpec.STATIC_MEMBER)) {
            // Each load balancer checks its own static endpoints, because its peers may not know about them.
            return true;
        }
        // Omit the host, because load balancers may reach the same endpoint at different addresses.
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
     * Returns the ID of the member responsible for the task named {@code work}. Rendezvous hashing gives every caller
     * with the same candidates the same result.
     *
     * @param ids the candidates; must not be empty
     */
    public static String owner(String work, List<String> ids) {
        long key = hash(FNV_OFFSET, work);
        return Collections.max(ids, Comparator.comparingLong(id -> SplitMix.mix(hash(FNV_OFFSET, id) ^ key)));
    }

    /** Computes the FNV-1a hash of the characters. */
    private static long hash(long start, String text) {
        long hash = start;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }
}
