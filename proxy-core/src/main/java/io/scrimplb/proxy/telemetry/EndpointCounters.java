package io.scrimplb.proxy.telemetry;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * Counts the attempts to reach one endpoint. Only event loops may update the counters, but any thread may read them.
 */
public final class EndpointCounters {
    private static final int CLASSES = StatusClass.values().length;
    private static final int RESPONSE_NANOS = CLASSES;
    private static final int RESPONSES = CLASSES + 1;
    private static final int BEGUN = CLASSES + 2;
    private static final int FAILED = CLASSES + 3;

    private final String application;
    private final String backend;
    private final StripedCounters counters;
    private final LatencyRecorder latencies;
    private final AtomicInteger streams = new AtomicInteger();

    /**
     * A histogram of the latencies recorded since the last call to {@link #takeLatencies}, or null if nobody is
     * collecting them. Collection is off by default, because all event loops contend for this one array.
     */
    private volatile @Nullable AtomicLongArray untaken;

    /**
     * @param application the application name
     * @param backend the endpoint's address, used as a metric label. Endpoints with the same address share their
     *     counters
     * @param loops the number of event loops
     */
    public EndpointCounters(String application, String backend, int loops) {
        this.application = application;
        this.backend = backend;
        this.counters = StripedCounters.withRecent(loops, CLASSES + 4);
        this.latencies = new LatencyRecorder(loops);
    }

    public String application() {
        return application;
    }

    public String backend() {
        return backend;
    }

    /**
     * Counts the start of an attempt. Must be called on the event loop with the given index.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void begun(int loop, long nowNanos) {
        counters.mark(loop, nowNanos);
        counters.add(loop, BEGUN, 1);
    }

    /**
     * Counts the end of an attempt. Must be called on the event loop with the given index.
     *
     * @param status the response status, or 0 if there was no response
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void ended(int loop, int status, long nowNanos) {
        counters.mark(loop, nowNanos);
        counters.add(loop, StatusClass.of(status).ordinal(), 1);
    }

    /**
     * Counts an attempt that failed without a 5xx response, for example because connecting failed. Must be called on
     * the event loop with the given index.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void failed(int loop, long nowNanos) {
        counters.mark(loop, nowNanos);
        counters.add(loop, FAILED, 1);
    }

    /**
     * Records the arrival of a response head. Must be called on the event loop with the given index.
     *
     * @param nanos the time since the attempt started
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public void responded(int loop, long nanos, long nowNanos) {
        latencies.add(loop, nanos, nowNanos);
        AtomicLongArray collected = untaken;
        if (collected != null) {
            collected.incrementAndGet(LatencyDistribution.bucket(nanos));
        }
        counters.add(loop, RESPONSES, 1);
        counters.add(loop, RESPONSE_NANOS, nanos);
    }

    public long requests(StatusClass codeClass) {
        return counters.sum(codeClass.ordinal());
    }

    public long responses() {
        return counters.sum(RESPONSES);
    }

    /** Returns the total time to first byte of all {@link #responses()}. */
    public long responseNanos() {
        return counters.sum(RESPONSE_NANOS);
    }

    /** Returns the number of attempts started. */
    public long begun() {
        return counters.sum(BEGUN);
    }

    /** Returns the number of attempts that have ended, with any outcome. */
    public long ended() {
        long ended = 0;
        for (int i = 0; i < CLASSES; i++) {
            ended += counters.sum(i);
        }
        return ended;
    }

    public long inFlight() {
        long ended = ended();
        return Math.max(0, counters.sum(BEGUN) - ended);
    }

    /** Returns how many attempts in flight are long-lived streams, such as WebSockets. */
    public int streams() {
        return streams.get();
    }

    public void addStreams(int change) {
        streams.addAndGet(change);
    }

    /**
     * Returns the number of failed attempts. Failures include connection errors, status codes of 500 and above, and
     * missing, invalid or incomplete responses.
     */
    public long failures() {
        return counters.sum(StatusClass.SERVER_ERROR.ordinal()) + counters.sum(FAILED);
    }

    /**
     * Returns the endpoint's response latencies (time to first byte) since the previous call, and resets them. The
     * first call only turns collection on, and returns an empty histogram. Because of the reset, only one reader may
     * use this method.
     */
    public LatencyDistribution takeLatencies() {
        LatencyDistribution taken = new LatencyDistribution();
        AtomicLongArray collected = untaken;
        if (collected == null) {
            untaken = new AtomicLongArray(LatencyDistribution.BUCKETS);
            return taken;
        }
        for (int bucket = 0; bucket < LatencyDistribution.BUCKETS; bucket++) {
            taken.add(bucket, collected.getAndSet(bucket, 0));
        }
        return taken;
    }

    /** Stops the collection started by {@link #takeLatencies}. */
    public void stopCollecting() {
        untaken = null;
    }

    /**
     * Returns the number of attempts started in the {@link RecentPeriod#RATE} window.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public long recentAttempts(long nowNanos) {
        return counters.recent(BEGUN, nowNanos);
    }

    /**
     * Returns the number of {@link #failures} in the {@link RecentPeriod#RATE} window.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public long recentFailures(long nowNanos) {
        return counters.recent(StatusClass.SERVER_ERROR.ordinal(), nowNanos) + counters.recent(FAILED, nowNanos);
    }

    /**
     * Returns the distribution of recent time-to-first-byte latencies. {@link RecentPeriod#PERCENTILE} defines the time
     * window.
     *
     * @param nowNanos the current {@link System#nanoTime()}
     */
    public LatencyDistribution latencies(long nowNanos) {
        return latencies.recent(nowNanos);
    }
}
