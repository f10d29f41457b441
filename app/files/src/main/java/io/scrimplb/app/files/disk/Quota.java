package io.scrimplb.app.files.disk;

import java.util.HashMap;
import java.util.Map;

/**
 * Divides a resource among applications and clients, so that heavy users always leave room for light users.
 * Thread-safe.
 *
 * <p>One client can take at most a third of the capacity, and one application almost half. These shares shrink as
 * others use the resource.
 */
public final class Quota {
    private final Map<String, Long> ofApplication = new HashMap<>();
    private final Map<Long, Long> ofClient = new HashMap<>();
    private long used;

    /**
     * Tries to reserve {@code amount}. Returns false if the application or client would exceed its share of
     * {@code capacity}.
     */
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
