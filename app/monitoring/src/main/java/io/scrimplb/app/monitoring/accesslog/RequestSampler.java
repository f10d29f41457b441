package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.core.config.RoutingHints;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last requests of each application: those that failed, those that were slow, and the others. Event loops write without locks. Of very
 * many requests only some are kept, so that a busy application costs no CPU time and displaces nothing of a quiet one. Thread-safe.
 */
public final class RequestSampler {
    /** Failed requests that are kept of an application, and slow ones. */
    static final int KEPT = 25;

    /**
     * Applications with a ring of their own for failed requests, and for slow ones. With 500 bytes for a request, these take 3 MB at
     * most. Further applications share one, because strangers with a token can announce any number of names.
     */
    static final int MAX_TROUBLE_RINGS = 128;

    /** Other requests that are kept of an application. More than come in a second, so that a reader who asks that often gets all. */
    static final int KEPT_ORDINARY = 128;

    /** As {@link #MAX_TROUBLE_RINGS}, for the other requests: 2 MB at most. */
    static final int MAX_ORDINARY_RINGS = 32;

    /** Name of the ring for requests without a route. */
    private static final String NO_APPLICATION = "";

    /** The rings for one severity. */
    private final class Kind {
        private final RequestSeverity severity;
        private final int capacity;
        private final int maxRings;
        private final long intervalNanos;
        private final long burstNanos;
        private final Map<String, Ring> rings = new ConcurrentHashMap<>();
        private final Ring shared;

        /** A ring takes {@code perSecond} requests a second, or {@code burst} at once. */
        Kind(RequestSeverity severity, int capacity, int maxRings, int perSecond, int burst) {
            this.severity = severity;
            this.capacity = capacity;
            this.maxRings = maxRings;
            this.intervalNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
            this.burstNanos = (burst - 1) * intervalNanos;
            this.shared = new Ring(this);
        }

        Ring ring(String application) {
            Ring ring = rings.get(application);
            if (ring != null) {
                return ring;
            }
            return rings.size() >= maxRings ? shared : rings.computeIfAbsent(application, first -> new Ring(this));
        }

        Stream<SampledRequest> requests() {
            return Stream.concat(rings.values().stream(), Stream.of(shared))
                    .flatMap(ring -> IntStream.range(0, capacity).mapToObj(ring.kept::get))
                    .filter(Objects::nonNull);
        }
    }

    private final class Ring {
        private final Kind kind;
        private final AtomicReferenceArray<@Nullable SampledRequest> kept;
        private final AtomicInteger next = new AtomicInteger();
        private final LongAdder omitted = new LongAdder();
        private final AccessLog logged = new Entrance(this, true);
        private final AccessLog unlogged = new Entrance(this, false);

        /** When the ring would be empty if it lost one request in each interval. A race between event loops does no harm. */
        private volatile long fullUntil = nanoTime.getAsLong();

        Ring(Kind kind) {
            this.kind = kind;
            this.kept = new AtomicReferenceArray<>(kind.capacity);
        }

        boolean acceptsSample() {
            long now = nanoTime.getAsLong();
            long before = fullUntil;
            if (before - now > kind.burstNanos) {
                omitted.increment();
                return false;
            }
            fullUntil = (before - now > 0 ? before : now) + kind.intervalNanos;
            return true;
        }

        void keep(AccessRecord accessRecord, boolean chosen) {
            var place =
                    new SampledRequest.Place(serials.incrementAndGet(), nanoTime.getAsLong(), omitted.sumThenReset());
            kept.set(
                    Math.floorMod(next.getAndIncrement(), kind.capacity),
                    SampledRequest.of(accessRecord, kind.severity, chosen, place));
        }
    }

    private record Entrance(Ring ring, boolean chosen) implements AccessLog {
        @Override
        public boolean enabled() {
            return true;
        }

        @Override
        public void write(AccessRecord accessRecord) {
            ring.keep(accessRecord, chosen);
        }
    }

    private final LongSupplier nanoTime;
    private final AtomicLong serials = new AtomicLong();
    private final Kind failed;
    private final Kind slow;
    private final Kind ordinary;

    public RequestSampler() {
        this(System::nanoTime);
    }

    RequestSampler(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.failed = new Kind(RequestSeverity.FAILED, KEPT, MAX_TROUBLE_RINGS, 20, KEPT);
        this.slow = new Kind(RequestSeverity.SLOW, KEPT, MAX_TROUBLE_RINGS, 20, KEPT);
        this.ordinary = new Kind(RequestSeverity.NONE, KEPT_ORDINARY, MAX_ORDINARY_RINGS, 50, KEPT_ORDINARY / 2);
    }

    /** As {@link AccessLog#receiver}. */
    @Nullable
    AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        // An open console asks all the time.
        if (severity == RequestSeverity.NONE && (!chosen || RoutingHints.CONSOLE_UPSTREAM.equals(application))) {
            return null;
        }
        Kind kind = severity == RequestSeverity.NONE ? ordinary : severity == RequestSeverity.SLOW ? slow : failed;
        Ring ring = kind.ring(application == null ? NO_APPLICATION : application);
        if (!ring.acceptsSample()) {
            return null;
        }
        return chosen ? ring.logged : ring.unlogged;
    }

    /** As {@link AccessLog#retain}. */
    void retain(Set<String> applications) {
        for (Kind kind : List.of(failed, slow, ordinary)) {
            kind.rings.keySet().removeIf(name -> !name.equals(NO_APPLICATION) && !applications.contains(name));
        }
    }

    /**
     * The valid HTTP requests that failed or were slow, the newest first.
     *
     * @param application only those of this application; empty for all
     */
    public List<SampledRequest> latest(String application) {
        return of(application, List.of(failed, slow))
                .filter(SampledRequest::http)
                .sorted(Comparator.comparing(SampledRequest::time).reversed())
                .toList();
    }

    /** The requests and connections that {@code log-requests} has chosen. The one that has ended last is the first. If the query has a status or a filter, the caller applies these and then the limit. */
    public List<SampledRequest> log(LogQuery query) {
        long now = nanoTime.getAsLong();
        long within = TimeUnit.SECONDS.toNanos(query.withinSeconds());
        return of(query.application(), query.errors() ? List.of(failed) : List.of(failed, slow, ordinary))
                .filter(request -> request.client() != null)
                .filter(request -> within == 0 || now - request.place().endNanos() <= within)
                .sorted(Comparator.comparingLong(request -> -request.place().serial()))
                .limit(query.statusClass() == 0 && query.filter().isEmpty() ? query.limit() : Long.MAX_VALUE)
                .toList();
    }

    private static Stream<SampledRequest> of(String application, List<Kind> kinds) {
        return kinds.stream()
                .flatMap(Kind::requests)
                .filter(request -> application.isEmpty() || application.equals(request.application()));
    }
}
