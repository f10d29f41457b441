package io.scrimplb.app.fleet.dns;

import io.scrimplb.app.core.dnsprovider.TxtRecord;
import io.scrimplb.app.core.dnsprovider.TxtStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** The TXT records that this load balancer wants the name servers of the cluster to answer. Its heartbeats carry them. Thread-safe. */
final class ChallengeRecords implements TxtStore {
    /** Longer than a challenge takes. An order that is stopped does not remove its record. */
    static final Duration LIFETIME = Duration.ofMinutes(10);

    private final LongSupplier nanos;
    private final Map<TxtRecord, Long> addedAt = new HashMap<>();

    /** @param nanos as {@link System#nanoTime} */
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

    /** The name of each value. */
    synchronized Map<String, String> current() {
        addedAt.values().removeIf(added -> nanos.getAsLong() - added >= LIFETIME.toNanos());
        Map<String, String> names = new HashMap<>();
        addedAt.keySet().forEach(record -> names.put(record.value(), record.name()));
        return names;
    }
}
