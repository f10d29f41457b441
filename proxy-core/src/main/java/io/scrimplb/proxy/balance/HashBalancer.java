package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.spec.HashKey;
import java.lang.ref.SoftReference;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests with the same key to the same endpoint, using a {@link MaglevTable}. The table depends only on
 * addresses and weights, so the mapping is the same across load balancers and restarts. The keys of a stopped endpoint
 * are spread over the remaining endpoints. Requests without a key are distributed randomly.
 */
final class HashBalancer implements Balancer {
    /**
     * If a key maps to an unavailable endpoint, we try other slots of the lookup table. After 32 slots, we search all
     * endpoints instead.
     */
    private static final int PLACES = 32;

    private final Endpoint[] endpoints;
    private final HashKey key;

    private final AtomicInteger cursor;

    /**
     * The table that maps hashes to endpoints, built on demand. Each table takes 64 KiB. The reference is soft, so that
     * many applications cannot fill the heap with tables.
     */
    private volatile SoftReference<MaglevTable> table = new SoftReference<>(null);

    /**
     * @param cursor shows whether the application has received a request yet; 0 means that it has not. The lookup table
     *     is built in advance only for applications in use
     */
    HashBalancer(List<Endpoint> endpoints, HashKey key, AtomicInteger cursor) {
        this.cursor = cursor;
        this.endpoints = endpoints.toArray(new Endpoint[0]);
        this.key = key;
        // Sort by address, so that the order stays the same when a backend restarts and gets a new member ID.
        Arrays.sort(this.endpoints, Comparator.comparing(HashBalancer::name));
        if (cursor.get() != 0 && this.endpoints.length > 1) {
            table();
        }
    }

    private static String name(Endpoint endpoint) {
        return Endpoint.label(endpoint.address());
    }

    @Override
    public boolean reads() {
        return true;
    }

    @Override
    public void read(RequestView request, Pick pick) {
        String value = request.value(key);
        if (value != null) {
            pick.setKey(StableHash.text(value));
        }
    }

    @Override
    public @Nullable Endpoint session(Pick pick) {
        if (!pick.hasKey() || endpoints.length == 0 || pick.tried() > 0) {
            return null;
        }
        long hash = pick.keyOrRandom();
        for (int i = 0; i < PLACES; i++) {
            Endpoint owner = endpoints[endpoints.length == 1 ? 0 : table().owner(hash)];
            if (pick.staysAt(owner)) {
                return owner;
            }
            hash = StableHash.mix(hash);
        }
        return null;
    }

    @Override
    public @Nullable Endpoint pick(Pick pick) {
        Endpoint own = session(pick);
        if (own != null) {
            return pick.isFull(own) ? null : own;
        }
        if (endpoints.length > 1) {
            MaglevTable owners = table();
            long hash = pick.keyOrRandom();
            for (int i = 0; i < PLACES; i++) {
                Endpoint owner = endpoints[owners.owner(hash)];
                if (pick.suits(owner)) {
                    return owner;
                }
                hash = StableHash.mix(hash);
            }
        }
        return Candidates.leastLoaded(endpoints, pick);
    }

    @Override
    public Balancer copy() {
        HashBalancer copy = new HashBalancer(List.of(endpoints), key, new AtomicInteger());
        copy.table = table;
        return copy;
    }

    private MaglevTable table() {
        MaglevTable built = table.get();
        if (built == null) {
            // Two event loops may race here, which is harmless because they build equal tables.
            built = new MaglevTable(
                    Arrays.stream(endpoints).map(HashBalancer::name).toList(),
                    Arrays.stream(endpoints).mapToInt(Endpoint::weight).toArray(),
                    MaglevTable.SLOTS);
            table = new SoftReference<>(built);
            cursor.compareAndSet(0, 1);
        }
        return built;
    }

    @Override
    public boolean binds() {
        return true;
    }
}
