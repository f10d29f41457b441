package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.core.dnsprovider.TxtRecord;
import io.scrimplb.app.core.dnsprovider.TxtStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The ACME TXT records that this load balancer asks the cluster's name servers to serve. They are distributed in its
 * heartbeats. Thread-safe.
 */
final class ChallengeRecords implements TxtStore {
    /**
     * How long an ACME challenge record is served at most. This is ample for validation, and it cleans up records left
     * behind by aborted certificate orders.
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
