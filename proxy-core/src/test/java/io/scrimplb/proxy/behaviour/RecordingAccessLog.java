package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Collects access records for a test. */
final class RecordingAccessLog implements AccessLog {
    private final BlockingQueue<AccessRecord> records = new LinkedBlockingQueue<>();
    private volatile boolean onlyTrouble;
    private volatile Set<String> applications = Set.of();

    /** Takes only requests that failed or were slow, and needs few details. */
    RecordingAccessLog onlyTrouble() {
        onlyTrouble = true;
        return this;
    }

    @Override
    public boolean enabled() {
        return !onlyTrouble;
    }

    @Override
    public @Nullable AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        return onlyTrouble ? severity == RequestSeverity.NONE ? null : this : chosen ? this : null;
    }

    @Override
    public void write(AccessRecord accessRecord) {
        records.add(accessRecord);
    }

    @Override
    public void retain(Set<String> existing) {
        applications = Set.copyOf(existing);
    }

    /** The applications for which records may be kept. */
    Set<String> applications() {
        return applications;
    }

    /** The next record. Fails after {@code PATIENCE}. */
    AccessRecord next() throws InterruptedException {
        AccessRecord next = records.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        if (next == null) {
            throw new AssertionError("no access record was written");
        }
        return next;
    }

    int size() {
        return records.size();
    }

    boolean isEmpty() {
        return records.isEmpty();
    }
}
