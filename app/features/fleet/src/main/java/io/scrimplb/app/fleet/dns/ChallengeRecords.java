package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.platform.dnsprovider.TxtRecord;
import io.scrimplb.app.platform.dnsprovider.TxtStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * This load balancer's ACME challenge records (TXT). Heartbeats carry the records to the cluster's name servers.
 * Thread-safe.
 */
final class ChallengeRecords implements TxtStore {
    /**
     * Maximum lifetime of an ACME challenge record. Validation needs far less time. The limit exists to clean up after
     * aborted certificate orders.
     */
    static final Duration LIFETIME = Duration.ofMinutes(10);

    private final LongSupplier nanos;
    private final Map<TxtRecord, Long> addedAt = new HashMap<>();

    /** @param nanos a time source equivalent to {@link System#nanoTime} */
    ChallengeRecords(LongSupplier nanos) {
        this.nanos = nanos;
    }

    @Override
    public synchronized void add(TxtRecord record) {
        addedAt.put(record, nanos.getAsLong());
    }

    @Override
    public synchronized void remove(TxtRecord record) {
        addedAt.remove(record);
    }

    /** Returns the unexpired records as a map from TXT value to record name. */
    synchronized Map<String, String> current() {
        addedAt.values().removeIf(added -> nanos.getAsLong() - added >= LIFETIME.toNanos());
        Map<String, String> names = new HashMap<>();
        addedAt.keySet().forEach(record -> names.put(record.value(), record.name()));
        return names;
    }
}
