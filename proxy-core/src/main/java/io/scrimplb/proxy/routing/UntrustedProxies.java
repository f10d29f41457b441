package io.scrimplb.proxy.routing;

import io.scrimplb.proxy.transport.address.NetworkSet;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Remembers the private peers whose visitors have failed an address rule, so that the status can name them. Thread-safe. */
public final class UntrustedProxies {
    private static final long MEMORY_NANOS = TimeUnit.HOURS.toNanos(1);

    /** An operator has one or two such proxies. */
    private static final int MAX_PEERS = 8;

    private final Map<InetAddress, Long> seenNanos = new ConcurrentHashMap<>();

    public void record(InetAddress peer, long nowNanos) {
        if (seenNanos.size() < MAX_PEERS || seenNanos.containsKey(peer)) {
            seenNanos.put(peer, nowNanos);
        }
    }

    /** Returns the peers of the last hour that have not become trusted since, and forgets the others. */
    public List<InetAddress> recent(NetworkSet trusted, long nowNanos) {
        seenNanos
                .entrySet()
                .removeIf(seen -> nowNanos - seen.getValue() > MEMORY_NANOS || trusted.contains(seen.getKey()));
        return List.copyOf(seenNanos.keySet());
    }
}
