package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.requests.SampledRequest.Kind;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which requests are stored. Each kind of request of each application has its own allowance, so that a flood
 * costs little and displaces nothing else. A request over the allowance only adds to the weight of the previous sample.
 * Thread-safe.
 */
final class RequestSampler {
    /** After a burst, one kind of request of one application is stored 100 times a second. */
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** All applications together store about 500 requests a second, which takes a thousandth of a CPU. */
    private static final long SHARED_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** An unused allowance accumulates for 100 seconds, so a burst of 10,000 requests is stored in full. */
    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(100);

    /** Requests that are only counted need fewer samples, by this factor. */
    private static final int UNLISTED_RARITY = 20;

    private static final String NO_APPLICATION = "";

    /** The requests of one kind and one application. */
    private final class Lane implements AccessLog {
        private final Kind kind;
        private final LongAdder omitted = new LongAdder();

        /** The latest sample. It is held back until the next one or a flush, because its weight may still grow. */
        private volatile @Nullable SampledRequest held;

        /** When the leaky bucket will be empty. Updates are not atomic, because the limit need not be exact. */
        private volatile long fullUntil = nanoTime.getAsLong();

        Lane(Kind kind) {
            this.kind = kind;
        }

        boolean acceptsSample() {
            long now = nanoTime.getAsLong();
            long level = Math.max(0, fullUntil - now);
            if (level < BURST_NANOS) {
                fullUntil = now + level + intervalNanos * (kind.listed() ? 1 : UNLISTED_RARITY);
                return true;
            }
            if (held == null) {
                return true;
            }
            omitted.increment();
            return false;
        }

        @Override
        public boolean enabled() {
            return false;
        }

        @Override
        public void write(AccessRecord accessRecord) {
            boolean hasNoSetting = accessRecord.application() == null || accessRecord.path() == null;
            Kind stored = hasNoSetting && !logsByDefault ? new Kind(kind.severity(), false) : kind;
            replaceHeld(SampledRequest.of(accessRecord, stored, labels));
        }

        synchronized void replaceHeld(@Nullable SampledRequest next) {
            SampledRequest previous = held;
            held = next;
            if (previous != null) {
                sink.accept(previous.withWeight(1 + omitted.sumThenReset()));
            } else if (next != null) {
                holding.add(this);
                whenHolding.run();
            }
        }
    }

    private final Consumer<SampledRequest> sink;
    private final Runnable whenHolding;
    private final UnaryOperator<String> labels;
    private final LongSupplier nanoTime;
    private final Map<RequestSeverity, Map<String, Lane>> listed = lanesBySeverity();
    private final Map<RequestSeverity, Map<String, Lane>> unlisted = lanesBySeverity();
    private final Queue<Lane> holding = new ConcurrentLinkedQueue<>();
    private volatile long intervalNanos = INTERVAL_NANOS;
    private volatile boolean logsByDefault = true;

    /**
     * @param sink receives the samples on event loops, and must not block
     * @param whenHolding is told that a {@link #flush} is needed, and must not block either
     * @param labels maps the address of an endpoint to its display name
     */
    RequestSampler(
            Consumer<SampledRequest> sink, Runnable whenHolding, UnaryOperator<String> labels, LongSupplier nanoTime) {
        this.whenHolding = whenHolding;
        this.sink = sink;
        this.labels = labels;
        this.nanoTime = nanoTime;
    }

    private static Map<RequestSeverity, Map<String, Lane>> lanesBySeverity() {
        Map<RequestSeverity, Map<String, Lane>> lanes = new EnumMap<>(RequestSeverity.class);
        Kind.ALL.forEach(kind -> lanes.put(kind.severity(), new ConcurrentHashMap<>()));
        return lanes;
    }

    /** Returns the log to write a request to, or null if it has only been counted. See {@link AccessLog#receiver}. */
    @Nullable
    AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        // The console polls constantly.
        if (severity == RequestSeverity.NONE && RoutingHints.CONSOLE_UPSTREAM.equals(application)) {
            return null;
        }
        Map<String, Lane> lanes = Objects.requireNonNull((chosen ? listed : unlisted).get(severity));
        String name = application == null ? NO_APPLICATION : application;
        Lane lane = lanes.get(name);
        if (lane == null) {
            lane = lanes.computeIfAbsent(name, first -> new Lane(new Kind(severity, chosen)));
        }
        return lane.acceptsSample() ? lane : null;
    }

    void setLogsByDefault(boolean logs) {
        logsByDefault = logs;
    }

    /** Passes on the samples that are held back, and shares the total allowance among the lanes that were in use. */
    synchronized void flush() {
        int active = holding.size();
        for (int i = 0; i < active; i++) {
            holding.remove().replaceHeld(null);
        }
        intervalNanos = Math.max(INTERVAL_NANOS, active * SHARED_INTERVAL_NANOS);
    }

    /** Forgets the allowances of the applications that are not in {@code applications}. */
    void retain(Set<String> applications) {
        Stream.concat(listed.values().stream(), unlisted.values().stream())
                .forEach(lanes ->
                        lanes.keySet().removeIf(name -> !name.equals(NO_APPLICATION) && !applications.contains(name)));
    }
}
