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
     * How many slots of the hash table to try in search of a usable endpoint for a key. If none has one, all endpoints
     * are scanned instead. That almost never happens, even with half of the endpoints unusable.
     */
    private static final int PLACES = 32;

    private final Endpoint[] endpoints;
    private final HashKey key;

    private final AtomicInteger cursor;

    /**
     * The lookup table. It takes 64 KiB, so an application gets none until its first request. Once the application has
     * had traffic, each new balancer for it builds the table in its constructor, on the control thread. That spares
     * requests the few milliseconds that building takes.
     *
     * <p>The soft reference lets the JVM discard the table when memory is low. Otherwise, untrusted members could fill
     * the heap by announcing many applications. A discarded table is rebuilt on demand.
     */
    private volatile SoftReference<MaglevTable> table = new SoftReference<>(null);

    /**
     * @param cursor a counter that outlives this balancer and is nonzero once the application has received a request.
     *     In that case more requests are likely, so the lookup table is built now rather than on first use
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
            pick.key(StableHash.text(value));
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
