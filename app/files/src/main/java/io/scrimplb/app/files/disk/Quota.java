package io.scrimplb.app.files.disk;

import java.util.HashMap;
import java.util.Map;

/**
 * Divides a resource among applications and clients. Thread-safe.
 *
 * <p>A request is granted only if the amount left over is at least what its application and its client then hold
 * together. One client can therefore take a third of the capacity, and one application almost half. The shares shrink
 * as the resource runs out, so that heavy users always leave room for a light user.
 */
public final class Quota {
    private final Map<String, Long> ofApplication = new HashMap<>();
    private final Map<Long, Long> ofClient = new HashMap<>();
    private long used;

    /** Reserves {@code amount} if the shares of {@code capacity} allow it, and returns whether they did. */
    public synchronized boolean take(String application, long client, long amount, long capacity) {
        long applicationHolds = ofApplication.getOrDefault(application, 0L) + amount;
        long clientHolds = ofClient.getOrDefault(client, 0L) + amount;
        if (capacity - used - amount < applicationHolds + clientHolds) {
            return false;
        }
        add(application, client, amount);
        return true;
    }

    public synchronized void release(String application, long client, long amount) {
        add(application, client, -amount);
    }

    public synchronized long used() {
        return used;
    }

    private void add(String application, long client, long change) {
        used += change;
        ofApplication.merge(application, change, Long::sum);
        ofApplication.remove(application, 0L);
        ofClient.merge(client, change, Long::sum);
        ofClient.remove(client, 0L);
    }
}
