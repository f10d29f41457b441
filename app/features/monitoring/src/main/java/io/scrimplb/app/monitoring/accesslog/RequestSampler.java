package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.proxy.telemetry.AccessLog;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.InetAddress;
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
 * Keeps each application's most recent failed, slow and ordinary requests in ring buffers. Event loops write to them
 * without locking. Sampling is rate-limited per application, so that a busy application uses little CPU and cannot
 * displace the requests of a quiet application. Unrouted requests have a separate buffer, so that scanners displace
 * nothing else. Thread-safe.
 */
public final class RequestSampler {
    /** The number of failed requests kept per application. The same number of slow requests is kept too. */
    static final int KEPT = 25;

    /**
     * Failed and slow requests are buffered separately for each application, up to this number of applications. Any
     * further applications share one buffer. The limit keeps memory use to about 3 MB (500 bytes per request).
     */
    static final int MAX_PROBLEM_RINGS = 128;

    /**
     * Number of ordinary (neither failed nor slow) requests kept per application. The buffer holds more than one second
     * of samples, so a reader that polls every second misses none.
     */
    static final int KEPT_ORDINARY = 128;

    /**
     * Up to 32 applications get their own buffer for samples of normal requests. The rest share one buffer, which keeps
     * memory use to about 2 MB.
     */
    static final int MAX_ORDINARY_RINGS = 32;

    /** Number of unrouted requests kept in total. */
    static final int KEPT_UNROUTED = 256;

    /** Number of unrouted requests kept per client, so that a scanner cannot displace a visitor's mistyped domain. */
    static final int KEPT_UNROUTED_PER_CLIENT = 8;

    /** The placeholder application name for requests that matched no route. */
    private static final String NO_APPLICATION = "";

    /** Stores one category of requests (failed, slow, ordinary or unrouted), in one ring buffer per application. */
    private final class Kind {
        private final RequestSeverity severity;
        private final int capacity;
        private final int maxRings;
        private final long intervalNanos;
        private final long burstNanos;
        private final Map<String, Ring> rings = new ConcurrentHashMap<>();
        private final Ring shared;

        /**
         * Creates the store. Each application's buffer holds {@code capacity} samples. It accepts {@code perSecond} new
         * samples per second on average, and up to {@code burst} at once.
         */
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
        private final AccessLog logged = new RingWriter(this, true);
        private final AccessLog unlogged = new RingWriter(this, false);

        /**
         * Sampling is rate-limited with a leaky bucket, and this is the time at which the bucket will be empty. Updates
         * are not atomic, because the limit need not be exact.
         */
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
            int slot = kind.severity == RequestSeverity.UNROUTED
                    ? slotWithinShare(accessRecord.clientAddress())
                    : nextSlot();
            kept.set(slot, SampledRequest.of(accessRecord, kind.severity, chosen, place));
        }

        private int nextSlot() {
            return Math.floorMod(next.getAndIncrement(), kind.capacity);
        }

        /** Returns the slot of the client's oldest request if the client has used its share, otherwise the next slot. */
        private int slotWithinShare(InetAddress client) {
            long key = ClientAddresses.clientKey(client);
            int used = 0;
            int oldestSlot = 0;
            long oldestSerial = Long.MAX_VALUE;
            for (int slot = 0; slot < kind.capacity; slot++) {
                SampledRequest request = kept.get(slot);
                if (request != null && request.client() != null && ClientAddresses.clientKey(request.client()) == key) {
                    used++;
                    if (request.place().serial() < oldestSerial) {
                        oldestSerial = request.place().serial();
                        oldestSlot = slot;
                    }
                }
            }
            return used < KEPT_UNROUTED_PER_CLIENT ? nextSlot() : oldestSlot;
        }
    }

    private record RingWriter(Ring ring, boolean chosen) implements AccessLog {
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
    private final Kind unrouted;

    public RequestSampler() {
        this(System::nanoTime);
    }

    RequestSampler(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.failed = new Kind(RequestSeverity.FAILED, KEPT, MAX_PROBLEM_RINGS, 20, KEPT);
        this.slow = new Kind(RequestSeverity.SLOW, KEPT, MAX_PROBLEM_RINGS, 20, KEPT);
        this.ordinary = new Kind(RequestSeverity.NONE, KEPT_ORDINARY, MAX_ORDINARY_RINGS, 50, KEPT_ORDINARY / 2);
        // All clients share this sampling rate, so it is higher than the rate of a typical scanner.
        this.unrouted = new Kind(RequestSeverity.UNROUTED, KEPT_UNROUTED, 0, 1_000, 1_000);
    }

    /**
     * Decides whether to keep a request as a sample. Returns the log to write the request to, or null to skip it. See
     * {@link AccessLog#receiver}.
     */
    @Nullable
    AccessLog receiver(@Nullable String application, RequestSeverity severity, boolean chosen) {
        if (severity == RequestSeverity.UNROUTED) {
            return chosen && unrouted.shared.acceptsSample() ? unrouted.shared.logged : null;
        }
        // Failed and slow requests are always worth sampling. Skip other requests if the log-requests setting excludes
        // them, or if they go to the web console, which polls constantly.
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

    /** Discards the samples of every application that is not in {@code applications}. See {@link AccessLog#retain}. */
    void retain(Set<String> applications) {
        for (Kind kind : List.of(failed, slow, ordinary)) {
            kind.rings.keySet().removeIf(name -> !name.equals(NO_APPLICATION) && !applications.contains(name));
        }
    }

    /**
     * Returns the valid HTTP requests that failed or were slow, newest first.
     *
     * @param application the application name, or empty for all applications
     */
    public List<SampledRequest> latest(String application) {
        return of(application, List.of(failed, slow))
                .filter(SampledRequest::http)
                .sorted(Comparator.comparing(SampledRequest::time).reversed())
                .toList();
    }

    /**
     * Returns the requests recorded under the {@code log-requests} setting, most recently finished first.
     *
     * <p>This method does not filter by status class or search text. If the query has either, the caller must do that
     * filtering and also enforce the query's limit.
     */
    public List<SampledRequest> log(LogQuery query) {
        long now = nanoTime.getAsLong();
        long within = TimeUnit.SECONDS.toNanos(query.withinSeconds());
        List<Kind> kinds = switch (query.scope()) {
            case ALL -> List.of(failed, slow, ordinary, unrouted);
            case FAILED -> List.of(failed);
            case UNROUTED -> List.of(unrouted);
        };
        return of(query.application(), kinds)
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
